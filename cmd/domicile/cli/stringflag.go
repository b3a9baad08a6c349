package cli

import (
	"strings"

	"github.com/spf13/pflag"

	"domicile/internal/api"
	"domicile/text"
)

// stringsValue is a flag value that holds a string or a list of strings. It normalizes input in the same way as the
// API. Invalid input is passed on unchanged, so that the API can report it together with all other errors.
type stringsValue struct {
	values   *[]string
	isList   bool
	kindName string
	kind     text.Kind
	allowed  []string // if empty, any valid string is allowed
}

// StringsVar defines a repeatable flag and stores its values in p. Each value is normalized according to the named
// text.Kind.
func StringsVar(flags *pflag.FlagSet, p *[]string, name, kind, usage string) {
	value := &stringsValue{values: p, isList: true, kindName: kind}
	value.kind, _ = text.LookupKind(kind)
	flags.Var(value, name, usage)
}

// newStringsValue returns a flag value for an API field, using the kind and allowed values from the field's tags.
func newStringsValue(f *api.Field, isList bool) *stringsValue {
	value := &stringsValue{values: new([]string), isList: isList, kindName: f.Rules["text"]}
	value.kind, _ = text.LookupKind(value.kindName)
	if f.HasRule("enum") {
		value.allowed = strings.Split(f.Rules["enum"], "|")
	}
	return value
}

// Set implements pflag.Value. An empty string is not added to a list, so users can pass "" to clear the field.
func (v *stringsValue) Set(s string) error {
	if !v.isList {
		*v.values = []string{s}
	}
	if s == "" {
		return nil
	}
	normalized, err := v.normalize(s)
	if err != nil {
		normalized = []string{s}
	}
	if !v.isList {
		*v.values = nil
	}
	*v.values = append(*v.values, normalized...)
	return nil
}

func (v *stringsValue) normalize(s string) ([]string, error) {
	switch {
	case v.isList && v.allowed != nil:
		return text.ParseChoices(s, v.allowed)
	case v.allowed != nil:
		value, err := text.ParseChoice(s, v.allowed)
		return []string{value}, err
	case v.isList:
		return v.kind.ParseList(s)
	}
	value, err := v.kind.Parse(s)
	return []string{value}, err
}

// String implements pflag.Value.
func (v *stringsValue) String() string {
	if v.values == nil { // pflag calls String on a zero stringsValue
		return ""
	}
	return strings.Join(*v.values, ",")
}

// Type implements pflag.Value.
func (v *stringsValue) Type() string {
	if v.isList {
		return "strings"
	}
	return "string"
}
