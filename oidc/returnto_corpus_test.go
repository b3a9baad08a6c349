package oidc

import (
	"net/url"
	"testing"

	"domicile/test/attacks/redirect"
)

const corpusOrigin = "https://us.example"

func corpusBaseURL(t testing.TB) *url.URL {
	t.Helper()
	base, err := url.Parse(corpusOrigin + "/signin-oidc/x?code=y")
	if err != nil {
		t.Fatal(err)
	}
	return base
}

// No URL in the corpus of open redirect attacks can send a browser to another origin.
func TestAttack45_preventsOpenRedirects(t *testing.T) {
	base := corpusBaseURL(t)
	for _, target := range redirect.TargetURLs(corpusOrigin) {
		got := SanitizeReturnURL(target)
		if got != "/" && got != target || redirect.Origin(base, got) != corpusOrigin {
			t.Errorf("%.200q became %.200q", target, got)
		}
	}
}

// FuzzSanitizeReturnURL_preventsOpenRedirects checks that no accepted return URL sends a browser to another origin.
func FuzzSanitizeReturnURL_preventsOpenRedirects(f *testing.F) {
	targets := redirect.TargetURLs(corpusOrigin)
	for i := 0; i < len(targets); i += 20 { // use a sample, because each seed delays the start of fuzzing
		f.Add(targets[i])
	}
	base := corpusBaseURL(f)
	f.Fuzz(func(t *testing.T, target string) {
		if origin := redirect.Origin(base, SanitizeReturnURL(target)); origin != corpusOrigin {
			t.Errorf("%q leads to %s", target, origin)
		}
	})
}
