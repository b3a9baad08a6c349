package textfile

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"
)

// encodeUTF16 encodes s as UTF-16 with a byte-order mark. Some editors call this format "Unicode". The last two
// arguments are bit shifts that select the byte order: pass 0, 8 for little-endian and 8, 0 for big-endian.
func encodeUTF16(s string, low, high int) []byte {
	var raw []byte
	for _, unit := range utf16.Encode([]rune("\uFEFF" + s)) {
		raw = append(raw, byte(unit>>low), byte(unit>>high))
	}
	return raw
}

func TestDecode(t *testing.T) {
	const want = "name: Zoë 😀\r\n"
	for name, raw := range map[string][]byte{
		"plain": []byte(want), "UTF-8 with a mark": []byte("\uFEFF" + want), "UTF-16 LE": encodeUTF16(want, 0, 8),
		"UTF-16 BE": encodeUTF16(want, 8, 0),
	} {
		if got, err := Decode(raw); err != nil || string(got) != want {
			t.Errorf("%s is read as %q, %v", name, got, err)
		}
	}
	if got, err := Decode([]byte("caf\xE9")); err != nil || string(got) != "caf\xE9" {
		t.Errorf("bytes of a password became %q, %v", got, err)
	}
	if got, err := Decode([]byte("a\rb\r")); err != nil || string(got) != "a\nb\n" {
		t.Errorf("carriage returns became %q, %v", got, err)
	}
	for name, raw := range map[string][]byte{
		"without a mark": encodeUTF16(want, 0, 8)[2:], "UTF-32": []byte("\xFF\xFE\x00\x00a\x00\x00\x00"),
		"cut off":     []byte("\xFF\xFEa"),
		"half a pair": []byte("\xFE\xFF\xD8\x00"), "two first halves": []byte("\xFE\xFF\xD8\x00\xD8\x00"),
	} {
		if got, err := Decode(raw); err == nil || !strings.Contains(err.Error(), "save the file as UTF-8") {
			t.Errorf("%s is read as %q, %v", name, got, err)
		}
	}
}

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
	if _, err := ReadPrivate(file); err == nil || !strings.Contains(err.Error(), file+" is not a text file") {
		t.Errorf("binary file: %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	for _, seed := range []string{"a", "\xEF\xBB\xBFa", "\xFF\xFEa\x00", "\xFE\xFF\xD8\x3D\xDE\x00", "\xFF\xFE\x00\xD8"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		got, err := Decode(raw)
		if err == nil && bytes.IndexByte(got, 0) >= 0 {
			t.Errorf("%q became %q", raw, got)
		}
	})
}
