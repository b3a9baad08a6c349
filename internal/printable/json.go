package printable

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// NeedsEscape reports whether r is a control or formatting character that is invisible but affects how text is
// displayed.
func NeedsEscape(r rune) bool {
	const nonJoiner, joiner = '\u200c', '\u200d'
	if r < utf8.RuneSelf {
		return r < ' ' || r == unicode.MaxASCII
	}
	return unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) && r != nonJoiner && r != joiner
}

// MarshalJSON encodes a value as indented JSON that is safe to print. Every line after the first starts with the
// given prefix.
func MarshalJSON(value any, prefix string) ([]byte, error) {
	data, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	return AppendJSON(nil, string(data), prefix), nil
}

// AppendJSON is like MarshalJSON for a value that is already encoded, and appends the result to out. The value must be
// valid JSON. It is read only once, because an export formats hundreds of megabytes.
func AppendJSON(out []byte, value, prefix string) []byte {
	depth, opened := 0, false
	for i := 0; i < len(value); i++ {
		c := value[i]
		if c <= ' ' {
			continue
		}
		closes := c == '}' || c == ']'
		if closes {
			depth--
		}
		if opened != closes { // An empty object or array stays on one line.
			out = appendLineBreak(out, prefix, depth)
		}
		out, opened = append(out, c), c == '{' || c == '['
		switch {
		case opened:
			depth++
		case c == ',':
			out = appendLineBreak(out, prefix, depth)
		case c == ':':
			out = append(out, ' ')
		case c == '"':
			out, i = appendString(out, value, i+1)
		}
	}
	return out
}

func appendLineBreak(out []byte, prefix string, depth int) []byte {
	out = append(append(out, '\n'), prefix...)
	for range depth {
		out = append(out, ' ', ' ')
	}
	return out
}

// appendString appends the rest of the JSON string that continues at value[i], and returns the index of its closing quote.
func appendString(out []byte, value string, i int) ([]byte, int) {
	for {
		start := i
		for value[i] < unicode.MaxASCII && value[i] != '"' && value[i] != '\\' {
			i++
		}
		out = append(out, value[start:i]...)
		size := 0
		switch value[i] {
		case '"':
			return append(out, '"'), i
		case '\\':
			out, size = appendEscape(out, value[i:])
		default:
			var r rune
			r, size = utf8.DecodeRuneInString(value[i:])
			out = appendRune(out, r)
		}
		i += size
	}
}

// appendEscape appends the start of an escape sequence, and returns the number of bytes that it has read. It undoes the
// JSON encoder's HTML escaping.
func appendEscape(out []byte, text string) ([]byte, int) {
	for i, escape := range [...]string{`\u003c`, `\u003e`, `\u0026`} {
		if strings.HasPrefix(text, escape) {
			return append(out, "<>&"[i]), len(escape)
		}
	}
	return append(out, text[:2]...), 2
}

// SanitizeJSON escapes the invisible characters in a JSON document. The document still decodes to the same value.
func SanitizeJSON(data []byte) []byte {
	var out []byte
	for _, r := range string(data) {
		out = appendRune(out, r)
	}
	return out
}

func appendRune(out []byte, r rune) []byte {
	switch {
	case r < ' ' || !NeedsEscape(r): // the encoder has already escaped ASCII control characters in strings
		return utf8.AppendRune(out, r)
	case r > 0xffff:
		high, low := utf16.EncodeRune(r)
		return fmt.Appendf(out, `\u%04x\u%04x`, high, low)
	}
	return fmt.Appendf(out, `\u%04x`, r)
}
