package directory

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestContainsIgnoringCase_agreesWithFolding(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"a", "A", "z", "Z", "@", "[", "`", "{", "ss", "ß", "Ü", "ue", strings.Repeat("x", 63)}
	pick := func(most int) (text string) {
		for range r.IntN(most + 1) {
			text += pieces[r.IntN(len(pieces))]
		}
		return text
	}
	for range 20_000 {
		text, part := pick(6), Fold(pick(2))
		if got := ContainsIgnoringCase(text, part); got != ContainsSpelling(Fold(text), part) {
			t.Fatalf("%q contains %q: %t", text, part, got)
		}
	}
}
