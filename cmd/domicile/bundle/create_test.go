package bundle

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHideFromGit_leavesDirectoryInUseVisible(t *testing.T) {
	empty, used := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(used, "main.go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string]bool{empty: true, used: false} {
		if err := HideFromGit(dir); err != nil {
			t.Fatal(err)
		}
		if content, _ := os.ReadFile(filepath.Join(dir, ".gitignore")); strings.HasSuffix(string(content), "\n*\n") != want {
			t.Errorf("the .gitignore is %q; want everything ignored: %t", content, want)
		}
	}
}
