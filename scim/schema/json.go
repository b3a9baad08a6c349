package schema

import (
	"encoding/json"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Limits for a JSON body, in addition to the limit on its size.
const (
	MaxDepth = 32        // maximum nesting depth
	MaxNodes = 1_500_000 // maximum number of JSON values, to limit memory use; enough for 250,000 members
)

// DecodeJSON decodes exactly one JSON value. Objects become map[string]any, arrays become []any, and numbers become
// json.Number, so that no precision is lost. A leading byte order mark is skipped.
//
// It returns an invalidSyntax error for invalid UTF-8, a duplicate key, more than MaxDepth levels or MaxNodes values,
// an unpaired surrogate, the character U+0000, or data after the value. Errors within the JSON text include the
// position.
func DecodeJSON(body []byte) (any, error) {
	if !utf8.Valid(body) {
		return nil, NewError(InvalidSyntax, "", "the body is not valid UTF-8")
	}
	r := jsonReader{s: strings.TrimPrefix(string(body), "\ufeff")}
	r.skipSpace()
	if r.pos == len(r.s) {
		return nil, NewError(InvalidSyntax, "", "the body is empty; expected a JSON object")
	}
	v, err := r.readValue(0)
	if err != nil {
		return nil, err
	}
	r.skipSpace()
	if r.pos < len(r.s) {
		return nil, r.syntaxError("unexpected text after the end of the JSON value")
	}
	return v, nil
}

// jsonReader is a recursive-descent JSON parser for valid UTF-8 input. Decoded strings share memory with the input,
// unless they contain escape sequences.
type jsonReader struct {
	s     string
	pos   int
	nodes int
}

func (r *jsonReader) syntaxError(reason string) error {
	return NewError(InvalidSyntax, "", "the body is not valid JSON at byte %d: %s", r.pos+1, reason)
}

func (r *jsonReader) skipSpace() {
	for r.pos < len(r.s) {
		switch r.s[r.pos] {
		case ' ', '\t', '\n', '\r':
			r.pos++
		default:
			return
		}
	}
}

// peek returns the next byte, or 0 at the end.
func (r *jsonReader) peek() byte {
	if r.pos < len(r.s) {
		return r.s[r.pos]
	}
	return 0
}

func (r *jsonReader) readValue(depth int) (any, error) {
	if r.nodes++; r.nodes > MaxNodes {
		return nil, r.syntaxError("too many values")
	}
	switch c := r.peek(); {
	case c == '{':
		return r.readObject(depth + 1)
	case c == '[':
		return r.readArray(depth + 1)
	case c == '"':
		return r.readString()
	case c == '-' || '0' <= c && c <= '9':
		return r.readNumber()
	}
	for _, word := range [...]struct {
		text  string
		value any
	}{{"true", true}, {"false", false}, {"null", nil}} {
		if strings.HasPrefix(r.s[r.pos:], word.text) {
			r.pos += len(word.text)
			return word.value, nil
		}
	}
	return nil, r.syntaxError("expected a value")
}

func (r *jsonReader) readObject(depth int) (any, error) {
	if depth > MaxDepth {
		return nil, r.syntaxError("too many levels of nesting")
	}
	r.pos++ // skip the opening brace
	o := map[string]any{}
	r.skipSpace()
	if r.peek() == '}' {
		r.pos++
		return o, nil
	}
	for {
		r.skipSpace()
		if r.peek() != '"' {
			return nil, r.syntaxError("expected a quoted field name")
		}
		key, err := r.readString()
		if err != nil {
			return nil, err
		}
		if _, repeated := o[key]; repeated {
			return nil, r.syntaxError("the key " + Quote(key) + " appears twice in the same object")
		}
		r.skipSpace()
		if r.peek() != ':' {
			return nil, r.syntaxError("expected a colon")
		}
		r.pos++
		r.skipSpace()
		v, err := r.readValue(depth)
		if err != nil {
			return nil, err
		}
		o[key] = v
		r.skipSpace()
		switch r.peek() {
		case ',':
			r.pos++
		case '}':
			r.pos++
			return o, nil
		default:
			return nil, r.syntaxError("expected a comma or }")
		}
	}
}

func (r *jsonReader) readArray(depth int) (any, error) {
	if depth > MaxDepth {
		return nil, r.syntaxError("too many levels of nesting")
	}
	r.pos++ // skip the opening bracket
	list := []any{}
	r.skipSpace()
	if r.peek() == ']' {
		r.pos++
		return list, nil
	}
	for {
		r.skipSpace()
		v, err := r.readValue(depth)
		if err != nil {
			return nil, err
		}
		list = append(list, v)
		r.skipSpace()
		switch r.peek() {
		case ',':
			r.pos++
		case ']':
			r.pos++
			return list, nil
		default:
			return nil, r.syntaxError("expected a comma or ]")
		}
	}
}

// skipDigits skips consecutive digits and reports whether there was at least one.
func (r *jsonReader) skipDigits() bool {
	start := r.pos
	for c := r.peek(); '0' <= c && c <= '9'; c = r.peek() {
		r.pos++
	}
	return r.pos > start
}

func (r *jsonReader) readNumber() (any, error) {
	start := r.pos
	if r.peek() == '-' {
		r.pos++
	}
	if r.peek() == '0' {
		r.pos++
	} else if !r.skipDigits() {
		return nil, r.syntaxError("expected a digit")
	}
	if r.peek() == '.' {
		r.pos++
		if !r.skipDigits() {
			return nil, r.syntaxError("expected a digit")
		}
	}
	if c := r.peek(); c == 'e' || c == 'E' {
		r.pos++
		if c := r.peek(); c == '+' || c == '-' {
			r.pos++
		}
		if !r.skipDigits() {
			return nil, r.syntaxError("expected a digit")
		}
	}
	return json.Number(r.s[start:r.pos]), nil
}

func (r *jsonReader) readString() (string, error) {
	r.pos++ // skip the opening quote
	start := r.pos
	for r.pos < len(r.s) {
		switch c := r.s[r.pos]; {
		case c == '"':
			r.pos++
			return r.s[start : r.pos-1], nil
		case c == '\\':
			return r.readEscapedString(start)
		case c < 0x20:
			return "", r.syntaxError("unescaped control character in a string")
		}
		r.pos++
	}
	return "", r.syntaxError("unterminated string")
}

// readEscapedString reads the rest of a string that contains an escape sequence. The string's first character is at
// offset start.
func (r *jsonReader) readEscapedString(start int) (string, error) {
	b := []byte(r.s[start:r.pos])
	for r.pos < len(r.s) {
		switch c := r.s[r.pos]; {
		case c == '"':
			r.pos++
			return string(b), nil
		case c == '\\':
			r.pos++
			char, err := r.readEscapeSequence()
			if err != nil {
				return "", err
			}
			b = utf8.AppendRune(b, char)
		case c < 0x20:
			return "", r.syntaxError("unescaped control character in a string")
		default:
			b = append(b, c)
			r.pos++
		}
	}
	return "", r.syntaxError("unterminated string")
}

func (r *jsonReader) readEscapeSequence() (rune, error) {
	c := r.peek()
	if at := strings.IndexByte(`"\/bfnrt`, c); at >= 0 && c != 0 {
		r.pos++
		return rune("\"\\/\b\f\n\r\t"[at]), nil
	}
	if c != 'u' {
		return 0, r.syntaxError("invalid escape sequence in a string")
	}
	r.pos++
	first, ok := r.readHex()
	if !ok {
		return 0, r.syntaxError(`expected four hexadecimal digits after \u`)
	}
	if first == 0 {
		return 0, r.syntaxError("the character U+0000 is not allowed")
	}
	if !utf16.IsSurrogate(first) {
		return first, nil
	}
	if !strings.HasPrefix(r.s[r.pos:], `\u`) {
		return 0, r.syntaxError("unpaired surrogate in a string")
	}
	r.pos += 2
	second, ok := r.readHex()
	char := utf16.DecodeRune(first, second)
	if !ok || char == utf8.RuneError {
		return 0, r.syntaxError("unpaired surrogate in a string")
	}
	return char, nil
}

func (r *jsonReader) readHex() (rune, bool) {
	if len(r.s)-r.pos < 4 {
		return 0, false
	}
	var n rune
	for _, c := range []byte(r.s[r.pos : r.pos+4]) {
		switch {
		case '0' <= c && c <= '9':
			n = n<<4 | rune(c-'0')
		case 'a' <= c && c <= 'f':
			n = n<<4 | rune(c-'a'+10)
		case 'A' <= c && c <= 'F':
			n = n<<4 | rune(c-'A'+10)
		default:
			return 0, false
		}
	}
	r.pos += 4
	return n, true
}
