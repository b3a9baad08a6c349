package region

import (
	"context"
	"fmt"
	"os"
	"testing"
)

// BuildAndRunTests builds the binary once, stores its path in *binary, runs the package's tests, and returns the exit status.
func BuildAndRunTests(m *testing.M, binary *string) int {
	dir, err := os.MkdirTemp("", "domicile-test-")
	if err == nil {
		defer os.RemoveAll(dir)
		*binary, err = Build(context.Background(), dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// New starts a region that is closed when the test ends.
func New(t testing.TB, o Options) *Region {
	t.Helper()
	o.Dir = t.TempDir()
	r, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	return r
}
