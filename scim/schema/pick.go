package schema

import (
	"slices"
	"strings"
)

// Pick puts members of a stored resource into o, as Decode would: those of the
// names, which must not be schemas. It trusts the form that Encode gave, decodes
// nothing else, and reads no further than the last of them.
func Pick(stored string, names []string, o Object) error {
	for pos, left := 0, len(names); left > 0 && pos < len(stored) && stored[pos] != '}'; {
		end := skipString(stored, pos+1) // behind { or ,
		name := stored[pos+2 : end-1]
		pos = end + 1 // behind the colon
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

// skipValue returns where the comma or brace behind a member's value is.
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

// skipString returns where a string ends that begins with the quote at a place.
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

// PickString returns what Pick gives for one text of the core schema.
func PickString(stored, name string) (text string, ok bool) {
	o := Object{}
	_ = Pick(stored, []string{name}, o)
	text, ok = o[name].(string)
	return text, ok
}
