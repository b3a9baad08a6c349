package mirror

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestToJSONB(t *testing.T) {
	for given, want := range map[string]string{
		`{}`:                                  `{}`,
		`{"a\u0000":[{"b\u0000":"\u0000"}]}`:  `{"a�":[{"b�":"�"}]}`,
		`{"half":"\ud83d","text":"\\u0000"}`:  `{"half":"�","text":"\\u0000"}`,
		`{"n":[12345678901234567890,1.5e10]}`: `{"n":[12345678901234567890,1.5e10]}`,
		`{"n":[1e999999,1E-99999]}`:           `{"n":["1e999999","1E-99999"]}`,
	} {
		var attributes map[string]json.RawMessage
		if err := json.Unmarshal([]byte(given), &attributes); err != nil {
			t.Fatal(err)
		}
		if got := toJSONB(attributes); got != want {
			t.Errorf("%s is stored as %s, want %s", given, got, want)
		}
	}
}

func FuzzToJSONB(f *testing.F) {
	f.Add(`{"a\u0000":[{"b":"\\\u0000"},1e999999]}`)
	f.Fuzz(func(t *testing.T, given string) {
		var attributes map[string]json.RawMessage
		if json.Unmarshal([]byte(given), &attributes) != nil {
			return
		}
		got := toJSONB(attributes)
		if !json.Valid([]byte(got)) || got[0] != '{' || strings.Contains(strings.ReplaceAll(got, `\\`, "_"), `\u0000`) {
			t.Errorf("%s is stored as %s", given, got)
		}
	})
}
