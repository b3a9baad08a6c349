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

// AnyString reports whether a string value of an attribute passes a test. It reads a stored resource in place, and visits the same
// values as a filter does: each element of a list, but not the elements of a list within an element.
func AnyString(stored string, ref Ref, test func(string) bool) bool {
	pos := 0
	if ref.URN != "" {
		pos = findValue(stored, pos, ref.URN)
	}
	if pos = findValue(stored, pos, ref.Attr.Name); !strings.HasPrefix(stored[pos:], "[") {
		return testString(stored, pos, ref.Sub, test)
	}
	for ; pos < len(stored) && stored[pos] != ']'; pos = skipValue(stored, pos+1) { // An element follows a bracket or a comma.
		if testString(stored, pos+1, ref.Sub, test) {
			return true
		}
	}
	return false
}

// testString reports whether the value at pos, or its sub-attribute if sub is not nil, is a string that passes the test.
func testString(s string, pos int, sub *Attribute, test func(string) bool) bool {
	if sub != nil {
		pos = findValue(s, pos, sub.Name)
	}
	r := jsonReader{s: s, pos: pos}
	if r.peek() != '"' {
		return false
	}
	text, err := r.readString()
	return err == nil && test(text)
}

// findValue returns the offset of a key's value in the object at pos. It returns len(s) if there is no such object or key.
func findValue(s string, pos int, key string) int {
	if !strings.HasPrefix(s[pos:], `{"`) {
		return len(s)
	}
	for pos < len(s) && s[pos] != '}' {
		end := skipString(s, pos+1) // The key follows an opening brace or a comma.
		if s[pos+2:end-1] == key {
			return end + 1
		}
		pos = skipValue(s, end+1)
	}
	return len(s)
}
