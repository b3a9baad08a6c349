package schema

import (
	"slices"
	"strings"
)

// DecodeAttributes decodes the named top-level attributes of a stored resource into o. It produces the same values as
// Decode, but skips all other attributes and stops as soon as it has found the requested ones.
//
// The stored resource must have been produced by Encode, and the names must not include "schemas".
func DecodeAttributes(stored string, names []string, o Object) error {
	for pos, left := 0, len(names); left > 0 && pos < len(stored) && stored[pos] != '}'; {
		end := skipString(stored, pos+1) // the key follows an opening brace or a comma
		name := stored[pos+2 : end-1]
		pos = end + 1 // skip the colon
		if !slices.Contains(names, name) {
			pos = skipValue(stored, pos)
			continue
		}
		r := jsonReader{s: stored, pos: pos}
		v, err := r.readValue(1)
		if err != nil {
			return err
		}
		o[name], pos = v, r.pos
		left--
	}
	return nil
}

// skipValue returns the offset of the comma or closing brace that follows the JSON value at pos.
func skipValue(s string, pos int) int {
	for depth := 0; pos < len(s); {
		switch s[pos] {
		case '"':
			pos = skipString(s, pos)
			continue
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		case ',':
			if depth == 0 {
				return pos
			}
		}
		if depth < 0 {
			return pos
		}
		pos++
	}
	return pos
}

// skipString returns the offset just past the JSON string whose opening quote is at pos.
func skipString(s string, pos int) int {
	for start := pos + 1; ; {
		length := strings.IndexByte(s[pos+1:], '"')
		if length < 0 {
			return len(s)
		}
		pos += 1 + length
		if s[pos-1] != '\\' {
			return pos + 1
		}
		text := s[start:pos]
		if escapes := len(text) - len(strings.TrimRight(text, `\`)); escapes%2 == 0 {
			return pos + 1
		}
	}
}

// DecodeStringAttribute returns one top-level string attribute of a stored resource, without decoding the others.
func DecodeStringAttribute(stored, name string) (text string, ok bool) {
	o := Object{}
	_ = DecodeAttributes(stored, []string{name}, o)
	text, ok = o[name].(string)
	return text, ok
}
