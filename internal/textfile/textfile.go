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

// MaxSize bounds a file, in bytes.
const MaxSize = 1 << 20

// Read reads a file that anyone may see, such as a certificate, and returns its text as Decode does.
func Read(path string) ([]byte, error) { return read(path, func(fs.FileMode) error { return nil }) }

// ReadPrivate is Read for secrets: it refuses a file that users other than its owner and group can access.
func ReadPrivate(path string) ([]byte, error) {
	return read(path, func(mode fs.FileMode) error {
		if mode&0o007 != 0 {
			return fmt.Errorf("%s is open to every user (mode %04o); use 0600 or 0640", path, mode)
		}
		return nil
	})
}

// read checks the mode of the open file, so that it cannot change between the check and the read.
func read(path string, checkMode func(fs.FileMode) error) ([]byte, error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w for user %d, who runs this", err, os.Geteuid())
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
	return ReadFrom(file, path)
}

// ReadFrom reads a text from a stream, such as standard input; name is for errors.
func ReadFrom(in io.Reader, name string) ([]byte, error) {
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

// ReadFileOrStdin is Read, and From standard input where the path is "-".
func ReadFileOrStdin(path string, stdin io.Reader) ([]byte, error) {
	if path == "-" {
		return ReadFrom(stdin, "standard input")
	}
	return Read(path)
}

var errUTF16 = errors.New("is broken UTF-16: save it as UTF-8")

// Decode returns a text without its byte-order mark, and in UTF-8 where the mark says UTF-16. Lone carriage
// returns become line ends; other bytes stay as they are.
// Zero bytes are refused: that is UTF-16 or UTF-32 without a mark that names it, or no text.
func Decode(raw []byte) ([]byte, error) {
	if text, marked := bytes.CutPrefix(raw, []byte("\xEF\xBB\xBF")); marked {
		raw = text
	} else if text, marked := bytes.CutPrefix(raw, []byte("\xFF\xFE")); marked {
		return decodeUTF16(text, binary.LittleEndian)
	} else if text, marked := bytes.CutPrefix(raw, []byte("\xFE\xFF")); marked {
		return decodeUTF16(text, binary.BigEndian)
	}
	return normalize(raw)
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
	return normalize(decoded)
}

func normalize(decoded []byte) ([]byte, error) {
	if bytes.IndexByte(decoded, 0) >= 0 {
		return nil, errors.New("is no text that can be read here: save it as UTF-8")
	}
	if bytes.IndexByte(decoded, '\n') < 0 { // some editors end lines with a carriage return alone
		decoded = bytes.ReplaceAll(decoded, []byte("\r"), []byte("\n"))
	}
	return decoded, nil
}
