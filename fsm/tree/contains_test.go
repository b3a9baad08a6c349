package tree

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestContains_isThatOfStrings(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	some := func(most int) string {
		text := make([]byte, r.IntN(most))
		for i := range text {
			text[i] = "a`\xe1"[r.IntN(3)] // which differ in the lowest and the highest bit
		}
		return string(text)
	}
	for range 50_000 {
		if text, part := some(50), some(7); contains(text, part) != strings.Contains(text, part) {
			t.Fatalf("%q in %q", part, text)
		}
	}
}
