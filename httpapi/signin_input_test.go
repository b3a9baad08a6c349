package httpapi

import (
	"strings"
	"testing"
	"unicode/utf8"

	"domicile/fsm/directory"
)

// Common variations of an email address or slug are normalized. Input that is not an email address is trimmed but
// otherwise unchanged, so that the user can correct it.
func TestSignInInput_normalizesEmailAndSlug(t *testing.T) {
	for input, want := range map[string]string{
		"alice@acme.example":                           "alice@acme.example",
		"  alice@acme.example\u00a0":                   "alice@acme.example",
		"\ufeffalice@acme.example\u200b":               "alice@acme.example",
		"Alice Liddell <alice@acme.example>":           "alice@acme.example",
		`"Liddell, Alice" <alice@acme.example>;`:       "alice@acme.example",
		"<alice@acme.example>":                         "alice@acme.example",
		"mailto:alice@acme.example":                    "alice@acme.example",
		"MAILTO: alice@acme.example?subject=Sign%20in": "alice@acme.example",
		"alice@acme.example.":                          "alice@acme.example",
		"alice@acme.example,":                          "alice@acme.example",
		"(alice@acme.example)":                         "alice@acme.example",
		"alice＠acme.example":                           "alice@acme.example",
		"ａｌｉｃｅ＠ａｃｍｅ．ｅｘａｍｐｌｅ":                           "alice@acme.example",
		"alice@acme。example":                           "alice@acme.example",
		"alice@bücher.example":                         "alice@xn--bcher-kva.example",
		"alice@BÜCHER.example":                         "alice@xn--bcher-kva.example",
		"Alice.O'Neil+x@Acme.Example":                  "Alice.O'Neil+x@acme.example",
		"alice @ acme.example":                         "alice@acme.example",
		"alice":                                        "alice",
		" acme.example ":                               "acme.example",
		"@acme.example":                                "@acme.example",
		"":                                             "",
		"<>":                                           "<>",
		"alice@":                                       "alice@",
	} {
		if got := normalizeEmail(input); got != want {
			t.Errorf("%q became %q, want %q", input, got, want)
		}
	}
	for input, want := range map[string]string{
		"Acme ": "acme", "https://eu.example/login/acme/": "acme", "eu.example/login/acme?x=1": "acme", "": "", "/": "",
	} {
		if got := extractSlug(input); got != want {
			t.Errorf("%q became %q, want %q", input, got, want)
		}
	}
}

// FuzzParseShortReturnURL parses arbitrary short return URLs. Parsing must never yield sign-in requirements that an application
// could not have requested.
func FuzzParseShortReturnURL(f *testing.F) {
	for _, seed := range []string{
		"/login/back/x?app=a&prompt=login&max_age=60", "/login/back/", "/login/back/x?max_age=-1", "?", "%",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, short string) {
		id, demand := parseShortReturnURL(short)
		if demand.MaxAge < 0 || demand.ForceLogin && demand.Select || id != "" && !strings.HasPrefix(short, pathBack) {
			t.Errorf("%q: %q %+v", short, id, demand)
		}
	})
}

func FuzzNormalizeEmail(f *testing.F) {
	for _, seed := range []string{"a@b.example", "N <a@b.example>", "mailto:a@b?c", "a＠b", "@", "<"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input string) {
		got := normalizeEmail(input)
		if utf8.ValidString(input) && !utf8.ValidString(got) {
			t.Errorf("%q became %q", input, got)
		}
		if directory.EmailDomain(got) != "" && normalizeEmail(got) != got {
			t.Errorf("not idempotent: %q became %q, and then %q", input, got, normalizeEmail(got))
		}
	})
}
