package cli

import (
	"strings"

	"github.com/spf13/pflag"

	"domicile/internal/api"
	"domicile/text"
)

// stringsValue is the value of a flag for a text or a list of texts, normalized as the API does it. Invalid input stays as it was typed: the API
// refuses it with the reason, together with all other errors.
type stringsValue struct {
	values   *[]string
	isList   bool
	kindName string // of the kind
	kind     text.Kind
	allowed  []string // the allowed values; none: any text of the kind
}

// StringsVar adds a flag that takes texts of a kind of package text; it may be repeated.
func StringsVar(flags *pflag.FlagSet, p *[]string, name, kind, usage string) {
	value := &stringsValue{values: p, isList: true, kindName: kind}
	value.kind, _ = text.KindOf(kind)
	flags.Var(value, name, usage)
}

// newStringsValue returns the value of a flag for a field of the API.
func newStringsValue(f *api.Field, isList bool) *stringsValue {
	value := &stringsValue{values: new([]string), isList: isList, kindName: f.Rules["text"]}
	value.kind, _ = text.KindOf(value.kindName)
	if f.HasRule("enum") {
		value.allowed = strings.Split(f.Rules["enum"], "|")
	}
	return value
}

// Set implements pflag.Value. An empty text clears a list.
func (t *stringsValue) Set(s string) error {
	if !t.isList {
		*t.values = []string{s}
	}
	if s == "" {
		return nil
	}
	normalized, err := t.normalize(s)
	if err != nil {
		normalized = []string{s}
	}
	if !t.isList {
		*t.values = nil
	}
	*t.values = append(*t.values, normalized...)
	return nil
}

func (t *stringsValue) normalize(s string) ([]string, error) {
	switch {
	case t.isList && t.allowed != nil:
		return text.ParseChoices(s, t.allowed)
	case t.allowed != nil:
		value, err := text.ParseChoice(s, t.allowed)
		return []string{value}, err
	case t.isList:
		return t.kind.ParseList(s)
	}
	value, err := t.kind.Parse(s)
	return []string{value}, err
}

// String implements pflag.Value.
func (t *stringsValue) String() string {
	if t.values == nil { // pflag calls this on a zero value
		return ""
	}
	return strings.Join(*t.values, ",")
}

// Type implements pflag.Value.
func (t *stringsValue) Type() string {
	if t.isList {
		return "strings"
	}
	return "string"
}
