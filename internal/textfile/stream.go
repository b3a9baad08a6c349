package textfile

import (
	"bytes"
	"encoding/binary"
	"io"
)

// chunkSize is the number of bytes that a decoder reads at a time. It must be even.
const chunkSize = 64 << 10

// NewDecoder is like Decode, for a stream of any length. Only the start of the stream decides whether lines end with a carriage
// return alone.
func NewDecoder(in io.Reader) io.Reader { return &decoder{in: in} }

type decoder struct {
	in           io.Reader
	raw          []byte           // nil until the first read
	order        binary.ByteOrder // nil for UTF-8
	hasLineFeeds bool
	text         []byte // decoded, but not yet returned
	err          error
}

// Read implements io.Reader.
func (d *decoder) Read(p []byte) (int, error) {
	for len(d.text) == 0 {
		if d.err != nil {
			return 0, d.err
		}
		d.text, d.err = d.decodeChunk()
	}
	n := copy(p, d.text)
	d.text = d.text[n:]
	return n, nil
}

func (d *decoder) decodeChunk() ([]byte, error) {
	isFirst := d.raw == nil
	if isFirst {
		d.raw = make([]byte, 0, chunkSize+2)
	}
	chunk, readErr := d.fill(d.raw, chunkSize)
	if isFirst {
		chunk, d.order = cutByteOrderMark(chunk)
	}
	if readErr == nil && d.order != nil && d.order.Uint16(chunk[len(chunk)-2:])&0xFC00 == 0xD800 {
		chunk, readErr = d.fill(chunk, len(chunk)+2) // Do not split a surrogate pair.
	}
	if readErr != nil && readErr != io.EOF {
		return nil, readErr
	}
	text, err := toUTF8(chunk, d.order)
	if err != nil {
		return nil, err
	}
	if isFirst {
		d.hasLineFeeds = bytes.IndexByte(text, '\n') >= 0
	}
	if !d.hasLineFeeds {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return text, readErr
}

// fill appends to chunk until it has the given size. Unlike io.ReadFull, it keeps the end of the stream distinct from an
// io.ErrUnexpectedEOF of the stream itself.
func (d *decoder) fill(chunk []byte, size int) (_ []byte, err error) {
	for n := 0; len(chunk) < size && err == nil; chunk = chunk[:len(chunk)+n] {
		n, err = d.in.Read(chunk[len(chunk):size])
	}
	return chunk, err
}
