package directory

import "unicode/utf8"

// ValidateText refuses control and lost characters, which no list, log or page shows as they are.
func ValidateText(field, text string) error {
	for _, r := range text {
		if r == utf8.RuneError { // broken UTF-8, half of a surrogate pair, or what somebody else made of them
			return Errorf(KindInvalid, field,
				"%s contains a character that was lost in copying (U+FFFD)", field)
		}
		if r < ' ' || r >= 0x7f && r < 0xa0 || r == '\u2028' || r == '\u2029' {
			return Errorf(KindInvalid, field, "%s must not hold control characters", field)
		}
	}
	return nil
}
