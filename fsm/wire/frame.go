package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// maxFrame limits the size of a frame, so that a corrupt length cannot exhaust memory. It is large enough for a group
// with four million members.
const maxFrame = 64 << 20

// FrameWriter writes a stream of frames. Each frame consists of a tag byte, a varint length and a record. After an
// error, further writes are ignored and Flush returns the error.
type FrameWriter struct {
	out    *bufio.Writer
	record Writer
	length [binary.MaxVarintLen64]byte
	count  uint64
	err    error
}

// NewFrameWriter returns a buffered FrameWriter that writes to out.
func NewFrameWriter(out io.Writer) *FrameWriter {
	return &FrameWriter{out: bufio.NewWriterSize(out, 256<<10)}
}

// Count returns the number of frames written so far.
func (f *FrameWriter) Count() uint64 { return f.count }

// Put writes a frame with the given tag. The encode function writes the frame's body.
func (f *FrameWriter) Put(tag byte, encode func(*Writer)) {
	if f.err != nil {
		return
	}
	f.record.Reset()
	encode(&f.record)
	body := f.record.Bytes()
	if len(body) > maxFrame {
		f.err = fmt.Errorf("frame of %d bytes exceeds the maximum size", len(body))
		return
	}
	f.count++
	n := binary.PutUvarint(f.length[:], uint64(len(body)))
	if f.err = f.out.WriteByte(tag); f.err != nil {
		return
	}
	if _, f.err = f.out.Write(f.length[:n]); f.err != nil {
		return
	}
	_, f.err = f.out.Write(body)
}

// Flush writes any buffered data and returns the first error that occurred.
func (f *FrameWriter) Flush() error {
	if f.err != nil {
		return f.err
	}
	return f.out.Flush()
}

// ReadFrame reads one frame. The returned body is valid only until buf is reused.
func ReadFrame(r *bufio.Reader, buf *[]byte) (tag byte, body []byte, err error) {
	if tag, err = r.ReadByte(); err != nil {
		return 0, nil, toUnexpectedEOF(err)
	}
	size, err := binary.ReadUvarint(r)
	if err != nil {
		return 0, nil, toUnexpectedEOF(err)
	}
	if size > maxFrame {
		return 0, nil, fmt.Errorf("%w: frame of %d bytes exceeds the maximum size", ErrMalformed, size)
	}
	if uint64(cap(*buf)) < size {
		*buf = make([]byte, size)
	}
	body = (*buf)[:size]
	if _, err = io.ReadFull(r, body); err != nil {
		return 0, nil, toUnexpectedEOF(err)
	}
	return tag, body, nil
}

func toUnexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
