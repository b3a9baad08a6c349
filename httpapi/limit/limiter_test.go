package limit

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/test/wait"
)

// fakeClock is a clock that tests advance manually.
type fakeClock struct{ offset atomic.Int64 }

func (c *fakeClock) now() time.Time          { return time.Unix(1_800_000_000, c.offset.Load()) }
func (c *fakeClock) advance(d time.Duration) { c.offset.Add(int64(d)) }

func newTestLimiter() (*Limiter, *fakeClock) {
	c := new(fakeClock)
	l := New(c.now, prometheus.NewRegistry())
	l.pause = 0
	return l, c
}

// countAdmitted sends n requests and returns how many were allowed.
func countAdmitted(l *Limiter, org string, rate, n int) int {
	allowed := 0
	for range n {
		if l.Admit(context.Background(), org, rate) == 0 {
			allowed++
		}
	}
	return allowed
}

func TestLimiter_enforcesRateAndBurst(t *testing.T) {
	l, clock := newTestLimiter()
	steps := []struct {
		elapsed time.Duration
		rate    int
		send    int
		want    int
	}{
		{0, 100, 1000, 200},                      // the initial burst
		{0, 100, 1000, 0},                        // the bucket is empty
		{10 * time.Millisecond, 100, 10, 1},      // the bucket refills at the configured rate
		{time.Second, 100, 1000, 100},            //
		{time.Hour, 100, 1000, 200},              // a full burst after an idle period
		{time.Second, 50, 1000, 50},              // a new rate applies immediately
		{time.Second, 0, 5000, 5000},             // 0 means unlimited
		{time.Hour, 1_000_000, 10_000, 10_000},   // the maximum rate
		{time.Hour, 1, 10, 2},                    // the minimum rate
		{999 * time.Millisecond, 1, 10, 0},       //
		{time.Millisecond, 1, 10, 1},             //
		{-time.Hour, 1, 10, 0},                   // setting the clock back adds no tokens
		{time.Hour + 2*time.Second, 1, 10, 2},    //
		{time.Nanosecond, 3, 100, 0},             //
		{time.Second / 3, 3, 100, 1},             //
		{365 * 24 * time.Hour, 3, 100, 6},        //
		{365 * 24 * time.Hour, 100, 10_000, 200}, //
	}
	for i, s := range steps {
		clock.advance(s.elapsed)
		if got := countAdmitted(l, "acme", s.rate, s.send); got != s.want {
			t.Errorf("step %d: %d of %d requests allowed, want %d", i, got, s.send, s.want)
		}
	}
}

func TestLimiter_isolatesOrganizations(t *testing.T) {
	l, _ := newTestLimiter()
	countAdmitted(l, "noisy", 10, 10_000)
	if got := countAdmitted(l, "quiet", 10, 20); got != 20 {
		t.Errorf("%d of 20 requests allowed while another organization is over its limit", got)
	}
}

func TestLimiter_returnsSufficientWaitTime(t *testing.T) {
	l, clock := newTestLimiter()
	countAdmitted(l, "acme", 2, 4)
	wait := l.Admit(context.Background(), "acme", 2)
	if wait <= 0 || wait > time.Second {
		t.Fatalf("wait = %v, want more than 0 and at most 1s", wait)
	}
	clock.advance(wait)
	if again := l.Admit(context.Background(), "acme", 2); again != 0 {
		t.Errorf("wait = %v after the returned time has passed, want 0", again)
	}
}

func TestLimiter_limitsNumberOfBuckets(t *testing.T) {
	l, clock := newTestLimiter()
	for i := range 200_000 {
		if i%1000 == 0 {
			clock.advance(time.Second)
		}
		_ = l.Admit(context.Background(), fmt.Sprint("org-", i), 100)
	}
	if n := len(l.fullAt); n > 3*sweepMin {
		t.Errorf("%d buckets are stored for 1,000 active organizations", n)
	}
	var nilLimiter *Limiter
	if nilLimiter.Admit(context.Background(), "acme", 1) != 0 {
		t.Error("a nil limiter rejected a request")
	}
}

// The delay before a rejection ends early if the client disconnects. At most maxDelayed rejections are delayed at a
// time.
func TestLimiter_delaysRejections(t *testing.T) {
	l, _ := newTestLimiter()
	l.pause = time.Hour
	countAdmitted(l, "acme", 1, 2)
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for range 100 {
		wg.Go(func() {
			if l.Admit(ctx, "acme", 1) == 0 {
				t.Error("a request over the limit was allowed")
			}
		})
	}
	wait.Until(t, "all 100 rejections are delayed", func() bool { return l.delayed.Load() >= 100 })
	cancel()
	wg.Wait()
	l.delayed.Add(maxDelayed)
	if l.Admit(t.Context(), "acme", 1) == 0 { // too many rejections are already delayed, so this call returns immediately
		t.Error("a request over the limit was allowed")
	}
	if n := l.delayed.Load(); n != maxDelayed {
		t.Errorf("%d rejections are still delayed at the end", n-maxDelayed)
	}
}

func TestLimiter_enforcesLimitUnderConcurrency(t *testing.T) {
	l, _ := newTestLimiter()
	var allowed atomic.Int64
	var wg sync.WaitGroup
	for range 32 {
		wg.Go(func() { allowed.Add(int64(countAdmitted(l, "acme", 100, 1000))) })
	}
	wg.Wait()
	if allowed.Load() != 200 {
		t.Errorf("%d requests allowed with a stopped clock, want 200", allowed.Load())
	}
}

func BenchmarkLimiter(b *testing.B) {
	l := New(time.Now, prometheus.NewRegistry())
	b.ReportAllocs()
	for b.Loop() {
		_ = l.Admit(context.Background(), "acme", 1_000_000)
	}
}

// Throttles apply to each client network separately. All of a customer's IPv6 addresses count as one network.
func TestLimiter_throttlesByNetwork(t *testing.T) {
	l, clock := newTestLimiter()
	flood := func(address string) (allowed int) {
		for range 2 * Start.burst {
			if l.Charge(address, Start) == 0 {
				allowed++
			}
		}
		return allowed
	}
	if allowed := flood("192.0.2.1"); allowed != Start.burst {
		t.Errorf("%d requests allowed, want %d", allowed, Start.burst)
	}
	if allowed := flood("192.0.2.2"); allowed != Start.burst {
		t.Errorf("%d requests allowed from another address", allowed)
	}
	flood("2001:db8::1")
	if l.Charge("2001:db8::2", Start) == 0 {
		t.Error("two addresses in the same /64 have separate limits")
	}
	for network := range siteLimitFactor {
		flood(fmt.Sprintf("2001:db8:0:%x::1", network+1))
	}
	if l.Charge("2001:db8:0:ffff::1", Start) == 0 {
		t.Error("a /48 site has no overall limit")
	}
	if l.Peek("2001:db8:0:ffff::1", Start) <= 0 {
		t.Error("Peek reports no wait for a site that has exhausted its limit")
	}
	if l.Charge("2001:db8:1::1", Start) != 0 {
		t.Error("one site's requests count against another site")
	}
	if l.Charge("192.0.2.1", Failure) != 0 {
		t.Error("one throttle's requests count against another throttle")
	}
	clock.advance(Start.interval)
	if l.Charge("192.0.2.1", Start) != 0 {
		t.Error("a request was rejected after the bucket refilled")
	}
}
