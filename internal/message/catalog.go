package message

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Catalog recovers the format and arguments from an already formatted message, such as a stored one.
type Catalog struct{ patterns []pattern }

type pattern struct {
	format   string
	literals []string
	verbs    []byte
	length   int // length of the format's literal text, including the quotation marks that %q adds
}

// NewCatalog returns a catalog of formats. Their verbs must be %d, %q, %s or %v, without flags.
func NewCatalog(formats []string) *Catalog {
	c := &Catalog{}
	for _, format := range formats {
		literals, verbs := splitFormat(format)
		c.patterns = append(c.patterns, pattern{
			format, literals, verbs, len(strings.Join(literals, "")) + 2*strings.Count(string(verbs), "q"),
		})
	}
	slices.SortFunc(c.patterns, func(a, b pattern) int { return cmp.Or(b.length-a.length, cmp.Compare(a.format, b.format)) })
	return c
}

// maxParseLength limits the length of the messages that Parse examines. Parse uses backtracking, so it would be slow on
// a message that includes long user input.
const maxParseLength = 2048

// Parse finds the format and arguments that produce exactly the given text. If several formats match, the one with the
// most literal text wins. Text longer than 2,048 bytes matches no format.
func (c *Catalog) Parse(text string) (Message, bool) {
	if len(text) > maxParseLength {
		return Message{}, false
	}
	for _, p := range c.patterns {
		if !strings.HasSuffix(text, p.literals[len(p.verbs)]) {
			continue
		}
		if args, ok := matchPattern(text, p.literals, p.verbs); ok {
			return Message{p.format, args}, true
		}
	}
	return Message{}, false
}

func matchPattern(text string, literals []string, verbs []byte) ([]any, bool) {
	text, ok := strings.CutPrefix(text, literals[0])
	if !ok || len(verbs) == 0 {
		return nil, ok && text == ""
	}
	if len(verbs) == 1 { // the last argument extends up to the trailing literal, so no backtracking is needed
		if text, ok = strings.CutSuffix(text, literals[1]); !ok || text == "" {
			return nil, false
		}
		arg, ok := parseArg(verbs[0], text)
		return []any{arg}, ok
	}
	for end := len(text); end > 0; end-- {
		if !strings.HasPrefix(text[end:], literals[1]) {
			continue
		}
		if arg, ok := parseArg(verbs[0], text[:end]); ok {
			if rest, ok := matchPattern(text[end:], literals[1:], verbs[1:]); ok {
				return append([]any{arg}, rest...), true
			}
		}
	}
	return nil, false
}

// parseArg is the inverse of formatting. Given a verb and the text that it produced, parseArg returns the original
// value.
func parseArg(verb byte, text string) (any, bool) {
	switch verb {
	case 'd':
		if n, err := strconv.Atoi(text); err == nil {
			return n, strconv.Itoa(n) == text
		}
		n, err := strconv.ParseUint(text, 10, 64)
		return n, err == nil && strconv.FormatUint(n, 10) == text
	case 'q':
		value, err := strconv.Unquote(text)
		return value, err == nil && strconv.Quote(value) == text
	}
	return text, true
}
