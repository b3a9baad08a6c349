package directory_test

import (
	"testing"
	"unicode"

	"domicile/fsm/directory"
)

func TestTrimSpace_removesExactlyUnicodeWhiteSpace(t *testing.T) {
	for r := range rune(0x10000) {
		if isTrimmed := directory.TrimSpace(string(r)+"a"+string(r)) == "a"; isTrimmed != unicode.Is(unicode.White_Space, r) {
			t.Errorf("%U is trimmed: %t", r, isTrimmed)
		}
	}
}
