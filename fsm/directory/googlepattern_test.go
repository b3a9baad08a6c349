package directory

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestGooglePattern_matchesNameOrAddressInAnyCase(t *testing.T) {
	for pattern, want := range map[string]bool{
		"app-*": true, "APP-*": true, "*-sales": true, "*": true, "sales (*)": true, "*@acme.example": true, "a*p*s": true, "app-sales": true,
		"app-": false, "pp-*": false, "app-?ales": false, "*@labs.example": false, "app-sales*sales": false, "sales": false,
	} {
		if got := MatchesGoogleGroup([]string{pattern}, "Sales (EU)", "app-sales@acme.example"); got != want {
			t.Errorf("%q matches: %t, want %t", pattern, got, want)
		}
	}
}

func FuzzGooglePattern_agreesWithARegularExpression(f *testing.F) {
	f.Add("a*b*b", "abb")
	f.Add("ab*ba", "aba")
	f.Fuzz(func(t *testing.T, pattern, text string) {
		if !utf8.ValidString(pattern) || !utf8.ValidString(text) || len(pattern) > 100 {
			return
		}
		expression := regexp.MustCompile(`(?s)^` + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*") + `$`)
		if got, want := matchesPattern(pattern, text), expression.MatchString(text); got != want {
			t.Errorf("%q matches %q: %t, want %t", pattern, text, got, want)
		}
	})
}
