package text

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"domicile/fsm/directory"
	"domicile/internal/message"
)

// Kind describes how to parse one kind of text input.
type Kind struct {
	parse func(string) (string, error)
	split func(string) []string // splits a list into items; nil if lists are not allowed
}

// kinds holds every Kind, keyed by its name in struct tags. All parsers accept empty input, because whether a value is
// required depends on the field.
var kinds = map[string]Kind{
	"domain": {ParseDomain, splitWords},
	"email":  {ParseEmail, splitEmailAddresses},
	"url":    {ParseURL, nil},         // a URL that is used for requests
	"uri":    {ParseURI, nil},         // a URL that is compared exactly
	"name":   {ParseName, nil},        // a resource name, or a search term for names
	"word":   {ParseWord, splitWords}, // an ID, type or scope, without spaces
	"slug":   {ParseSlug, nil},        // a lowercase identifier
	"since":  {ParsePeriodStart, nil}, // start of a period, normalized to RFC 3339
	"until":  {ParsePeriodEnd, nil},
	"phone":  {ParsePhone, nil},
	"prose":  {ParseFreeText, nil}, // free text of one or more lines
	"exact":  {parseExact, nil},    // machine-readable input that is never changed

	"color":      {ParseColor, nil},
	"contact":    {ParseContact, nil},    // a URL or email address to link to
	"credential": {ParseCredential, nil}, // a client ID or secret from an identity provider
}

// LookupKind returns the kind with the given name, and reports whether it exists.
func LookupKind(name string) (Kind, bool) {
	kind, ok := kinds[name]
	return kind, ok
}

// AllowsList reports whether one input may contain several values, separated by commas, semicolons, spaces or line
// breaks.
func (k Kind) AllowsList() bool { return k.split != nil }

// Parse parses input that must contain a single value.
func (k Kind) Parse(text string) (string, error) {
	if k.split != nil {
		all, err := k.ParseList(text)
		switch {
		case err == nil && len(all) == 1:
			return all[0], nil
		case err == nil:
			return "", message.Errorf("%q contains multiple values; specify only one", truncate(text))
		}
	}
	return k.parse(text)
}

// ParseList parses input that may contain several values. For empty input, it returns a list with one empty string, so
// that the caller can distinguish empty input from an empty list.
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

// splitWords splits text at commas, semicolons and spaces.
func splitWords(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return IsInvisible(r) || strings.ContainsRune(",;，；、", r) })
}

// IsInvisible reports whether r is white space or a zero-width format character.
func IsInvisible(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

// quotes lists the pairs of quotation marks that keyboards and word processors produce in various locales.
var quotes = [...]struct{ open, close string }{
	{`"`, `"`}, {`'`, `'`}, {"`", "`"}, {"“", "”"}, {"„", "“"}, {"„", "”"}, {"”", "”"}, {"‘", "’"}, {"‚", "‘"},
	{"’", "’"}, {"«", "»"}, {"»", "«"}, {"‹", "›"}, {"「", "」"},
}

// quoteMarks contains every character from the quotes table.
const quoteMarks = "\"'`“”„‘’‚«»‹›「」"

// trimInput removes leading and trailing invisible characters, and any quotes that enclose the whole text.
func trimInput(text string) string {
	for {
		text = strings.TrimFunc(text, IsInvisible)
		inner := unquote(text)
		if inner == text {
			return text
		}
		text = inner
	}
}

// unquote removes one pair of enclosing quotes, unless the same quotation marks also appear inside the text, as in `"a"
// and "b"`.
func unquote(text string) string {
	for _, q := range quotes {
		inner, opened := strings.CutPrefix(text, q.open)
		if !opened {
			continue
		}
		if inner, closed := strings.CutSuffix(inner, q.close); closed && !strings.Contains(inner, q.open) &&
			!strings.Contains(inner, q.close) {
			return inner
		}
	}
	return text
}

// ParseChoice matches the input against the allowed keywords and returns the matching keyword. It ignores case, and
// treats hyphens, underscores and spaces as equal.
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

// ParseChoices parses a list of keywords. Each must be one of the allowed keywords.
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

// truncate shortens text so that it can be quoted in an error message.
func truncate(text string) string { return directory.Truncate(text, 100) }
