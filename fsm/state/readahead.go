package state

import (
	"bufio"

	"domicile/fsm/wire"
)

// StepRunner calls functions that share no writable data, and returns when all of them have returned. It may call them in any order,
// or concurrently, with the same result. The caller supplies it, because the ledger starts no goroutines.
type StepRunner func(steps ...func())

// RunInOrder is the StepRunner that uses only the caller's goroutine.
func RunInOrder(steps ...func()) {
	for _, step := range steps {
		step()
	}
}

// Batches begin small, so that a small snapshot takes little memory. Reading a large one is about as much work as building its
// state, but only over a stretch that has both an organization's users and its history.
const (
	minBatchBytes = 4 << 10
	maxBatchBytes = 8 << 20
)

type frame struct {
	tag     byte
	isOwned bool // whether the body has memory of its own, which the state may keep
	body    []byte
}

// frameBatch is a run of frames. The loader reads the next one while it adds the current one to the state.
type frameBatch struct {
	frames  []frame
	scratch []byte // holds the bodies that are not owned
	isLast  bool
	err     error // why the frame after these could not be read
}

// read replaces the batch with the next frames, of about the given size. The function shouldOwn is called with each tag.
func (b *frameBatch) read(r *bufio.Reader, size int, shouldOwn func(tag byte) bool) {
	const frameOverhead = 32
	if cap(b.scratch) < size {
		b.scratch = make([]byte, 0, size)
	}
	for b.frames = b.frames[:0]; size > 0 && !b.isLast; {
		next, _ := r.Peek(1)
		f := frame{isOwned: len(next) == 1 && shouldOwn(next[0])}
		free := b.scratch[len(b.scratch):]
		if f.isOwned {
			free = nil
		}
		room := cap(free)
		if f.tag, f.body, b.err = wire.ReadFrame(r, &free); b.err != nil {
			b.isLast = true
			return
		}
		if len(f.body) <= room {
			b.scratch = b.scratch[:len(b.scratch)+len(f.body)]
		}
		b.frames, b.isLast = append(b.frames, f), f.tag == frameEnd
		size -= len(f.body) + frameOverhead
	}
}

// release makes the batch's memory available again. It overwrites the bodies, so that a reader that wrongly keeps a part of one
// fails in every test, and not only with a large snapshot.
func (b *frameBatch) release() {
	clear(b.scratch)
	b.scratch = b.scratch[:0]
}
