package directory

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// plainLetters transliterates letters that do not decompose into a base letter and a diacritic.
var plainLetters = strings.NewReplacer("ø", "o", "æ", "ae", "œ", "oe", "ł", "l", "đ", "d", "ð", "d", "þ", "th", "ı", "i")

// umlauts replaces umlauts and similar letters with their conventional two-letter spellings.
var umlauts = strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue", "å", "aa", "ø", "oe")

// StripDiacritics removes the diacritics from a case-folded string, turning "müller" into "muller". The result is used
// to sort names.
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

// ExpandSpellings returns the searchable form of a case-folded string. The result is a tab-separated list of the string and
// its alternative spellings. For "müller", the alternatives are "muller" and "mueller".
func ExpandSpellings(folded string) string {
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

// NameKey returns the key under which a name that somebody has typed is looked up. The name must be case-folded.
func NameKey(folded string) string { return keepAlphanumeric(StripDiacritics(folded)) }

// NameKeys returns the distinct keys that find a name: each of its spellings, without spaces and punctuation.
func NameKeys(name string) (keys []string) {
	for spelling := range strings.SplitSeq(ExpandSpellings(Fold(name)), "\t") {
		if key := keepAlphanumeric(spelling); key != "" && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return keys
}

func keepAlphanumeric(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, text)
}

// ContainsSpelling reports whether any spelling of the text contains the given substring. Both arguments must be
// case-folded.
func ContainsSpelling(text, part string) bool {
	return strings.Contains(text, part) || !IsASCII(text) && strings.Contains(ExpandSpellings(text), part)
}

// ContainsIgnoringCase is ContainsSpelling for a text that is not case-folded. A search calls it for every row, so it allocates no
// memory for most texts.
func ContainsIgnoringCase(text, part string) bool {
	var folded [128]byte
	if len(text) > len(folded) || !IsASCII(text) {
		return ContainsSpelling(Fold(text), part)
	}
	if len(text) < len(part) {
		return false
	}
	for i := range len(text) {
		if folded[i] = text[i]; 'A' <= text[i] && text[i] <= 'Z' {
			folded[i] += 'a' - 'A'
		}
	}
	return bytes.Contains(folded[:len(text)], []byte(part))
}

// These limits bound the cost of a search, which compares each word with each row of a list or log.
const (
	maxSearchWords      = 8
	maxSplitSearchBytes = 256
)

// SearchWords iterates over the words of a search query. A comma after a word is dropped, because directories often
// write names as "Berg, Nina". Text beyond the limits is not split, so it must occur as it was typed.
func SearchWords(query string) iter.Seq[string] {
	return func(yield func(string) bool) {
		if len(query) > maxSplitSearchBytes {
			yield(query)
			return
		}
		for n, rest := 1, strings.TrimSpace(query); rest != ""; n++ {
			word := rest
			if end := strings.IndexFunc(rest, unicode.IsSpace); end >= 0 && n < maxSearchWords {
				word = rest[:end]
			}
			rest = strings.TrimSpace(rest[len(word):])
			if !yield(cmp.Or(strings.TrimRight(word, ","), word)) {
				return
			}
		}
	}
}

// ContainsWords reports whether each word of the query occurs in one of the texts, in any order and any spelling. All
// arguments must be case-folded.
func ContainsWords(query string, texts ...string) bool {
	for word := range SearchWords(query) {
		if !slices.ContainsFunc(texts, func(text string) bool { return ContainsSpelling(text, word) }) {
			return false
		}
	}
	return true
}
