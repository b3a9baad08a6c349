package limit

import (
	"sync"
	"time"
)

// buckets is a set of token buckets, indexed by key.
//
// Each bucket is stored as a single number: the time at which it will be full again, relative to buckets.start. Every
// accepted request advances that time by the request's cost. A request must wait if it would push that time further
// into the future than the burst duration allows. A time in the past means that the bucket is full and can be deleted.
type buckets struct {
	now   func() time.Time
	start time.Time

	mu      sync.Mutex // guards the fields below
	fullAt  map[string]time.Duration
	sweepAt int
}

const sweepMin = 1024 // minimum number of keys that triggers a sweep

func newBuckets(now func() time.Time) *buckets {
	return &buckets{now: now, start: now(), fullAt: make(map[string]time.Duration), sweepAt: sweepMin}
}

// take deducts the cost from the key's bucket and returns 0. If the bucket has too few tokens, take deducts nothing and
// returns how long to wait.
func (b *buckets) take(key string, cost, burst time.Duration) (wait time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now().Sub(b.start)
	fullAt, ok := b.fullAt[key]
	fullAt = max(fullAt, now) + cost
	if wait = fullAt - now - burst; wait > 0 {
		return wait
	}
	if !ok && len(b.fullAt) >= b.sweepAt {
		b.sweep(now)
	}
	b.fullAt[key] = fullAt
	return 0
}

// peek returns how long to wait until take would succeed, without changing the bucket. A result of zero or less means
// no wait.
func (b *buckets) peek(key string, cost, burst time.Duration) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now().Sub(b.start)
	return max(b.fullAt[key], now) + cost - now - burst
}

// sweep deletes full buckets. It runs each time the map has doubled in size, so its amortized cost is constant.
func (b *buckets) sweep(now time.Duration) {
	for key, fullAt := range b.fullAt {
		if fullAt <= now {
			delete(b.fullAt, key)
		}
	}
	b.sweepAt = max(sweepMin, 2*len(b.fullAt))
}
