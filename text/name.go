package text

import (
	"errors"
	"strings"
	"unicode"

	"domicile/fsm/directory"
	"domicile/internal/message"
)

// ParseName reads a name. It trims spaces and quotes, and replaces look-alike spaces, such as the no-break spaces of web pages and word
// processors, with plain ones.
func ParseName(text string) (string, error) {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Zs, r):
			return ' '
		case r == '\u200b' || r == '\u2060' || r == '\ufeff' || r == '\u00ad': // without width, and no part of any script
			return -1
		}
		return r
	}, trimInput(text)), nil
}

// ParseWord reads a text that has no spaces.
func ParseWord(text string) (string, error) {
	word := strings.TrimRight(trimInput(text), ",;")
	if strings.ContainsFunc(word, IsBlank) {
		return "", message.Errorf("%q must be one word, without spaces", truncate(word))
	}
	return word, nil
}

// ParseSlug reads a short name of ours, which has no capital letters.
func ParseSlug(text string) (string, error) {
	word, err := ParseWord(text)
	return lowerASCII(word), err
}

// lowerASCII leaves non-ASCII letters alone: look-alikes are refused, not corrected.
func lowerASCII(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' {
			return r + ('a' - 'A')
		}
		return r
	}, text)
}

// ParseProse reads free text: it normalizes line endings and trims surrounding space.
func ParseProse(text string) (string, error) {
	return strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")), nil
}

// credentialChars are the characters of the ids and secrets that providers make.
const credentialChars = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~+/="

// ParseCredential reads a client id or secret that was copied from the provider. It removes surrounding quotes if the rest is only letters, digits
// and -._~+/=, as providers generate them: the quotes can then only come from copying. Otherwise they may be part of the value, and stay.
func ParseCredential(text string) (string, error) {
	value := strings.TrimFunc(text, IsBlank)
	if inner := unquote(value); inner != "" && strings.Trim(inner, credentialChars) == "" {
		return inner, nil
	}
	return value, nil
}

// ParsePhone reads a telephone number. The error never repeats it.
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

// ParsePatterns reads names of groups, in which * stands for any text, with commas, semicolons or lines between them.
func ParsePatterns(text string) ([]string, error) {
	var all []string
	for _, part := range strings.FieldsFunc(trimInput(text), func(r rune) bool { return strings.ContainsRune(",;，；、\n\r", r) }) {
		name, _ := ParseName(part)
		if strings.HasPrefix(name, "^") || strings.HasSuffix(name, "$") || strings.Contains(name, ".*") || strings.HasPrefix(name, "%") || strings.HasSuffix(name, "%") {
			return nil, message.Errorf("%q is no filter: write the name of a group, with * for any text, such as %q", truncate(name), truncate(suggestPattern(name)))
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

// suggestPattern guesses the intended filter from an expression in another pattern syntax.
func suggestPattern(expression string) string {
	return strings.NewReplacer(".*", "*", "%", "*", "^", "", "$", "", `\`, "").Replace(expression)
}
