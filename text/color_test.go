package text_test

import (
	"regexp"
	"testing"

	"domicile/text"
	"domicile/text/texttest"
)

// Colors are inserted into style sheets, so the result must be empty or "#" followed by exactly six hex digits.
func FuzzParseColor(f *testing.F) {
	for given := range texttest.Spellings["color"] {
		f.Add(given)
	}
	plain := regexp.MustCompile(`^(#[0-9a-f]{6})?$`)
	f.Fuzz(func(t *testing.T, given string) {
		parsed, _ := text.ParseColor(given)
		if reparsed, err := text.ParseColor(parsed); !plain.MatchString(parsed) || reparsed != parsed || err != nil {
			t.Errorf("%q parses as %q, which parses as %q: %v", given, parsed, reparsed, err)
		}
	})
}
