package textfile

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a")
	if _, err := Read(file); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no file: %v", err)
	}
	write := func(content []byte, mode fs.FileMode) {
		t.Helper()
		if err := errors.Join(os.RemoveAll(file), os.WriteFile(file, content, 0o600), os.Chmod(file, mode)); err != nil {
			t.Fatal(err)
		}
	}
	write([]byte("\uFEFFa"), 0o644)
	if got, err := Read(file); err != nil || string(got) != "a" {
		t.Errorf("read %q, %v", got, err)
	}
	if _, err := ReadPrivate(file); err == nil || !strings.Contains(err.Error(), "accessible to all users") {
		t.Errorf("world-readable secret: %v", err)
	}
	write(bytes.Repeat([]byte("a"), MaxSize+1), 0o600)
	if _, err := ReadPrivate(file); err == nil || !strings.Contains(err.Error(), file+" is larger") {
		t.Errorf("a large file: %v", err)
	}
	write([]byte("a\x00"), 0o600)
	if _, err := ReadPrivate(file); err == nil || !strings.Contains(err.Error(), file+" has bytes in line 1") {
		t.Errorf("binary file: %v", err)
	}
}
