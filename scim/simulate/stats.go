package simulate

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"domicile/internal/pause"
)

// rateLimiter spaces requests evenly over time. A nil rateLimiter imposes no limit.
type rateLimiter struct {
	mu       sync.Mutex
	interval time.Duration
	next     time.Time // guarded by mu
}

func newRateLimiter(perSecond float64) *rateLimiter {
	if perSecond <= 0 {
		return nil
	}
	return &rateLimiter{interval: time.Duration(float64(time.Second) / perSecond)}
}

// wait blocks until the next request may be sent.
func (p *rateLimiter) wait(ctx context.Context) error {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	now := time.Now()
	slot := p.next
	if slot.Before(now) {
		slot = now
	}
	p.next = slot.Add(p.interval)
	p.mu.Unlock()
	return pause.For(ctx, time.Until(slot))
}

// Count is the number of requests with a given method and response status. Status 0 means that there was no response.
type Count struct {
	Method string `json:"method"`
	Status int    `json:"status"`
	Count  int    `json:"count"`
}

// Latency summarizes request durations, measured from the first byte sent to the last byte read.
type Latency struct {
	P50 time.Duration `json:"p50_ns"`
	P99 time.Duration `json:"p99_ns"`
	Max time.Duration `json:"max_ns"`
}

type countKey struct {
	method string
	status int
}

// requestStats collects request counts and latencies.
type requestStats struct {
	mu        sync.Mutex
	counts    map[countKey]int // mu guards this field and the ones below
	latencies []time.Duration
	retries   int
}

func (t *requestStats) record(method string, status int, latency time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counts[countKey{method, status}]++
	t.latencies = append(t.latencies, latency)
}

func (t *requestStats) recordRetry() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.retries++
}

// requestCount returns the number of requests sent so far.
func (t *requestStats) requestCount() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.latencies)
}

// fillReport copies the statistics to r.
func (t *requestStats) fillReport(r *Report) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r.Requests, r.Retries = len(t.latencies), t.retries
	r.Counts = []Count{}
	for k, n := range t.counts {
		r.Counts = append(r.Counts, Count{k.method, k.status, n})
	}
	slices.SortFunc(r.Counts, func(a, b Count) int {
		return strings.Compare(fmt.Sprintf("%s %03d", a.Method, a.Status), fmt.Sprintf("%s %03d", b.Method, b.Status))
	})
	if len(t.latencies) == 0 {
		return
	}
	slices.Sort(t.latencies)
	quantile := func(q float64) time.Duration { return t.latencies[int(q*float64(len(t.latencies)-1))] }
	r.Latency = Latency{P50: quantile(0.5), P99: quantile(0.99), Max: quantile(1)}
}
