package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// maxFrame bounds one frame, so that a damaged length cannot exhaust memory: a group with four million members fits.
const maxFrame = 64 << 20

// FrameWriter writes a stream of frames: a tag byte, a varint length, a record. After an error it writes nothing more.
type FrameWriter struct {
	out    *bufio.Writer
	record Writer
	length [binary.MaxVarintLen64]byte
	count  uint64
	err    error
}

// NewFrameWriter begins a stream.
func NewFrameWriter(out io.Writer) *FrameWriter {
	return &FrameWriter{out: bufio.NewWriterSize(out, 256<<10)}
}

// Count counts the frames so far.
func (f *FrameWriter) Count() uint64 { return f.count }

// Put writes one frame.
func (f *FrameWriter) Put(tag byte, encode func(*Writer)) {
	if f.err != nil {
		return
	}
	f.record.Reset()
	encode(&f.record)
	body := f.record.Bytes()
	if len(body) > maxFrame {
		f.err = fmt.Errorf("frame of %d bytes could not be read again", len(body))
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

// Flush sends what is left, and returns what went wrong since the beginning.
func (f *FrameWriter) Flush() error {
	if f.err != nil {
		return f.err
	}
	return f.out.Flush()
}

// ReadFrame reads one frame. Its body is valid until buf is used again.
func ReadFrame(r *bufio.Reader, buf *[]byte) (tag byte, body []byte, err error) {
	if tag, err = r.ReadByte(); err != nil {
		return 0, nil, noEOF(err)
	}
	size, err := binary.ReadUvarint(r)
	if err != nil {
		return 0, nil, noEOF(err)
	}
	if size > maxFrame {
		return 0, nil, fmt.Errorf("%w: frame of %d bytes", ErrMalformed, size)
	}
	if uint64(cap(*buf)) < size {
		*buf = make([]byte, size)
	}
	body = (*buf)[:size]
	if _, err = io.ReadFull(r, body); err != nil {
		return 0, nil, noEOF(err)
	}
	return tag, body, nil
}

func noEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
