package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// runWithSeparateOutputs runs a command against the region and returns its standard output and standard error separately.
// Standard output is a real file. The placeholder "STDOUT" in args is replaced with the file's name.
func (s *shell) runWithSeparateOutputs(args ...string) (stdout, stderr string) {
	s.t.Helper()
	file, err := os.Create(filepath.Join(s.t.TempDir(), "out"))
	if err != nil {
		s.t.Fatal(err)
	}
	defer file.Close()
	var errBuf bytes.Buffer
	root := New("test")
	root.SetOut(file)
	root.SetErr(&errBuf)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "STDOUT", file.Name())
	}
	if err := Execute(s.t.Context(), root, append(args, "--url", s.url, "--token-file", s.tokenFile)); err != nil {
		s.t.Fatal(err)
	}
	text, err := os.ReadFile(file.Name())
	if err != nil {
		s.t.Fatal(err)
	}
	return string(text), errBuf.String()
}

// If --out is "-" or a path such as /dev/stdout, nothing but the backup is written to standard output.
func TestBackupCreate_writesOnlyBackupToStdout(t *testing.T) {
	s := newShell(t)
	t.Chdir(t.TempDir())
	for _, to := range []string{"-", "STDOUT"} {
		out, stderr := s.runWithSeparateOutputs("backup", "create", "--out", to)
		if !strings.Contains(out, "cluster-1") || strings.Contains(out, "verified") || !strings.Contains(stderr, "verified") {
			t.Errorf("--out %s: stdout %.40q, stderr %q", to, out, stderr)
		}
	}
	if left, err := os.ReadDir("."); err != nil || len(left) > 0 {
		t.Errorf("%v was left behind, %v", left, err)
	}
}

// WriteFile must not replace a pipe or a symbolic link with a regular file.
func TestWriteFile_preservesPipesAndSymlinks(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	pipe := filepath.Join(dir, "pipe")
	link := filepath.Join(dir, "latest")
	file := filepath.Join(dir, "file")
	if err := errors.Join(unix.Mkfifo(pipe, 0o600), os.WriteFile(file, []byte("old"), 0o600), os.Symlink("file", link),
		os.Symlink("none", filepath.Join(dir, "nowhere"))); err != nil {
		t.Fatal(err)
	}
	write := func(w io.Writer) error {
		_, err := io.WriteString(w, "new")
		return err
	}
	read := make(chan string)
	go func() {
		text, _ := os.ReadFile(pipe)
		read <- string(text)
	}()
	if err := WriteFile(t.Context(), pipe, write); err != nil {
		t.Fatal(err)
	}
	if got := <-read; got != "new" {
		t.Errorf("read %q from the pipe", got)
	}
	if info, err := os.Lstat(pipe); err != nil || info.Mode().Type() != os.ModeNamedPipe {
		t.Errorf("the pipe is %v, %v", info.Mode(), err)
	}

	broken := errors.New("broken")
	if err := WriteFile(t.Context(), link,
		func(w io.Writer) error { return errors.Join(write(w), broken) }); !errors.Is(err, broken) {
		t.Errorf("partial write: %v", err)
	}
	if text, _ := os.ReadFile(file); string(text) != "old" {
		t.Errorf("a partial write replaced the old file: %q", text)
	}
	if err := WriteFile(t.Context(), link, write); err != nil {
		t.Fatal(err)
	}
	if to, err := os.Readlink(link); err != nil || to != "file" {
		t.Errorf("the link points to %q, %v", to, err)
	}
	if text, _ := os.ReadFile(file); string(text) != "new" {
		t.Errorf("the link's target contains %q", text)
	}
	if err := WriteFile(t.Context(), dir, write); err == nil || !strings.Contains(err.Error(), "is a directory") {
		t.Errorf("a directory: %v", err)
	}
	if err := WriteFile(t.Context(), filepath.Join(dir, "nowhere"), write); err == nil ||
		!strings.Contains(err.Error(), "does not exist") {
		t.Errorf("dangling link: %v", err)
	}

	shortCtx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := WriteFile(shortCtx, pipe, write); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("pipe without a reader: %v", err)
	}
	_, _ = os.OpenFile(pipe, os.O_RDONLY|unix.O_NONBLOCK, 0) // unblocks the goroutine that is waiting to open the pipe
}

// Untrusted text must not be able to control the terminal.
func TestOutput_escapesControlCharacters(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"\x1b[8mhidden": `\x1b[8mhidden`, "Ann\rRoot": `Ann\rRoot`, "a\tb\nc": `a\tb\nc`,
		"abc\u202etxt.exe": `abc\u202etxt.exe`,
		"\u009b31m":        `\u009b31m`, "\x9b": `\x9b`, "a\u2028b\u200b": `a\u2028b\u200b`,
		"Zoë \U0001F468\u200D\U0001F469 می\u200cخواهم ACME\\ann": "Zoë \U0001F468\u200D\U0001F469 می\u200cخواهم ACME\\ann",
	} {
		if got := sanitize(text); got != want {
			t.Errorf("%q is shown as %q, want %q", text, got, want)
		}
	}
	const name = "\x1b[8mhid\u202eden\u009b\n"
	for _, test := range []struct {
		print func(w io.Writer) error
		want  string
	}{
		{
			func(w io.Writer) error { return new(Output).print(w, nil, table{rows: [][]string{{"name", name}}}) },
			`name  \x1b[8mhid\u202eden\u009b\n`,
		},
		{func(w io.Writer) error { return new(Output).PrintResult(w, "%s left.", name) }, `\x1b[8mhid\u202eden\u009b\n left.`},
		{func(w io.Writer) error { return printJSON(w, name+"\U000E0001") }, `"\u001b[8mhid\u202eden\u009b\n\udb40\udc01"`},
	} {
		var out strings.Builder
		if err := test.print(&out); err != nil || out.String() != test.want+"\n" {
			t.Errorf("printed %q, %v, want %q", out.String(), err, test.want)
		}
	}
	if got := ErrorMessage(errors.New("one \x1b[1m\ntwo")); got != "one \\x1b[1m\ntwo" {
		t.Errorf("error message = %q", got)
	}
}
