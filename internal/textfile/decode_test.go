package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/unicode"
)

// encodeUTF16 encodes text as UTF-16 with a byte-order mark. Some editors call this format "Unicode".
func encodeUTF16(text string, order binary.ByteOrder) string {
	raw, _ := binary.Append(nil, order, utf16.Encode([]rune("\uFEFF"+text)))
	return string(raw)
}

// decodeBothWays fails the test unless a stream that arrives in pieces has the same result as the whole file.
func decodeBothWays(t *testing.T, raw string) (string, error) {
	t.Helper()
	text, err := Decode([]byte(raw))
	streamed, streamErr := io.ReadAll(NewDecoder(iotest.OneByteReader(strings.NewReader(raw))))
	if (err == nil) != (streamErr == nil) || err == nil && !bytes.Equal(streamed, text) {
		t.Errorf("%.40q: the stream has %d bytes and %v, the file %d bytes and %v", raw, len(streamed), streamErr, len(text), err)
	}
	return string(text), err
}

func TestDecode_readsUTF8AndMarkedUTF16(t *testing.T) {
	for _, want := range []string{
		"", "a", "name: Zoë 😀\r\n", "a\rb\n",
		"x" + strings.Repeat("😀ë", 30_000) + "\r\n",       // characters cross the borders of buffers
		strings.Repeat("garbled \uFFFD before\n", 10_000), // U+FFFD is valid text
	} {
		for name, raw := range map[string]string{
			"UTF-8": want, "UTF-8 with a mark": "\uFEFF" + want,
			"UTF-16 LE": encodeUTF16(want, binary.LittleEndian), "UTF-16 BE": encodeUTF16(want, binary.BigEndian),
		} {
			if got, err := decodeBothWays(t, raw); err != nil || got != want {
				t.Errorf("%.40q in %s is read as %.40q, %v", want, name, got, err)
			}
		}
	}
}

func TestDecode_convertsLinesThatEndInCarriageReturns(t *testing.T) {
	if got, err := decodeBothWays(t, strings.Repeat("a\r", 50_000)); err != nil || got != strings.Repeat("a\n", 50_000) {
		t.Errorf("got %.40q, %v", got, err)
	}
}

func TestDecode_rejectsInvalidBytesAndNamesTheirLine(t *testing.T) {
	for _, lines := range []int{0, 2, 50_000} {
		before := strings.Repeat("Zoë\r\n", lines)
		little, big := encodeUTF16(before, binary.LittleEndian), encodeUTF16(before, binary.BigEndian)
		for name, raw := range map[string]string{
			"Windows-1252":                  before + "Zo\xEB\n\n",
			"Windows-1252 after a mark":     "\uFEFF" + before + "Zo\xEB\n\n",
			"Windows-1252 after U+FFFD":     "\uFFFD" + before + "Zo\xEB\n\n",
			"carriage returns":              strings.ReplaceAll(before, "\n", "") + "Zo\xEB\r\r",
			"UTF-8 that is cut off":         before + "Zo\xC3",
			"NUL":                           before + "a\x00\n\n",
			"UTF-16 that is cut off":        little + "a",
			"a first surrogate at the end":  big + "\xD8\x00",
			"two first surrogates":          big + "\xD8\x00\xD8\x00\x00\n",
			"a second surrogate alone":      little + "\x00\xDCa\x00\n\x00",
			"a surrogate followed by FFFD":  little + "\x00\xD8\xFD\xFF\n\x00",
			"UTF-16 without a mark, joined": before + "a\x00\n\x00",
			"UTF-32":                        little + "\x00\x00a\x00\x00\x00",
		} {
			want := fmt.Sprintf("has bytes in line %d that cannot be read as text; save the file as UTF-8", lines+1)
			if got, err := decodeBothWays(t, raw); !errors.Is(err, ErrInvalid) || err.Error() != want {
				t.Errorf("%s after %d lines is read as %.40q, %v", name, lines, got, err)
			}
		}
	}
}

func TestDecodeAs_usesTheEncodingUnlessTheFileHasAMark(t *testing.T) {
	for _, c := range []struct {
		encoding  encoding.Encoding
		raw, want string // want is empty if the file is invalid
	}{
		{charmap.Windows1250, "\xA3ukasz", "Łukasz"},
		{japanese.ShiftJIS, "\x8E\x52\x93\x63", "山田"},
		{charmap.Windows1250, "\uFEFFŁukasz", "Łukasz"},
		{charmap.Windows1250, encodeUTF16("Łukasz", binary.BigEndian), "Łukasz"},
		{charmap.Windows1252, "a\x81", ""},
		{japanese.ShiftJIS, "\x8E\x52\x93", ""},
		{unicode.UTF8, "Zo\xEB", ""},
	} {
		if got, err := DecodeAs([]byte(c.raw), c.encoding); string(got) != c.want || errors.Is(err, ErrInvalid) != (c.want == "") {
			t.Errorf("%q in %v is read as %q, %v", c.raw, c.encoding, got, err)
		}
	}
}

func TestDecodeAs_rejectsUTF8ThatTheEncodingWouldGarble(t *testing.T) {
	for _, name := range []string{"Zoë", "Łukasz"} { // Windows-1252 lacks a byte of the second.
		if got, err := DecodeAs([]byte(name), charmap.Windows1252); err == nil || !strings.Contains(err.Error(), "is valid UTF-8") {
			t.Errorf("%s is read as %q, %v", name, got, err)
		}
	}
	if got, err := DecodeAs([]byte("Zoe"), charmap.Windows1252); string(got) != "Zoe" {
		t.Errorf("ASCII is read as %q, %v", got, err)
	}
}

func TestNewDecoder_keepsFailing(t *testing.T) {
	for want, in := range map[error]io.Reader{
		io.ErrUnexpectedEOF: io.MultiReader(strings.NewReader("a\n"), iotest.ErrReader(io.ErrUnexpectedEOF)),
		ErrInvalid:          strings.NewReader("a\x00b"),
	} {
		text := NewDecoder(in)
		for range 2 {
			if _, err := io.ReadAll(text); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	}
}

// FuzzDecode checks that whatever is accepted is the file's own text.
func FuzzDecode(f *testing.F) {
	for _, seed := range []string{"a", "\xEF\xBB\xBFa", "\xFF\xFE\xFD\xFF", "\xFE\xFF\xD8\x3D\xDE\x00", "\xFF\xFE\x00\xD8", "\xFE\xFF\xFD"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		text, err := decodeBothWays(t, raw)
		if err != nil || strings.Contains(raw, "\r") {
			return
		}
		isOwn := raw == text || raw == "\uFEFF"+text ||
			raw == encodeUTF16(text, binary.LittleEndian) || raw == encodeUTF16(text, binary.BigEndian)
		if !isOwn || !utf8.ValidString(text) || strings.Contains(text, "\x00") {
			t.Errorf("%q became %q", raw, text)
		}
	})
}
