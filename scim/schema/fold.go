package schema

import (
	"strings"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Fold maps a text to the form in which attributes that are not caseExact are
// compared: full case folding over normalization form KC. It is the rule by
// which the ledger finds names and addresses (directory.Fold), so that a filter
// means the same whether an index answers it or not. It costs nothing for ASCII
// text without capitals.
func Fold(s string) string {
	if plain, lower := classifyASCII(s); plain {
		if lower {
			return s
		}
		return lowerASCII(s)
	}
	// cases.Fold swaps the two cases of Cherokee; the lower-casing makes them one.
	return strings.ToLower(cases.Fold().String(norm.NFKC.String(s)))
}

// Contains reports whether a text has a folded part once it is folded itself,
// which ASCII text need not be.
func Contains(text, folded string) bool {
	if plain, lower := classifyASCII(text); !plain || lower || folded == "" {
		return strings.Contains(Fold(text), folded)
	}
	for start := 0; start+len(folded) <= len(text); start++ {
		same := 0
		for same < len(folded) && lowerByte(text[start+same]) == folded[same] {
			same++
		}
		if same == len(folded) {
			return true
		}
	}
	return false
}

func lowerByte(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + ('a' - 'A')
	}
	return c
}

// foldForDuplicates is Fold for telling whether a list holds a value already. It keeps
// apart what only looks alike, such as x² and x2: to find too much is harmless,
// but of two values that were taken for one, one is lost.
func foldForDuplicates(s string) string {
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

func lowerASCII(s string) string {
	b := []byte(s)
	for i, c := range b {
		b[i] = lowerByte(c)
	}
	return string(b)
}
