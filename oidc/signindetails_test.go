package oidc

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/provider"
)

func TestFormatProviderError_keepsOneShortLineWithoutTokens(t *testing.T) {
	const uuid = "7a9b1c1e-0000-4000-8000-000000000001"
	filler := strings.Repeat("word ", 57)
	for _, test := range []struct{ code, description, want string }{
		{"", "", ""},
		{"access_denied", "", "access_denied"},
		{"", "No.", "No."},
		{"server_error", "Failed.\r\nTrace ID: " + uuid + "\u202e\x1b[0m\xff", "server_error: Failed. Trace ID: " + uuid + " [0m?"},
		{"x", "not https://app.example/signin-oidc/" + uuid, "x: not https://app.example/signin-oidc/" + uuid},
		{"x", "bad token=eyJhbGciOiJub25lIn0." + strings.Repeat("Ab1", 20) + ".c2ln here", "x: bad [removed] here"},
		{"x", filler + "annabelle@acme.example", "x: " + filler + "…"},
	} {
		if got := formatProviderError(test.code, test.description); got != test.want {
			t.Errorf("%q, %q: got %q, want %q", test.code, test.description, got, test.want)
		}
	}
}

func TestFormatExchangeError_removesWhatTheRequestHad(t *testing.T) {
	request := &provider.ExchangeRequest{Code: "c0de", Verifier: "v3rifier", Secret: seal.NewSecret("s3cret one")}
	err := &provider.Error{Code: "invalid_grant", Description: "c0de and v3rifier with s3cret one (s3cret+one)"}
	if got, want := formatExchangeError(err, request), "invalid_grant: [removed] and [removed] with [removed] ([removed])"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTypedEmail_acceptsOnlyAddresses(t *testing.T) {
	for typed, want := range map[string]string{
		" Eve@Acme.example ": "eve@acme.example", "": "", "p@ssw0rd": "", "eve": "", "call 555 0100 x@acme.example": "",
		"e\u202eve@acme.example": "", strings.Repeat("e", 250) + "@acme.example": "",
	} {
		if got := typedEmail(typed); got != want {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
}

func FuzzFormatProviderError(f *testing.F) {
	f.Add("access_denied", "The user 'eve@acme.example' is\nblocked.")
	f.Add("", strings.Repeat("ä ", 200))
	f.Fuzz(func(t *testing.T, code, description string) {
		line := formatProviderError(code, description)
		isUnprintable := func(r rune) bool { return !unicode.IsPrint(r) }
		if len(line) > directory.MaxProviderError || !utf8.ValidString(line) || strings.ContainsFunc(line, isUnprintable) || tokenPattern.MatchString(line) {
			t.Errorf("got %q", line)
		}
		if details := (directory.SignInDetails{ProviderError: line}); len(directory.SplitWords(line)) > 0 && !details.ErrorMentions(line) {
			t.Errorf("%q does not mention itself", line)
		}
	})
}
