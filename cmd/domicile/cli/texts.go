package cli

import (
	"strings"

	"github.com/spf13/pflag"

	"domicile/internal/api"
	"domicile/text"
)

// texts is the value of a flag for a text or a list of texts, normalized as the API does it. Invalid input stays as it was typed: the API
// refuses it with the reason, together with all other errors.
type texts struct {
	all   *[]string
	list  bool
	name  string // of the kind
	kind  text.Kind
	among []string // the allowed values; none: any text of the kind
}

// TextsVar adds a flag that takes texts of a kind of package text; it may be repeated.
func TextsVar(flags *pflag.FlagSet, at *[]string, name, kind, usage string) {
	value := &texts{all: at, list: true, name: kind}
	value.kind, _ = text.KindOf(kind)
	flags.Var(value, name, usage)
}

// textsOf returns the value of a flag for a field of the API.
func textsOf(f *api.Field, list bool) *texts {
	value := &texts{all: new([]string), list: list, name: f.Rules["text"]}
	value.kind, _ = text.KindOf(value.name)
	if f.Is("enum") {
		value.among = strings.Split(f.Rules["enum"], "|")
	}
	return value
}

// Set implements pflag.Value. An empty text clears a list.
func (t *texts) Set(given string) error {
	if !t.list {
		*t.all = []string{given}
	}
	if given == "" {
		return nil
	}
	meant, err := t.read(given)
	if err != nil {
		meant = []string{given}
	}
	if !t.list {
		*t.all = nil
	}
	*t.all = append(*t.all, meant...)
	return nil
}

func (t *texts) read(given string) ([]string, error) {
	switch {
	case t.list && t.among != nil:
		return text.Choices(given, t.among)
	case t.among != nil:
		one, err := text.Choice(given, t.among)
		return []string{one}, err
	case t.list:
		return t.kind.List(given)
	}
	one, err := t.kind.Read(given)
	return []string{one}, err
}

// String implements pflag.Value.
func (t *texts) String() string {
	if t.all == nil { // pflag calls this on a zero value
		return ""
	}
	return strings.Join(*t.all, ",")
}

// Type implements pflag.Value.
func (t *texts) Type() string {
	if t.list {
		return "strings"
	}
	return "string"
}
