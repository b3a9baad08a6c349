package filter

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"domicile/scim/schema"
)

// Limits for filters and paths. Input that exceeds a limit is rejected, never truncated.
const (
	MaxLength = 8 << 10 // maximum length in bytes
	MaxDepth  = 16      // maximum nesting depth of parentheses, brackets and "not"
	MaxTerms  = 100     // maximum number of comparisons
)

// lexer scans the text of a filter or path.
type lexer struct {
	text     string
	pos      int
	scimType string // scimType to use in errors: invalidFilter or invalidPath
	label    string // how error messages refer to the text
}

func (l *lexer) errorf(format string, args ...any) error {
	return l.errorfAt(l.pos, format, args...)
}

func (l *lexer) errorfAt(pos int, format string, args ...any) error {
	at := utf8.RuneCountInString(l.text[:pos]) + 1
	return schema.NewError(l.scimType, "", "%s, at character %d: %s", l.label, at, fmt.Sprintf(format, args...))
}

// validate rejects text that is too long, is not valid UTF-8, or contains control characters. Inside a JSON string,
// control characters must be escaped.
func (l *lexer) validate() error {
	if len(l.text) > MaxLength {
		return schema.NewError(l.scimType, "", "%s is too long (%d bytes, limit %d)", l.label, len(l.text), MaxLength)
	}
	if !utf8.ValidString(l.text) {
		return schema.NewError(l.scimType, "", "%s is not valid UTF-8", l.label)
	}
	if at := strings.IndexFunc(l.text, func(c rune) bool { return c < ' ' && c != '\t' }); at >= 0 {
		return l.errorfAt(at, "unexpected control character")
	}
	return nil
}

func (l *lexer) skipSpace() {
	for l.pos < len(l.text) && (l.text[l.pos] == ' ' || l.text[l.pos] == '\t') {
		l.pos++
	}
}

func (l *lexer) isAtEnd() bool { return l.pos == len(l.text) }

// accept consumes the next byte if it is c, and reports whether it did.
func (l *lexer) accept(c byte) bool {
	if l.pos < len(l.text) && l.text[l.pos] == c {
		l.pos++
		return true
	}
	return false
}

// acceptKeyword consumes the next word if it equals the given keyword, ignoring case. It reports whether the word was
// consumed.
func (l *lexer) acceptKeyword(word string) bool {
	rest := l.text[l.pos:]
	if len(rest) < len(word) || !strings.EqualFold(rest[:len(word)], word) {
		return false
	}
	if len(rest) > len(word) && isNameByte(rest[len(word)]) {
		return false
	}
	l.pos += len(word)
	return true
}

func isNameByte(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' ||
		c == '_' || c == '-' || c == '$' || c == '.' || c == ':'
}

// scanName consumes an attribute name. The name may be prefixed with the URN of one of the resource type's schemas.
func (l *lexer) scanName(rt *schema.ResourceType) string {
	start := l.pos
	if rt != nil {
		if s, rest := rt.SplitURN(l.text[l.pos:]); s != nil {
			l.pos = len(l.text) - len(rest)
		}
	}
	for l.pos < len(l.text) && isNameByte(l.text[l.pos]) {
		l.pos++
	}
	return l.text[start:l.pos]
}

func (l *lexer) scanString() (v any, text string, err error) {
	start := l.pos
	for l.pos++; l.pos < len(l.text); l.pos++ {
		switch l.text[l.pos] {
		case '\\':
			l.pos++
		case '"':
			l.pos++
			decoded, err := schema.DecodeJSON([]byte(l.text[start:l.pos]))
			if err != nil {
				return nil, "", l.errorfAt(start, "the value is not a valid JSON string; check its escape sequences")
			}
			text, _ = decoded.(string)
			return text, text, nil
		}
	}
	l.pos = len(l.text)
	return nil, "", l.errorfAt(start, "the string is missing its closing double quote")
}

// Typographic quotation marks that word processors substitute for " and '.
const (
	doubleQuotes = "“”„‟«»″＂"
	singleQuotes = "‘’‚‛‹›′"
)

// scanTypographicString consumes a string in typographic (curly) quotation marks. The closing mark may be a straight
// quote, because word processors do not always replace both marks. If the next token is not such a string, ok is false.
func (l *lexer) scanTypographicString() (text string, ok bool) {
	first, size := utf8.DecodeRuneInString(l.text[l.pos:])
	for _, marks := range []string{doubleQuotes + `"`, singleQuotes + "'"} {
		if !strings.ContainsRune(marks[:len(marks)-1], first) {
			continue
		}
		inner := l.text[l.pos+size:]
		end := strings.IndexAny(inner, marks)
		if end < 0 {
			return "", false
		}
		v, err := schema.DecodeJSON([]byte(`"` + inner[:end] + `"`))
		if err != nil {
			return "", false
		}
		_, last := utf8.DecodeRuneInString(inner[end:])
		l.pos += size + end + last
		text, _ = v.(string)
		return strings.Trim(text, "\u00a0\u202f"), true // French typography puts no-break spaces inside quotation marks
	}
	return "", false
}
