package directory

import (
	"iter"
	"strings"
)

// MaxConvert is the maximum number of users in one ConvertUsers command.
const MaxConvert = 3000

// UserRename describes a planned change that replaces a user name with the user's email address.
type UserRename struct {
	User *User
	To   string // case-folded email address, which becomes UserName and UserNameKey
}

// RenameCollision describes a user who cannot be renamed because the new name (Address) is taken. Another user (With)
// already has that name or is about to be renamed to it.
type RenameCollision struct {
	Address string
	User    *User
	With    *User
}

// EmailAsUserName returns the user's primary email address and reports whether it can replace the user name. It returns
// false for the root user, for a user without an email address, and if the two are already equal.
func (u *User) EmailAsUserName() (string, bool) {
	to := u.Email()
	return to, to != "" && to != u.UserNameKey && u.Source != SourceRoot
}

// ReplaceUserName replaces the top-level userName in a canonical SCIM document. If the document has no userName or is
// not a JSON object, it returns the document unchanged and false.
func ReplaceUserName(attributes, name string) (string, bool) {
	from, to, ok := findTopLevelStringValue(attributes, "userName")
	if !ok {
		return attributes, false
	}
	return attributes[:from] + quoteJSON(name) + attributes[to:], true
}

// WithDisplayName returns a user's canonical SCIM document with displayName set to name.
func WithDisplayName(attributes, name string) string {
	if from, to, ok := findTopLevelStringValue(attributes, "displayName"); ok {
		return attributes[:from] + quoteJSON(name) + attributes[to:]
	}
	if _, to, ok := findTopLevelStringValue(attributes, "userName"); ok {
		return attributes[:to] + `,"displayName":` + quoteJSON(name) + attributes[to:]
	}
	return attributes
}

// WithActive returns a user's canonical SCIM document with its active attribute set to the given value.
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

// WithEmail returns a user's canonical SCIM document with all email addresses replaced by the given one.
func WithEmail(attributes, address string) string {
	emails := `"emails":[{"value":` + quoteJSON(address) + `,"type":"work","primary":true}]`
	for text, end := range topLevelStrings(attributes) {
		if text == `"emails"` && strings.HasPrefix(attributes[end:], ":[") {
			return attributes[:end-len(text)] + emails + attributes[findArrayEnd(attributes, end+1):]
		}
	}
	if _, to, ok := findTopLevelStringValue(attributes, "userName"); ok {
		return attributes[:to] + "," + emails + attributes[to:]
	}
	return attributes
}

// findArrayEnd returns the position just past the JSON array that starts at index i.
func findArrayEnd(s string, i int) int {
	for depth := 0; i < len(s); i++ {
		switch s[i] {
		case '"':
			i = findStringEnd(s, i) - 1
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

// findTopLevelStringValue finds a top-level member of a JSON object, and returns the start and end positions of its string
// value.
func findTopLevelStringValue(s, member string) (from, to int, ok bool) {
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

// topLevelStrings iterates over the top-level strings in a JSON object, including both names and values. It yields each
// string with its end position.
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
				end := findStringEnd(s, i)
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

// findStringEnd returns the position just past the JSON string at the given start index.
func findStringEnd(s string, start int) int {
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

// findStringValue returns the start and end positions of a member's string value. The member's name must end at
// position i.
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
	return from, findStringEnd(s, from), true
}

// quoteJSON encodes s as a JSON string in canonical form, which escapes only the characters that JSON requires.
func quoteJSON(s string) string {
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
