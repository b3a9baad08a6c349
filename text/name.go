package text

import (
	"errors"
	"strings"
	"unicode"

	"domicile/fsm/directory"
	"domicile/internal/message"
)

// Name reads a name. It trims spaces and quotes, and replaces look-alike spaces, such as the no-break spaces of web pages and word
// processors, with plain ones.
func Name(text string) (string, error) {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Zs, r):
			return ' '
		case r == '\u200b' || r == '\u2060' || r == '\ufeff' || r == '\u00ad': // without width, and no part of any script
			return -1
		}
		return r
	}, bare(text)), nil
}

// Word reads a text that has no spaces.
func Word(text string) (string, error) {
	word := strings.TrimRight(bare(text), ",;")
	if strings.ContainsFunc(word, IsBlank) {
		return "", message.Errorf("%q must be one word, without spaces", short(word))
	}
	return word, nil
}

// Slug reads a short name of ours, which has no capital letters.
func Slug(text string) (string, error) {
	word, err := Word(text)
	return lower(word), err
}

// lower leaves non-ASCII letters alone: look-alikes are refused, not corrected.
func lower(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' {
			return r + ('a' - 'A')
		}
		return r
	}, text)
}

// Prose reads free text: it normalizes line endings and trims surrounding space.
func Prose(text string) (string, error) {
	return strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")), nil
}

// madeOf are the characters of the ids and secrets that providers make.
const madeOf = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~+/="

// Credential reads a client id or secret that was copied from the provider. It removes surrounding quotes if the rest is only letters, digits
// and -._~+/=, as providers generate them: the quotes can then only come from copying. Otherwise they may be part of the value, and stay.
func Credential(text string) (string, error) {
	issued := strings.TrimFunc(text, IsBlank)
	if inner := unquoted(issued); inner != "" && strings.Trim(inner, madeOf) == "" {
		return inner, nil
	}
	return issued, nil
}

// Phone reads a telephone number. The error never repeats it.
func Phone(text string) (string, error) {
	typed := bare(text)
	if typed == "" {
		return "", nil
	}
	number, err := directory.ParsePhone(typed)
	if wrong, ok := errors.AsType[*directory.Error](err); ok {
		return "", errors.New(wrong.Detail)
	}
	return number, err
}

// Patterns reads names of groups, in which * stands for any text, with commas, semicolons or lines between them.
func Patterns(text string) ([]string, error) {
	var all []string
	for _, part := range strings.FieldsFunc(bare(text), func(r rune) bool { return strings.ContainsRune(",;，；、\n\r", r) }) {
		name, _ := Name(part)
		if strings.HasPrefix(name, "^") || strings.HasSuffix(name, "$") || strings.Contains(name, ".*") || strings.HasPrefix(name, "%") || strings.HasSuffix(name, "%") {
			return nil, message.Errorf("%q is no filter: write the name of a group, with * for any text, such as %q", short(name), short(plain(name)))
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

// plain guesses the intended filter from an expression in another pattern syntax.
func plain(expression string) string {
	return strings.NewReplacer(".*", "*", "%", "*", "^", "", "$", "", `\`, "").Replace(expression)
}
