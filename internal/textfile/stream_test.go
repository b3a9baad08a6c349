package textfile

import (
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

func TestNewDecoder_matchesDecodeAcrossChunks(t *testing.T) {
	files := []string{"", "\xFF\xFE", "\xFF\xFEa", "\xFF\xFE\x3D\xD8", strings.Repeat("a\n", chunkSize) + "\x00"}
	for _, lineEnd := range []string{"\n", "\r\n", "\r"} {
		for _, start := range []string{"\ufeff", "\ufeffa"} { // One of them puts a surrogate pair on the border of a chunk.
			text := start + lineEnd + strings.Repeat("😀", chunkSize) + "\r" + lineEnd
			files = append(files, text, text[3:])
			for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
				raw, _ := binary.Append(nil, order, utf16.Encode([]rune(text)))
				files = append(files, string(raw), string(raw[:chunkSize]), string(raw[:len(raw)-1]))
			}
		}
	}
	for i, file := range files {
		want, wantErr := Decode([]byte(file))
		got, err := io.ReadAll(NewDecoder(iotest.HalfReader(strings.NewReader(file))))
		if err != wantErr || err == nil && !bytes.Equal(got, want) {
			t.Errorf("file %d: got %d bytes and %v, want %d bytes and %v", i, len(got), err, len(want), wantErr)
		}
	}
	broken := io.MultiReader(strings.NewReader("a\n"), iotest.ErrReader(io.ErrUnexpectedEOF))
	if _, err := io.ReadAll(NewDecoder(broken)); err != io.ErrUnexpectedEOF {
		t.Errorf("a stream that breaks off: got %v", err)
	}
}
