package textfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// MaxSize is the maximum file size in bytes. The largest files are group mappings.
const MaxSize = 8 << 20

// Read reads a file that is not secret, such as a certificate, and decodes it with Decode.
func Read(path string) ([]byte, error) { return read(path, func(fs.FileMode) error { return nil }) }

// ReadPrivate is like Read, but rejects a file that is accessible to users other than its owner and group. Use it for
// secrets.
func ReadPrivate(path string) ([]byte, error) {
	return read(path, func(mode fs.FileMode) error {
		if mode&0o007 != 0 {
			return fmt.Errorf("%s is accessible to all users (mode %04o); change the mode to 0600 or 0640", path, mode)
		}
		return nil
	})
}

// read opens and reads a file. It checks the mode after opening, so that the file cannot be swapped between the check
// and the read.
func read(path string, checkMode func(fs.FileMode) error) ([]byte, error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w (running as user %d)", err, os.Geteuid())
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if err := checkMode(info.Mode().Perm()); err != nil {
		return nil, err
	}
	return ReadStream(file, path)
}

// ReadStream reads and decodes text from a stream, such as standard input. Errors refer to the stream by the given name.
func ReadStream(in io.Reader, name string) ([]byte, error) {
	raw, err := io.ReadAll(io.LimitReader(in, MaxSize+1))
	if err != nil {
		return nil, err
	}
	if len(raw) > MaxSize {
		return nil, fmt.Errorf("%s is larger than %d bytes", name, MaxSize)
	}
	text, err := Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%s %w", name, err)
	}
	return text, nil
}

// ReadFileOrStdin is like Read, but reads from stdin if path is "-".
func ReadFileOrStdin(path string, stdin io.Reader) ([]byte, error) {
	if path == "-" {
		return ReadStream(stdin, "standard input")
	}
	return Read(path)
}
