package limit

import (
	"sync"
	"time"
)

// buckets are token buckets by key. Each is one number: the time, since the buckets were made, at which all that was let in
// will have been paid for, at a price for each. Who has paid for more than the burst ahead has to wait. A time that has
// passed is a full bucket, which need not be kept.
type buckets struct {
	now   func() time.Time
	start time.Time

	mu      sync.Mutex // guards what follows
	fullAt  map[string]time.Duration
	sweepAt int
}

const sweepMin = 1024 // keys

func newBuckets(now func() time.Time) *buckets {
	return &buckets{now: now, start: now(), fullAt: make(map[string]time.Duration), sweepAt: sweepMin}
}

// take pays the price, or says how long to wait until that is possible.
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

// peek says how long it takes until the price can be paid, without paying it.
func (b *buckets) peek(key string, cost, burst time.Duration) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now().Sub(b.start)
	return max(b.fullAt[key], now) + cost - now - burst
}

// sweep forgets full buckets. It comes when the table has doubled, which makes it cheap on average.
func (b *buckets) sweep(now time.Duration) {
	for key, fullAt := range b.fullAt {
		if fullAt <= now {
			delete(b.fullAt, key)
		}
	}
	b.sweepAt = max(sweepMin, 2*len(b.fullAt))
}
