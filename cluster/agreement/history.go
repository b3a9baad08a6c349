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

// historySize is how many checkpoints a History keeps at least. That is several seconds of the busiest log.
const historySize = 4096

// History holds a node's latest checkpoints. The zero value is empty, and it is safe for concurrent use.
type History struct {
	mu      sync.Mutex
	points  []Checkpoint  // by index; guarded by mu
	changed chan struct{} // nil unless somebody waits; guarded by mu
}

// Add appends a checkpoint with a higher index than all earlier ones.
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

// Clear forgets all checkpoints. After a snapshot was installed, they say nothing about the entries that it skipped.
func (h *History) Clear() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.points = h.points[:0]
}

// Latest returns the newest checkpoint, or the zero value.
func (h *History) Latest() Checkpoint {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.points) == 0 {
		return Checkpoint{}
	}
	return h.points[len(h.points)-1]
}

// Await returns once the history has reached an index, or when ctx ends.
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

// At returns the checksum at an index. ok is false if the index is not reached yet, or no longer remembered.
func (h *History) At(index uint64) (sum Sum, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	i, found := slices.BinarySearchFunc(h.points, index, func(p Checkpoint, index uint64) int { return cmp.Compare(p.Index, index) })
	switch {
	case found:
		return h.points[i].Sum, true
	case i == 0 || i == len(h.points):
		return Sum{}, false
	}
	// This node has one of raft's own entries there, which leaves the checksum as it was.
	return h.points[i-1].Sum, true
}
