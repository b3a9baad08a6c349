package text

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"domicile/fsm/directory"
)

// Kind is a kind of text that people give.
type Kind struct {
	read  func(string) (string, error)
	parts func(string) []string // those of a text that may be a list; nil: it never is
}

// kinds has every kind by the name that tags call it. Where nothing was given, each reader returns nothing: whether something must be is a
// rule of the field.
var kinds = map[string]Kind{
	"domain": {Domain, words},
	"email":  {Email, addresses},
	"url":    {URL, nil},    // a web address that is called
	"uri":    {URI, nil},    // one that is compared to the letter
	"name":   {Name, nil},   // of a thing, also where it is looked for
	"word":   {Word, words}, // an id, a type, a scope: what has no spaces
	"slug":   {Slug, nil},   // a word of ours that has no capital letters
	"since":  {Since, nil},  // when a period begins, and when it ends: both as RFC 3339 has it
	"until":  {Until, nil},
	"phone":  {Phone, nil},
	"prose":  {Prose, nil}, // for people to read, in one line or several
	"exact":  {exact, nil}, // for programs: not a letter is changed

	"color":      {Color, nil},
	"contact":    {Contact, nil},    // a web or e-mail address to link to
	"credential": {Credential, nil}, // what a provider issued: a client id, a client secret
}

// KindOf returns the kind of a name.
func KindOf(name string) (Kind, bool) {
	kind, ok := kinds[name]
	return kind, ok
}

// Lists reports whether several texts of the kind may stand in one, with commas, semicolons, spaces or lines between them.
func (k Kind) Lists() bool { return k.parts != nil }

// Read reads a text that holds one of the kind.
func (k Kind) Read(text string) (string, error) {
	if k.parts != nil {
		all, err := k.List(text)
		switch {
		case err == nil && len(all) == 1:
			return all[0], nil
		case err == nil:
			return "", fmt.Errorf("%q has several in it: give one", short(text))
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

// IsBlank reports whether nobody sees a character: spaces of all kinds, and marks without width.
func IsBlank(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

// quotes open and close a text, as keyboards and word processors of several countries have them.
var quotes = [...]struct{ open, close string }{
	{`"`, `"`}, {`'`, `'`}, {"`", "`"}, {"“", "”"}, {"„", "“"}, {"„", "”"}, {"”", "”"}, {"‘", "’"}, {"‚", "‘"}, {"’", "’"}, {"«", "»"}, {"»", "«"}, {"‹", "›"}, {"「", "」"},
}

// quoteMarks are all of them.
const quoteMarks = "\"'`“”„‘’‚«»‹›「」"

// bare takes away what nobody sees around a text, and the quotes around all of it.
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

// unquoted takes away one pair of quotes. Where the same marks are within, too, they are part of the text: "a" and "b".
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

// Choice reads a word that must be one of some. Letter case does not matter, nor whether a hyphen, a low line or a space is between words.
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

// Choices reads words that must each be one of some.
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

// short is as much of a text as is repeated to whoever gave it.
func short(text string) string { return directory.Cut(text, 100) }
