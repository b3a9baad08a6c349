package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"unicode/utf16"
	"unicode/utf8"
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

var (
	errUTF16   = errors.New("contains invalid UTF-16; save the file as UTF-8")
	errNotText = errors.New("is not a text file or uses an unsupported encoding; save the file as UTF-8")
)

// Decode removes the byte-order mark, and converts the text to UTF-8 if the mark indicates UTF-16. If the text has no
// line feeds, its carriage returns are converted to line feeds. Other bytes are unchanged. Decode rejects NUL bytes,
// because they indicate binary data, UTF-32, or UTF-16 without a byte-order mark.
func Decode(raw []byte) ([]byte, error) {
	text, err := toUTF8(cutByteOrderMark(raw))
	if err == nil && bytes.IndexByte(text, '\n') < 0 { // some editors end lines with a carriage return alone
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return text, err
}

// cutByteOrderMark removes the byte-order mark, and returns the byte order if the mark indicates UTF-16.
func cutByteOrderMark(raw []byte) ([]byte, binary.ByteOrder) {
	if text, marked := bytes.CutPrefix(raw, []byte("\xFF\xFE")); marked {
		return text, binary.LittleEndian
	}
	if text, marked := bytes.CutPrefix(raw, []byte("\xFE\xFF")); marked {
		return text, binary.BigEndian
	}
	return bytes.TrimPrefix(raw, []byte("\xEF\xBB\xBF")), nil
}

// toUTF8 converts text from UTF-16, unless order is nil, and rejects NUL bytes.
func toUTF8(text []byte, order binary.ByteOrder) (_ []byte, err error) {
	if order != nil {
		text, err = decodeUTF16(text, order)
	}
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, errNotText
	}
	return text, err
}

func decodeUTF16(raw []byte, order binary.ByteOrder) ([]byte, error) {
	if len(raw)%2 != 0 {
		return nil, errUTF16
	}
	decoded := make([]byte, 0, len(raw))
	for i := 0; i < len(raw); i += 2 {
		r := rune(order.Uint16(raw[i:]))
		if utf16.IsSurrogate(r) {
			if i += 2; i == len(raw) {
				return nil, errUTF16
			}
			if r = utf16.DecodeRune(r, rune(order.Uint16(raw[i:]))); r == utf8.RuneError {
				return nil, errUTF16
			}
		}
		decoded = utf8.AppendRune(decoded, r)
	}
	return decoded, nil
}
