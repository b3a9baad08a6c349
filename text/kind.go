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
	read  func(string) (string, error)
	parts func(string) []string // splits a text that may be a list; nil: it never is
}

// kinds has every kind by its name in tags. Each reader accepts empty input: the field decides whether a value is required.
var kinds = map[string]Kind{
	"domain": {Domain, words},
	"email":  {Email, addresses},
	"url":    {URL, nil},    // a web address that is called
	"uri":    {URI, nil},    // one that is compared exactly
	"name":   {Name, nil},   // of a resource, also in searches
	"word":   {Word, words}, // an id, a type, a scope: no spaces
	"slug":   {Slug, nil},   // a word of ours that has no capital letters
	"since":  {Since, nil},  // when a period begins, and when it ends: both as RFC 3339 has it
	"until":  {Until, nil},
	"phone":  {Phone, nil},
	"prose":  {Prose, nil}, // for people to read, in one line or several
	"exact":  {exact, nil}, // for programs: never changed

	"color":      {Color, nil},
	"contact":    {Contact, nil},    // a web or e-mail address to link to
	"credential": {Credential, nil}, // what a provider issued: a client id, a client secret
}

// KindOf returns the kind of a name.
func KindOf(name string) (Kind, bool) {
	kind, ok := kinds[name]
	return kind, ok
}

// Lists reports whether one text may hold several of the kind, separated by commas, semicolons, spaces or lines.
func (k Kind) Lists() bool { return k.parts != nil }

// Read reads a text that holds one of the kind.
func (k Kind) Read(text string) (string, error) {
	if k.parts != nil {
		all, err := k.List(text)
		switch {
		case err == nil && len(all) == 1:
			return all[0], nil
		case err == nil:
			return "", message.Errorf("%q has several in it: give one", short(text))
		}
	}
	return k.read(text)
}

// List reads a text that may hold several of the kind. An empty one is one empty text, so that it is not taken for an empty list.
func (k Kind) List(text string) ([]string, error) {
	if k.parts == nil {
		one, err := k.read(text)
		return []string{one}, err
	}
	var all []string
	for _, part := range k.parts(bare(text)) {
		one, err := k.read(part)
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

func exact(text string) (string, error) { return text, nil }

// words are the parts of a text between commas, semicolons and spaces.
func words(text string) []string {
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

// bare trims invisible characters, and quotes that enclose the whole text.
func bare(text string) string {
	for {
		text = strings.TrimFunc(text, IsBlank)
		inner := unquoted(text)
		if inner == text {
			return text
		}
		text = inner
	}
}

// unquoted removes one pair of quotes. If the same marks also occur inside, they are part of the text: "a" and "b".
func unquoted(text string) string {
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

// Choice reads one of a set of keywords. It ignores letter case, and treats hyphens, underscores and spaces alike.
func Choice(text string, among []string) (string, error) {
	if slices.Contains(among, text) {
		return text, nil
	}
	spelt := func(word string) string {
		return strings.NewReplacer("_", "-", " ", "-").Replace(strings.ToLower(word))
	}
	typed := spelt(bare(text))
	for _, word := range among {
		if spelt(word) == typed {
			return word, nil
		}
	}
	return "", fmt.Errorf("must be one of %s", strings.Join(among, ", "))
}

// Choices reads a list of keywords from a set.
func Choices(text string, among []string) ([]string, error) {
	if one, err := Choice(text, among); err == nil {
		return []string{one}, nil
	}
	var all []string
	for _, word := range words(bare(text)) {
		one, err := Choice(word, among)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("must be one of %s", strings.Join(among, ", "))
	}
	return all, nil
}

// short truncates a text for quoting in an error.
func short(text string) string { return directory.Cut(text, 100) }
