package dev

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"domicile/test/region"
)

// maxBufferedBodySize is the maximum size of a buffered request body, in bytes. Bodies are buffered so that requests
// can be retried on another node.
const maxBufferedBodySize = 16 << 20

// balancer distributes requests round-robin over the ready nodes of a region. It retries on the next node if it cannot
// connect, or if a GET or HEAD request fails.
type balancer struct {
	targets   []*target
	next      atomic.Uint64
	transport *http.Transport
}

type target struct {
	*region.Node
	up atomic.Bool
}

func newBalancer(nodes []*region.Node) *balancer {
	b := &balancer{transport: &http.Transport{
		DialContext:         (&net.Dialer{Timeout: time.Second}).DialContext,
		MaxIdleConnsPerHost: 256,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
	}}
	for _, node := range nodes {
		b.targets = append(b.targets, &target{Node: node})
	}
	return b
}

// handler returns a reverse proxy that forwards requests through b.
func (b *balancer) handler(logger *slog.Logger) http.Handler {
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", "region"
			r.Out.Host = r.In.Host
			r.Out.URL.RawQuery = r.In.URL.RawQuery // pass the query unchanged, so that the node reports any errors in it
			r.SetXForwarded()
		},
		Transport:     b,
		FlushInterval: -1,
		ErrorLog:      slog.NewLogLogger(logger.Handler(), slog.LevelDebug),
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, _ error) {
			w.Header().Set("Retry-After", "1")
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, `{"title":"Service Unavailable","status":503,"detail":"no node is available; try again"}`)
		},
	}
}

// RoundTrip implements http.RoundTripper. It tries each node at most once, starting with the ready ones.
func (b *balancer) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		buffered, err := io.ReadAll(io.LimitReader(r.Body, maxBufferedBodySize+1))
		if err != nil {
			return nil, err
		}
		if len(buffered) > maxBufferedBodySize {
			r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(buffered), r.Body))
			t := b.nextTargets()[0]
			return b.send(r, t)
		}
		body = buffered
	}
	var lastErr error
	for _, t := range b.nextTargets() {
		attempt := r.Clone(r.Context())
		if body != nil {
			attempt.Body = io.NopCloser(bytes.NewReader(body))
			attempt.ContentLength = int64(len(body))
		}
		resp, err := b.send(attempt, t)
		if err == nil {
			return resp, nil
		}
		lastErr = err
		if r.Context().Err() != nil || !isDialError(err) && r.Method != http.MethodGet && r.Method != http.MethodHead {
			return nil, err
		}
		t.up.Store(false)
	}
	return nil, lastErr
}

func (b *balancer) send(r *http.Request, t *target) (*http.Response, error) {
	r.URL.Host = strings.TrimPrefix(t.URL, "http://")
	return b.transport.RoundTrip(r)
}

// nextTargets returns the targets to try for one request: the ready ones in round-robin order, followed by the others.
func (b *balancer) nextTargets() []*target {
	turn := int(b.next.Add(1) % uint64(len(b.targets)))
	var ready, others []*target
	for i := range b.targets {
		t := b.targets[(turn+i)%len(b.targets)]
		if t.up.Load() {
			ready = append(ready, t)
		} else {
			others = append(others, t)
		}
	}
	return append(ready, others...)
}

func isDialError(err error) bool {
	var op *net.OpError
	return errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &op) && op.Op == "dial"
}

// pollReadiness polls the readiness of the targets until ctx is canceled.
func (b *balancer) pollReadiness(ctx context.Context) {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		for _, t := range b.targets {
			probeCtx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
			t.up.Store(t.IsReady(probeCtx))
			cancel()
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
