package textfile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrInvalid is wrapped by the error for bytes that are not text in the file's encoding.
var ErrInvalid = errors.New("save the file as UTF-8")

// Decode returns the text of a file in UTF-8, or in UTF-16 with a byte-order mark. It removes the mark. If the first lines end
// with a carriage return alone, all carriage returns become line feeds.
//
// Invalid bytes are an error. So is NUL, which indicates binary data, UTF-32, or UTF-16 without a mark. The message starts with
// a verb, so that the caller can put the file name before it.
func Decode(raw []byte) ([]byte, error) { return DecodeAs(raw, nil) }

// DecodeAs is like Decode, but a file without a byte-order mark is in the given encoding. Nil means UTF-8. A file that is
// also valid as UTF-8, and would read differently, is an error.
func DecodeAs(raw []byte, unmarked encoding.Encoding) ([]byte, error) {
	text := bytes.NewBuffer(make([]byte, 0, len(raw)+bytes.MinRead))
	_, err := text.ReadFrom(newDecoder(bytes.NewReader(raw), unmarked))
	if unmarked != nil {
		if asUTF8, notUTF8 := Decode(raw); notUTF8 == nil && !bytes.Equal(asUTF8, text.Bytes()) {
			return nil, errors.New("is valid UTF-8, and the named encoding could garble it; save all files as UTF-8, and name no encoding")
		}
	}
	if err != nil {
		return nil, err
	}
	return text.Bytes(), nil
}

// NewDecoder is like Decode, for a stream of any length.
func NewDecoder(in io.Reader) io.Reader { return newDecoder(in, nil) }

func newDecoder(in io.Reader, unmarked encoding.Encoding) io.Reader {
	toUTF8 := unicode.BOMOverride(cmp.Or(unmarked, encoding.Nop).NewDecoder())
	text := transform.NewReader(in, transform.Chain(strict{toUTF8}, encoding.UTF8Validator))
	return &decoder{text: bufio.NewReaderSize(text, 64<<10)}
}

// decoder handles line endings and NUL, and puts the line number into the error.
type decoder struct {
	text   *bufio.Reader
	line   int // 0 before the first read
	endsCR bool
	err    error
}

// Read implements io.Reader.
func (d *decoder) Read(p []byte) (int, error) {
	if d.err != nil {
		return 0, d.err
	}
	if d.line == 0 {
		start, _ := d.text.Peek(d.text.Size()) // a transform.Reader repeats its error
		d.line, d.endsCR = 1, bytes.Contains(start, []byte("\r")) && !bytes.Contains(start, []byte("\n"))
	}
	n, err := d.text.Read(p)
	if i := bytes.IndexByte(p[:n], 0); i >= 0 {
		n, err = i, encoding.ErrInvalidUTF8
	}
	if d.endsCR {
		copy(p, bytes.ReplaceAll(p[:n], []byte("\r"), []byte("\n")))
	}
	if d.line += bytes.Count(p[:n], []byte("\n")); err == encoding.ErrInvalidUTF8 {
		err = fmt.Errorf("has bytes in line %d that cannot be read as text; %w", d.line, ErrInvalid)
	}
	d.err = err
	return n, err
}

var unicodeForms = []encoding.Encoding{
	encoding.Nop, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
}

// strict fails where a decoder of x/text writes U+FFFD for invalid bytes. A U+FFFD that is in the input survives a round trip,
// and is accepted.
type strict struct{ transform.Transformer }

// Transform implements transform.Transformer.
func (s strict) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	nDst, nSrc, err = s.Transformer.Transform(dst, src, atEOF)
	i := bytes.Index(dst[:nDst], []byte(string(utf8.RuneError)))
	if i < 0 {
		return nDst, nSrc, err
	}
	for _, e := range unicodeForms {
		original, _ := e.NewEncoder().Bytes(dst[:nDst])
		mark, _ := e.NewEncoder().String("\uFEFF")
		if before, ok := bytes.CutSuffix(src[:nSrc], original); ok && (len(before) == 0 || string(before) == mark) {
			return nDst, nSrc, err
		}
	}
	return i, nSrc, encoding.ErrInvalidUTF8
}
