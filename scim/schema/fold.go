package schema

import (
	"strings"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Fold normalizes s for comparing attributes that are not caseExact. It applies NFKC normalization followed by full
// case folding. The ledger indexes names and email addresses in the same way (directory.Fold), so a filter gives the
// same result whether or not it uses an index. Fold does not allocate for ASCII strings without uppercase letters.
func Fold(s string) string {
	if plain, lower := classifyASCII(s); plain {
		if lower {
			return s
		}
		return toLowerASCII(s)
	}
	// cases.Fold swaps uppercase and lowercase Cherokee letters; ToLower maps both to the same form.
	return strings.ToLower(cases.Fold().String(norm.NFKC.String(s)))
}

// ContainsFolded reports whether Fold(text) contains the given substring, which must already be folded. It does not
// allocate if the text is ASCII.
func ContainsFolded(text, folded string) bool {
	if plain, lower := classifyASCII(text); !plain || lower || folded == "" {
		return strings.Contains(Fold(text), folded)
	}
	for start := 0; start+len(folded) <= len(text); start++ {
		same := 0
		for same < len(folded) && toLowerByte(text[start+same]) == folded[same] {
			same++
		}
		if same == len(folded) {
			return true
		}
	}
	return false
}

// EqualsFolded reports whether Fold(text) equals a string that is already folded. It does not allocate if the text is ASCII.
func EqualsFolded(text, folded string) bool {
	if plain, _ := classifyASCII(text); !plain {
		return Fold(text) == folded
	}
	return len(text) == len(folded) && strings.EqualFold(text, folded)
}

func toLowerByte(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + ('a' - 'A')
	}
	return c
}

// foldForDeduplication is a stricter variant of Fold for detecting duplicates in a list. It distinguishes characters that
// merely look alike, such as x² and x2. An extra match is harmless in a search, but treating two different values as
// duplicates would lose one of them.
func foldForDeduplication(s string) string {
	if plain, _ := classifyASCII(s); plain {
		return Fold(s)
	}
	return norm.NFC.String(cases.Fold().String(norm.NFC.String(s)))
}

func classifyASCII(s string) (isASCII, lower bool) {
	lower = true
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c >= 0x80:
			return false, false
		case 'A' <= c && c <= 'Z':
			lower = false
		}
	}
	return true, lower
}

func toLowerASCII(s string) string {
	b := []byte(s)
	for i, c := range b {
		b[i] = toLowerByte(c)
	}
	return string(b)
}
