package directory

import "unicode/utf8"

// ValidateText rejects control characters and the Unicode replacement character, because they cannot be displayed
// correctly in lists, logs and pages.
func ValidateText(field, text string) error {
	for _, r := range text {
		if r == utf8.RuneError { // invalid UTF-8, an unpaired surrogate, or a U+FFFD left by other software
			return Errorf(KindInvalid, field,
				"%s contains a corrupted character (U+FFFD); enter the value again", field)
		}
		if r < ' ' || r >= 0x7f && r < 0xa0 || r == '\u2028' || r == '\u2029' {
			return Errorf(KindInvalid, field, "%s must not contain control characters", field)
		}
	}
	return nil
}
