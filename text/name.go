package text

import (
	"errors"
	"strings"
	"unicode"

	"domicile/fsm/directory"
	"domicile/internal/message"
)

// ParseName normalizes a name. It trims spaces and quotes, and replaces Unicode spaces, which are common in pasted
// text, with ASCII spaces.
func ParseName(text string) (string, error) {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Zs, r):
			return ' '
		case r == '\u200b' || r == '\u2060' || r == '\ufeff' || r == '\u00ad':
			// Drop zero-width characters that no writing system needs.
			return -1
		}
		return r
	}, trimInput(text)), nil
}

// ParseWord parses a value that must not contain spaces.
func ParseWord(text string) (string, error) {
	word := strings.TrimRight(trimInput(text), ",;")
	if strings.ContainsFunc(word, IsInvisible) {
		return "", message.Errorf("%q must be one word, without spaces", truncate(word))
	}
	return word, nil
}

// ParseSlug parses a slug and converts it to lower case.
func ParseSlug(text string) (string, error) {
	word, err := ParseWord(text)
	return lowerASCII(word), err
}

// lowerASCII converts only ASCII letters to lower case. Look-alike characters are left unchanged, so that they are
// rejected later instead of being converted to ASCII.
func lowerASCII(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' {
			return r + ('a' - 'A')
		}
		return r
	}, text)
}

// ParseFreeText normalizes the line endings of free text, and trims surrounding white space.
func ParseFreeText(text string) (string, error) {
	return strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")), nil
}

// credentialChars contains the characters that identity providers use in client IDs and secrets.
const credentialChars = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~+/="

// ParseCredential parses a client ID or secret that was copied from an identity provider. It removes enclosing quotes
// if the text between them consists only of credentialChars. Otherwise it keeps the quotes, because they may be part of
// the value.
func ParseCredential(text string) (string, error) {
	value := strings.TrimFunc(text, IsInvisible)
	if inner := unquote(value); inner != "" && strings.Trim(inner, credentialChars) == "" {
		return inner, nil
	}
	return value, nil
}

// ParsePhone parses a phone number. Its errors never include the number.
func ParsePhone(text string) (string, error) {
	input := trimInput(text)
	if input == "" {
		return "", nil
	}
	number, err := directory.ParsePhone(input)
	if invalid, ok := errors.AsType[*directory.Error](err); ok {
		return "", errors.New(invalid.Detail)
	}
	return number, err
}

// ParsePatterns parses a list of group name patterns, in which * matches any text. Patterns are separated by commas,
// semicolons or line breaks.
func ParsePatterns(text string) ([]string, error) {
	var all []string
	for _, part := range strings.FieldsFunc(trimInput(text), func(r rune) bool {
		return strings.ContainsRune(",;，；、\n\r", r)
	}) {
		name, _ := ParseName(part)
		if strings.HasPrefix(name, "^") || strings.HasSuffix(name, "$") || strings.Contains(name, ".*") ||
			strings.HasPrefix(name, "%") || strings.HasSuffix(name, "%") {
			return nil, message.Errorf("%q is not a valid filter; use a group name with * as a wildcard, such as %q",
				truncate(name), truncate(suggestPattern(name)))
		}
		if name != "" {
			all = append(all, name)
		}
	}
	if len(all) == 0 {
		all = []string{""}
	}
	return all, nil
}

// suggestPattern converts a regular expression or a SQL LIKE pattern to the wildcard pattern that the user probably
// meant.
func suggestPattern(expression string) string {
	return strings.NewReplacer(".*", "*", "%", "*", "^", "", "$", "", `\`, "").Replace(expression)
}
