package storage

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCommitted_isReadOnlyByItsOwnIncarnation(t *testing.T) {
	dir, want := t.TempDir(), Position{Index: 7, Term: 3}
	for _, p := range []Position{{Index: 1, Term: 1}, want} {
		if err := WriteCommitted(dir, "first", p); err != nil {
			t.Fatal(err)
		}
	}
	if own, other := ReadCommitted(dir, "first"), ReadCommitted(dir, "restored"); own != want || other != (Position{}) {
		t.Errorf("the incarnation read %v, and the next one %v", own, other)
	}
}

// A damaged file must never make a node believe in a commit that did not happen.
func FuzzReadCommitted(f *testing.F) {
	stored := Position{Index: 7, Term: 3}
	content := stored.encode("first")
	for _, seed := range [][]byte{nil, content, content[:20], append([]byte{1}, content[1:]...)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, committedFile), content, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := ReadCommitted(dir, "first"); got != stored && got != (Position{}) {
			t.Errorf("read %v", got)
		}
	})
}
