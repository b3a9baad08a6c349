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

// Kind identifies the type of a call. New kinds must be appended, and existing values must not change.
//
// A frame on a call connection consists of the body length (4 bytes, big-endian), the kind (1 byte), the request number
// (4 bytes) and the body. A response has the kind KindResponse and the same number as its request. Many requests can be
// in flight at once, and responses can arrive in any order.
type Kind byte

// KindResponse is the kind of all responses. Request kinds are defined by the users of this package.
const KindResponse Kind = 0

const (
	frameHeaderSize = 9
	// maxFrame is the maximum size of a frame body. It is large enough for the largest command and its preamble.
	maxFrame = command.MaxCommandBytes + 4096
	// maxOutbox is the maximum number of bytes buffered for a peer that is not reading.
	maxOutbox = 32 << 20
)

var errOutboxFull = errors.New("send buffer is full because the peer is not reading")

// Outbox buffers outgoing frames and writes them in batches. Frames that are queued during a write are sent together in
// the next write.
type Outbox struct {
	wake chan struct{} // has capacity 1

	mu      sync.Mutex
	buf     []byte // guarded by mu
	spare   []byte // previous buffer, kept for reuse; guarded by mu
	writing bool   // whether a write is in progress; guarded by mu
	closed  error  // guarded by mu
}

// NewOutbox returns an empty Outbox. Queued frames are written by Run or Send.
func NewOutbox() *Outbox { return &Outbox{wake: make(chan struct{}, 1)} }

// Put queues a frame without blocking. The frame's body is the concatenation of parts, which are copied.
func (o *Outbox) Put(kind Kind, number uint32, parts ...[]byte) error {
	o.mu.Lock()
	err := o.append(kind, number, parts)
	o.mu.Unlock()
	o.wakeWriter()
	return err
}

// Send is like Put, but writes the frame directly to w if no other goroutine is writing, so it may block until the peer
// reads. Call it from the goroutine that reads the peer's requests.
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

// append adds a frame to the buffer. The caller must hold o.mu.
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
	o.buf = binary.BigEndian.AppendUint32(o.buf, uint32(size)) // size is at most maxOutbox
	o.buf = append(o.buf, byte(kind))
	o.buf = binary.BigEndian.AppendUint32(o.buf, number)
	for _, part := range parts {
		o.buf = append(o.buf, part...)
	}
	return nil
}

// flush writes the buffer to w. The caller must hold o.mu, which is released during the write.
func (o *Outbox) flush(w io.Writer) {
	const maxSpare = 1 << 20 // a buffer that grows beyond this size during a burst is not reused
	full := o.buf
	o.buf = o.spare[:0]
	o.spare = nil
	o.writing = true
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

// Close stops Run and makes later calls to Put and Send return err.
func (o *Outbox) Close(err error) {
	o.mu.Lock()
	if o.closed == nil {
		o.closed = err
	}
	o.mu.Unlock()
	o.wakeWriter()
}

// Frame is a frame returned by ReadFrame. The caller may retain Body.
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
		return Frame{}, fmt.Errorf("frame of %d bytes is too large", size)
	}
	f := Frame{Kind: Kind(header[4]), Number: binary.BigEndian.Uint32(header[5:]), Body: make([]byte, size)}
	_, err := io.ReadFull(r, f.Body)
	return f, err
}
