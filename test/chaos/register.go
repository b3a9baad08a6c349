package main

import (
	"fmt"
	"sync"
)

// register models a versioned value with a single writer, such as a counter, a membership, or the existence of a user.
// The writer writes the versions in order, one at a time, and retries each one until it is acknowledged. Readers may
// read the value from any node. Because there is only one writer, the checks below are equivalent to checking
// linearizability.
type register struct {
	mu        sync.Mutex
	attempted int64 // newest version that may have been applied
	acked     int64 // newest version that was acknowledged
	seen      int64 // newest version that a completed read is known to have returned
}

// beginWrite starts a write and returns its version.
func (r *register) beginWrite() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.attempted++
	return r.attempted
}

// ack records that a version was acknowledged.
func (r *register) ack(version int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.acked = max(r.acked, version)
}

// minReadableVersion returns the oldest version that a read may return if it starts now.
func (r *register) minReadableVersion() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(r.acked, r.seen)
}

// validateRead checks a read that has just finished. The caller must have obtained floor from minReadableVersion when
// the read started. The matches function reports whether the read's result matches a given version.
func (r *register) validateRead(floor int64, matches func(version int64) bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for version := floor; version <= r.attempted; version++ {
		if matches(version) {
			// If several versions match, record the oldest, so that valid later reads are not rejected.
			r.seen = max(r.seen, version)
			return nil
		}
	}
	return fmt.Errorf("matches no version from %d (acknowledged or seen before the read) to %d (newest attempted)",
		floor, r.attempted)
}
