package tree

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestContains_agreesWithStandardLibrary(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	randomString := func(maxLen int) string {
		text := make([]byte, r.IntN(maxLen))
		for i := range text {
			text[i] = "a`\xe1"[r.IntN(3)] // these bytes differ only in the lowest and highest bits
		}
		return string(text)
	}
	for range 50_000 {
		if text, substr := randomString(50), randomString(7); contains(text, substr) != strings.Contains(text, substr) {
			t.Fatalf("contains and strings.Contains disagree on %q in %q", substr, text)
		}
	}
}
