package directory

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// plainLetters are what people type in place of letters that have no mark to leave out.
var plainLetters = strings.NewReplacer("ø", "o", "æ", "ae", "œ", "oe", "ł", "l", "đ", "d", "ð", "d", "þ", "th", "ı", "i")

// umlauts are written so where they are missing.
var umlauts = strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue", "å", "aa", "ø", "oe")

// StripDiacritics returns a folded text without marks: "muller" for "müller". Names are sorted by it.
func StripDiacritics(folded string) string {
	if IsASCII(folded) {
		return folded
	}
	bare := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, norm.NFD.String(folded))
	return plainLetters.Replace(norm.NFC.String(bare))
}

// Spellings returns a folded text with the other ways to type it, each behind a tab, for searches: "müller", "muller" and "mueller".
func Spellings(folded string) string {
	if IsASCII(folded) {
		return folded
	}
	all := folded
	for _, other := range []string{StripDiacritics(folded), StripDiacritics(umlauts.Replace(folded))} {
		if !strings.Contains(all, other) {
			all += "\t" + other
		}
	}
	return all
}

// ContainsSpelling reports whether a folded text has a folded part, in any of its spellings.
func ContainsSpelling(text, part string) bool {
	return strings.Contains(text, part) || !IsASCII(text) && strings.Contains(Spellings(text), part)
}
