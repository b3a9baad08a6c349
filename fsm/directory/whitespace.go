package directory

import (
	"encoding/json"
	"slices"
	"strings"
)

// isSpace reports whether r has the Unicode property White_Space. The list is written out, because
// the ledger must not depend on the toolchain's tables.
func isSpace(r rune) bool {
	switch r {
	case '\t', '\n', '\v', '\f', '\r', ' ', 0x85, 0xa0, 0x1680, 0x2028, 0x2029, 0x202f, 0x205f, 0x3000:
		return true
	}
	return 0x2000 <= r && r <= 0x200a
}

// TrimSpace is like strings.TrimSpace, but the ledger may call it.
func TrimSpace(text string) string { return strings.TrimFunc(text, isSpace) }

// IsPadded reports whether text begins or ends with white space.
func IsPadded(text string) bool { return len(TrimSpace(text)) != len(text) }

// MayBePadded reports whether trimming could change a user's key, display name or addresses. It is
// cheap, because it does not read the user's document.
func MayBePadded(userNameKey, displayName string, emails []string) bool {
	return IsPadded(userNameKey) || IsPadded(displayName) || hasSpacePair(displayName) || slices.ContainsFunc(emails, IsPadded)
}

func hasSpacePair(text string) bool {
	followsSpace := false
	for _, r := range text {
		if followsSpace && isSpace(r) {
			return true
		}
		followsSpace = isSpace(r)
	}
	return false
}

// TrimDisplayName trims the display name of a user with the given document. A name that was joined
// from the given and family names also loses the white space around those.
func TrimDisplayName(name, attributes string) string {
	given := unquoteJSON(jsonValueAt(attributes, []string{"name", "givenName"}))
	family := unquoteJSON(jsonValueAt(attributes, []string{"name", "familyName"}))
	if name == TrimSpace(given+" "+family) {
		name = TrimSpace(given) + " " + TrimSpace(family)
	}
	return TrimSpace(name)
}

// SentNames returns the user name and the addresses as the user's document has them.
func (u *User) SentNames() []string {
	attributes := u.Attributes.Text()
	names := []string{unquoteJSON(jsonValueAt(attributes, []string{"userName"}))}
	for element := range jsonElements(jsonValueAt(attributes, []string{"emails"})) {
		names = append(names, unquoteJSON(jsonValueAt(element, []string{"value"})))
	}
	return names
}

// trimJSON trims the text of a JSON string. It returns "" if no text remains.
func trimJSON(value string) string {
	switch text := unquoteJSON(value); {
	case !IsPadded(text):
		return value
	case TrimSpace(text) == "":
		return ""
	default:
		return quoteJSON(TrimSpace(text))
	}
}

// unquoteJSON returns the text of a JSON string, and "" for any other value.
func unquoteJSON(value string) string {
	if len(value) < 2 || value[0] != '"' {
		return ""
	}
	if !strings.Contains(value, `\`) {
		return value[1 : len(value)-1]
	}
	var text string
	_ = json.Unmarshal([]byte(value), &text) // The ledger stores only valid documents.
	return text
}
