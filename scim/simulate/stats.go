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
func (r *rateLimiter) wait(ctx context.Context) error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	now := time.Now()
	slot := r.next
	if slot.Before(now) {
		slot = now
	}
	r.next = slot.Add(r.interval)
	r.mu.Unlock()
	return pause.For(ctx, time.Until(slot))
}

// RequestCount is the number of requests with a given method and response status. Status 0 means that there was no response.
type RequestCount struct {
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
	counts    map[countKey]int // guarded by mu, as are the fields below
	latencies []time.Duration
	retries   int
}

func (s *requestStats) record(method string, status int, latency time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts[countKey{method, status}]++
	s.latencies = append(s.latencies, latency)
}

func (s *requestStats) recordRetry() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retries++
}

// requestCount returns the number of requests sent so far.
func (s *requestStats) requestCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.latencies)
}

// fillReport copies the statistics to r.
func (s *requestStats) fillReport(r *Report) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r.Requests, r.Retries = len(s.latencies), s.retries
	r.Counts = []RequestCount{}
	for k, n := range s.counts {
		r.Counts = append(r.Counts, RequestCount{k.method, k.status, n})
	}
	slices.SortFunc(r.Counts, func(a, b RequestCount) int {
		return strings.Compare(fmt.Sprintf("%s %03d", a.Method, a.Status), fmt.Sprintf("%s %03d", b.Method, b.Status))
	})
	if len(s.latencies) == 0 {
		return
	}
	slices.Sort(s.latencies)
	quantile := func(q float64) time.Duration { return s.latencies[int(q*float64(len(s.latencies)-1))] }
	r.Latency = Latency{P50: quantile(0.5), P99: quantile(0.99), Max: quantile(1)}
}
