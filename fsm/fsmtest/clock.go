package fsmtest

import (
	"sync"
	"time"
)

// Clock is a clock that a test can advance or stop. The zero value follows the real time. It is safe for concurrent
// use.
type Clock struct {
	mu        sync.Mutex
	stoppedAt time.Time // zero while the clock is running
	offset    time.Duration
}

// Now returns the clock's current time.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stoppedAt.IsZero() {
		return time.Now().Add(c.offset)
	}
	return c.stoppedAt.Add(c.offset)
}

// Advance moves the clock forward by d.
func (c *Clock) Advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.offset += d
}

// Stop stops the clock at the given time, after which only Advance moves it. Passing the zero time makes the clock
// follow the real time again.
func (c *Clock) Stop(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stoppedAt, c.offset = at, 0
}
