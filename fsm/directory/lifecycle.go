package directory

import (
	"iter"
	"strings"
)

// MaxConvert bounds the users that one command converts.
const MaxConvert = 3000

// Rename is one step of converting user names to e-mail addresses.
type Rename struct {
	User *User
	To   string // the folded address, which becomes userName and its key
}

// RenameCollision is why a user cannot be renamed: With keeps, or is about to get, the address.
type RenameCollision struct {
	Address string
	User    *User
	With    *User
}

// RenameTarget returns the address that the user would be called by, and false where there is nothing to do: the name is the
// primary address already, there is no address, or it is the root user.
func (u *User) RenameTarget() (string, bool) {
	to := u.Email()
	return to, to != "" && to != u.UserNameKey && u.Source != SourceRoot
}

// ReplaceUserName returns a canonical SCIM document with another userName at its top level, and false (and the document as
// it is) where it has none or is not a JSON object.
func ReplaceUserName(attributes, name string) (string, bool) {
	from, to, ok := findTopLevelString(attributes, "userName")
	if !ok {
		return attributes, false
	}
	return attributes[:from] + quote(name) + attributes[to:], true
}

// WithDisplayName returns a canonical SCIM document of a user with another displayName.
func WithDisplayName(attributes, name string) string {
	if from, to, ok := findTopLevelString(attributes, "displayName"); ok {
		return attributes[:from] + quote(name) + attributes[to:]
	}
	if _, to, ok := findTopLevelString(attributes, "userName"); ok {
		return attributes[:to] + `,"displayName":` + quote(name) + attributes[to:]
	}
	return attributes
}

// WithActive returns a canonical SCIM document of a user with another value of active.
func WithActive(attributes string, active bool) string {
	from, to := ":true", ":false"
	if active {
		from, to = to, from
	}
	for text, end := range topLevelStrings(attributes) {
		if text == `"active"` && strings.HasPrefix(attributes[end:], from) {
			return attributes[:end] + to + attributes[end+len(from):]
		}
	}
	return attributes
}

// WithEmail returns a canonical SCIM document of a user with one e-mail address, in place of all that it has.
func WithEmail(attributes, address string) string {
	emails := `"emails":[{"value":` + quote(address) + `,"type":"work","primary":true}]`
	for text, end := range topLevelStrings(attributes) {
		if text == `"emails"` && strings.HasPrefix(attributes[end:], ":[") {
			return attributes[:end-len(text)] + emails + attributes[arrayEnd(attributes, end+1):]
		}
	}
	if _, to, ok := findTopLevelString(attributes, "userName"); ok {
		return attributes[:to] + "," + emails + attributes[to:]
	}
	return attributes
}

// arrayEnd returns the position after the JSON list that begins at i.
func arrayEnd(s string, i int) int {
	for depth := 0; i < len(s); i++ {
		switch s[i] {
		case '"':
			i = stringEnd(s, i) - 1
		case '[', '{':
			depth++
		case ']', '}':
			if depth--; depth == 0 {
				return i + 1
			}
		}
	}
	return len(s)
}

// findTopLevelString finds the text that a member of a JSON object has.
func findTopLevelString(s, member string) (from, to int, ok bool) {
	for text, end := range topLevelStrings(s) {
		if text != `"`+member+`"` {
			continue
		}
		if from, to, ok = findStringValue(s, end); ok {
			return from, to, true
		}
	}
	return 0, 0, false
}

// topLevelStrings iterates over the strings that stand directly in a JSON object, names and values alike, and where each ends.
func topLevelStrings(s string) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		depth := 0
		for i := 0; i < len(s); {
			switch c := s[i]; c {
			case '{', '[':
				depth++
			case '}', ']':
				depth--
			case '"':
				end := stringEnd(s, i)
				if depth == 1 && !yield(s[i:end], end) {
					return
				}
				i = end
				continue
			}
			i++
		}
	}
}

// stringEnd returns the position after the JSON string that begins at start.
func stringEnd(s string, start int) int {
	for i := start + 1; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return len(s)
}

// findStringValue finds the JSON string that follows a key which ends at i.
func findStringValue(s string, i int) (from, to int, ok bool) {
	rest := strings.TrimLeft(s[i:], " \t\r\n")
	if !strings.HasPrefix(rest, ":") {
		return 0, 0, false
	}
	rest = strings.TrimLeft(rest[1:], " \t\r\n")
	from = len(s) - len(rest)
	if !strings.HasPrefix(rest, `"`) {
		return 0, 0, false
	}
	return from, stringEnd(s, from), true
}

// quote returns a JSON string in which only what JSON demands is escaped, as canonical documents have them.
func quote(s string) string {
	const hex = "0123456789abcdef"
	var b strings.Builder
	b.WriteByte('"')
	for i := range len(s) {
		switch c := s[i]; {
		case c == '"' || c == '\\':
			b.WriteByte('\\')
			b.WriteByte(c)
		case c == '\n':
			b.WriteString(`\n`)
		case c == '\r':
			b.WriteString(`\r`)
		case c == '\t':
			b.WriteString(`\t`)
		case c < 0x20:
			b.WriteString(`\u00`)
			b.WriteByte(hex[c>>4])
			b.WriteByte(hex[c&15])
		default:
			b.WriteByte(c)
		}
	}
	b.WriteByte('"')
	return b.String()
}
