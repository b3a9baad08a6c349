package text

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"domicile/fsm/directory"
	"domicile/internal/message"
)

// Kind is a kind of text input.
type Kind struct {
	parse func(string) (string, error)
	split func(string) []string // splits a text that may be a list; nil: it never is
}

// kinds has every kind by its name in tags. Each reader accepts empty input: the field decides whether a value is required.
var kinds = map[string]Kind{
	"domain": {ParseDomain, splitWords},
	"email":  {ParseEmail, splitAddresses},
	"url":    {ParseURL, nil},         // a web address that is called
	"uri":    {ParseURI, nil},         // one that is compared exactly
	"name":   {ParseName, nil},        // of a resource, also in searches
	"word":   {ParseWord, splitWords}, // an id, a type, a scope: no spaces
	"slug":   {ParseSlug, nil},        // a word of ours that has no capital letters
	"since":  {ParseSince, nil},       // when a period begins, and when it ends: both as RFC 3339 has it
	"until":  {ParseUntil, nil},
	"phone":  {ParsePhone, nil},
	"prose":  {ParseProse, nil}, // for people to read, in one line or several
	"exact":  {parseExact, nil}, // for programs: never changed

	"color":      {ParseColor, nil},
	"contact":    {ParseContact, nil},    // a web or e-mail address to link to
	"credential": {ParseCredential, nil}, // what a provider issued: a client id, a client secret
}

// KindOf returns the kind of a name.
func KindOf(name string) (Kind, bool) {
	kind, ok := kinds[name]
	return kind, ok
}

// AllowsList reports whether one text may hold several of the kind, separated by commas, semicolons, spaces or lines.
func (k Kind) AllowsList() bool { return k.split != nil }

// Parse reads a text that holds one of the kind.
func (k Kind) Parse(text string) (string, error) {
	if k.split != nil {
		all, err := k.ParseList(text)
		switch {
		case err == nil && len(all) == 1:
			return all[0], nil
		case err == nil:
			return "", message.Errorf("%q has several in it: give one", truncate(text))
		}
	}
	return k.parse(text)
}

// ParseList reads a text that may hold several of the kind. An empty one is one empty text, so that it is not taken for an empty list.
func (k Kind) ParseList(text string) ([]string, error) {
	if k.split == nil {
		one, err := k.parse(text)
		return []string{one}, err
	}
	var all []string
	for _, part := range k.split(trimInput(text)) {
		one, err := k.parse(part)
		if err != nil {
			return nil, err
		}
		if one != "" {
			all = append(all, one)
		}
	}
	if len(all) == 0 {
		all = []string{""}
	}
	return all, nil
}

func parseExact(text string) (string, error) { return text, nil }

// splitWords are the parts of a text between commas, semicolons and spaces.
func splitWords(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return IsBlank(r) || strings.ContainsRune(",;，；、", r) })
}

// IsBlank reports whether a character is invisible: a space of any kind, or a zero-width mark.
func IsBlank(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

// quotes open and close a text, as keyboards and word processors of several countries have them.
var quotes = [...]struct{ open, close string }{
	{`"`, `"`}, {`'`, `'`}, {"`", "`"}, {"“", "”"}, {"„", "“"}, {"„", "”"}, {"”", "”"}, {"‘", "’"}, {"‚", "‘"}, {"’", "’"}, {"«", "»"}, {"»", "«"}, {"‹", "›"}, {"「", "」"},
}

// quoteMarks are all of them.
const quoteMarks = "\"'`“”„‘’‚«»‹›「」"

// trimInput trims invisible characters, and quotes that enclose the whole text.
func trimInput(text string) string {
	for {
		text = strings.TrimFunc(text, IsBlank)
		inner := unquote(text)
		if inner == text {
			return text
		}
		text = inner
	}
}

// unquote removes one pair of quotes. If the same marks also occur inside, they are part of the text: "a" and "b".
func unquote(text string) string {
	for _, q := range quotes {
		inner, opened := strings.CutPrefix(text, q.open)
		if !opened {
			continue
		}
		if inner, closed := strings.CutSuffix(inner, q.close); closed && !strings.Contains(inner, q.open) && !strings.Contains(inner, q.close) {
			return inner
		}
	}
	return text
}

// ParseChoice reads one of a set of keywords. It ignores letter case, and treats hyphens, underscores and spaces alike.
func ParseChoice(text string, allowed []string) (string, error) {
	if slices.Contains(allowed, text) {
		return text, nil
	}
	normalize := func(word string) string {
		return strings.NewReplacer("_", "-", " ", "-").Replace(strings.ToLower(word))
	}
	input := normalize(trimInput(text))
	for _, word := range allowed {
		if normalize(word) == input {
			return word, nil
		}
	}
	return "", fmt.Errorf("must be one of %s", strings.Join(allowed, ", "))
}

// ParseChoices reads a list of keywords from a set.
func ParseChoices(text string, allowed []string) ([]string, error) {
	if one, err := ParseChoice(text, allowed); err == nil {
		return []string{one}, nil
	}
	var all []string
	for _, word := range splitWords(trimInput(text)) {
		one, err := ParseChoice(word, allowed)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("must be one of %s", strings.Join(allowed, ", "))
	}
	return all, nil
}

// truncate truncates a text for quoting in an error.
func truncate(text string) string { return directory.Truncate(text, 100) }
