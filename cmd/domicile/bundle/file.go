package bundle

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"domicile/internal/newfile"
	"domicile/internal/textfile"
)

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// readFile does not decode the file, which may be a logo.
func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, textfile.MaxSize+1))
	if len(content) > textfile.MaxSize {
		return nil, fmt.Errorf("%s is larger than %d bytes", path, textfile.MaxSize)
	}
	return content, err
}

// writeFile atomically writes a file that only its owner can read, unless it already has this content.
func writeFile(path string, content []byte) error {
	if len(content) > textfile.MaxSize {
		return fmt.Errorf("%s would be larger than %d bytes", path, textfile.MaxSize)
	}
	// A command that was killed may have left a copy of a secret. The directory's lock shows that none is running.
	leftovers, _ := fs.Glob(os.DirFS(filepath.Dir(path)), filepath.Base(path)+".*.partial")
	for _, name := range leftovers {
		_ = os.Remove(filepath.Join(filepath.Dir(path), name))
	}
	if old, err := readFile(path); err == nil && bytes.Equal(old, content) {
		return nil
	}
	if err := newfile.Write(path, content); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// isNewer reports whether both files exist, and the first was modified after the second.
func isNewer(first, second string) bool {
	a, errA := os.Stat(first)
	b, errB := os.Stat(second)
	return errA == nil && errB == nil && a.ModTime().After(b.ModTime())
}
