package agreement

import (
	"cmp"
	"context"
	"crypto/sha256"
	"slices"
	"sync"
)

// Sum is a checksum of a node's data.
type Sum = [sha256.Size]byte

// Checkpoint is a node's checksum after it has applied the log up to an index.
type Checkpoint struct {
	Index uint64
	Sum   Sum
}

// historySize is the minimum number of checkpoints that a History retains. It covers several seconds at the highest
// write rate.
const historySize = 4096

// History holds a node's most recent checkpoints. The zero value is an empty history. A History is safe for concurrent
// use.
type History struct {
	mu      sync.Mutex
	points  []Checkpoint  // sorted by index; guarded by mu
	changed chan struct{} // nil unless Await is waiting; guarded by mu
}

// Add appends a checkpoint. Its index must be higher than those of all earlier checkpoints.
func (h *History) Add(point Checkpoint) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.points) == 2*historySize {
		h.points = slices.Delete(h.points, 0, historySize)
	}
	h.points = append(h.points, point)
	if h.changed != nil {
		close(h.changed)
		h.changed = nil
	}
}

// Clear removes all checkpoints. Call it after installing a snapshot, because the old checkpoints do not cover the
// entries that the snapshot skipped.
func (h *History) Clear() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.points = h.points[:0]
}

// Latest returns the newest checkpoint, or the zero value if the history is empty.
func (h *History) Latest() Checkpoint {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.points) == 0 {
		return Checkpoint{}
	}
	return h.points[len(h.points)-1]
}

// Await blocks until the history has reached index or ctx is done.
func (h *History) Await(ctx context.Context, index uint64) error {
	for {
		h.mu.Lock()
		if n := len(h.points); n > 0 && h.points[n-1].Index >= index {
			h.mu.Unlock()
			return nil
		}
		if h.changed == nil {
			h.changed = make(chan struct{})
		}
		changed := h.changed
		h.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// At returns the checksum at index. ok is false if the history has not reached the index yet or no longer covers it.
func (h *History) At(index uint64) (sum Sum, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	i, found := slices.BinarySearchFunc(h.points, index, func(p Checkpoint, index uint64) int {
		return cmp.Compare(p.Index, index)
	})
	switch {
	case found:
		return h.points[i].Sum, true
	case i == 0 || i == len(h.points):
		return Sum{}, false
	}
	// The entry at this index is internal to Raft, so it did not change the checksum.
	return h.points[i-1].Sum, true
}
