package peer

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"domicile/fsm/command"
)

// Kind tells calls apart. A frame on a call connection is: body length (4 bytes, big endian) · kind (1) · request number (4) · body. An answer
// carries the number of its request and the kind Answer; many requests are under way at once and answers come in any
// order. Kinds are append-only.
type Kind byte

// KindResponse is the kind of every answer. The others belong to those who call and answer.
const KindResponse Kind = 0

const (
	frameHeaderSize = 9
	// maxFrame bounds a frame's body: a command of the largest size and its preamble.
	maxFrame = command.MaxCommandBytes + 4096
	// maxOutbox bounds what may wait for a peer that does not read.
	maxOutbox = 32 << 20
)

var errOutboxFull = errors.New("the peer does not read")

// Outbox collects frames and writes them in as few calls as the peer's pace allows: whatever gathers while one write is
// under way leaves with the next.
type Outbox struct {
	wake chan struct{} // of capacity 1

	mu      sync.Mutex
	buf     []byte // guarded by mu
	spare   []byte // memory of an earlier buf; guarded by mu
	writing bool   // somebody writes what buf was; guarded by mu
	closed  error  // guarded by mu
}

// NewOutbox makes an empty one; Run or Send writes what is put into it.
func NewOutbox() *Outbox { return &Outbox{wake: make(chan struct{}, 1)} }

// Put queues one frame and never waits; its body is the parts in a row, which are copied.
func (o *Outbox) Put(kind Kind, number uint32, parts ...[]byte) error {
	o.mu.Lock()
	err := o.append(kind, number, parts)
	o.mu.Unlock()
	o.wakeWriter()
	return err
}

// Send is Put for the goroutine that reads this peer's requests, which may block until the peer accepts the answers. If no
// other goroutine is writing, it writes directly instead of handing the frame to the writer.
func (o *Outbox) Send(w io.Writer, kind Kind, number uint32, parts ...[]byte) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	err := o.append(kind, number, parts)
	if err == nil && !o.writing {
		o.flush(w)
		err = o.closed
	}
	if len(o.buf) > 0 || o.closed != nil {
		o.wakeWriter()
	}
	return err
}

// append adds a frame to the buffer; mu is held.
func (o *Outbox) append(kind Kind, number uint32, parts [][]byte) error {
	size := 0
	for _, part := range parts {
		size += len(part)
	}
	if o.closed != nil {
		return o.closed
	}
	if len(o.buf)+size > maxOutbox {
		return errOutboxFull
	}
	o.buf = binary.BigEndian.AppendUint32(o.buf, uint32(size)) //nolint:gosec // bounded by maxOutbox
	o.buf = append(o.buf, byte(kind))
	o.buf = binary.BigEndian.AppendUint32(o.buf, number)
	for _, part := range parts {
		o.buf = append(o.buf, part...)
	}
	return nil
}

// flush writes what is in the buffer; mu is held, but not while writing.
func (o *Outbox) flush(w io.Writer) {
	const maxSpare = 1 << 20 // a larger buffer, grown in a burst, is given back
	full := o.buf
	o.buf, o.spare, o.writing = o.spare[:0], nil, true
	o.mu.Unlock()
	_, err := w.Write(full)
	o.mu.Lock()
	o.writing = false
	if cap(full) <= maxSpare {
		o.spare = full
	}
	if err != nil && o.closed == nil {
		o.closed = err
	}
}

// Run writes to w until a write fails or Close is called.
func (o *Outbox) Run(w io.Writer) {
	for range o.wake {
		o.mu.Lock()
		for len(o.buf) > 0 && !o.writing && o.closed == nil {
			o.flush(w)
		}
		closed := o.closed
		o.mu.Unlock()
		if closed != nil {
			return
		}
	}
}

func (o *Outbox) wakeWriter() {
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// Close makes Put and Run end with err.
func (o *Outbox) Close(err error) {
	o.mu.Lock()
	if o.closed == nil {
		o.closed = err
	}
	o.mu.Unlock()
	o.wakeWriter()
}

// Frame is one frame as it was read. The body is the reader's to keep.
type Frame struct {
	Kind   Kind
	Number uint32
	Body   []byte
}

// ReadFrame reads the next frame.
func ReadFrame(r *bufio.Reader) (Frame, error) {
	var header [frameHeaderSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return Frame{}, err
	}
	size := binary.BigEndian.Uint32(header[:])
	if size > maxFrame {
		return Frame{}, fmt.Errorf("frame of %d bytes", size)
	}
	f := Frame{Kind: Kind(header[4]), Number: binary.BigEndian.Uint32(header[5:]), Body: make([]byte, size)}
	_, err := io.ReadFull(r, f.Body)
	return f, err
}
