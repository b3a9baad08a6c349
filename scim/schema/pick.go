package schema

import (
	"slices"
	"strings"
)

// Pick puts members of a stored resource into o, as Decode would: those of the
// names, which must not be schemas. It trusts the form that Encode gave, decodes
// nothing else, and reads no further than the last of them.
func Pick(stored string, names []string, o Object) error {
	for at, left := 0, len(names); left > 0 && at < len(stored) && stored[at] != '}'; {
		end := skipString(stored, at+1) // behind { or ,
		name := stored[at+2 : end-1]
		at = end + 1 // behind the colon
		if !slices.Contains(names, name) {
			at = skipValue(stored, at)
			continue
		}
		r := jsonReader{s: stored, pos: at}
		v, err := r.value(1)
		if err != nil {
			return err
		}
		o[name], at = v, r.pos
		left--
	}
	return nil
}

// skipValue returns where the comma or brace behind a member's value is.
func skipValue(s string, at int) int {
	for depth := 0; at < len(s); {
		switch s[at] {
		case '"':
			at = skipString(s, at)
			continue
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		case ',':
			if depth == 0 {
				return at
			}
		}
		if depth < 0 {
			return at
		}
		at++
	}
	return at
}

// skipString returns where a string ends that begins with the quote at a place.
func skipString(s string, at int) int {
	for start := at + 1; ; {
		length := strings.IndexByte(s[at+1:], '"')
		if length < 0 {
			return len(s)
		}
		at += 1 + length
		if s[at-1] != '\\' {
			return at + 1
		}
		text := s[start:at]
		if escapes := len(text) - len(strings.TrimRight(text, `\`)); escapes%2 == 0 {
			return at + 1
		}
	}
}

// Text returns what Pick gives for one text of the core schema.
func Text(stored, name string) (text string, ok bool) {
	o := Object{}
	_ = Pick(stored, []string{name}, o)
	text, ok = o[name].(string)
	return text, ok
}
