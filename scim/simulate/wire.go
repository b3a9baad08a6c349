package simulate

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"domicile/internal/pause"
	"domicile/internal/seal"
)

// httpBehavior is how a provider's requests look and how patient it is.
type httpBehavior struct {
	userAgent         string // User-Agent; empty: none at all
	accept            string
	contentType       string        // of bodies
	alwaysContentType bool          // the Content-Type goes with requests without a body, too
	headers           []parameter   // further headers
	spaceAsPlus       bool          // blanks in queries are "+"
	timeout           time.Duration // of one request
	maxAttempts       int           // of one request, before the object has to wait for its next turn
	retryDelay        time.Duration // before the second try; doubles
	throttleDelay     time.Duration // after a 429 without Retry-After; 0: as after any other failure
	ignoresRetryAfter bool          // to Retry-After
}

// scimClient sends requests in one provider's manner: at most so many at once, at most so many a second.
type scimClient struct {
	httpBehavior
	base       string
	token      seal.Secret
	httpClient *http.Client
	slots      chan struct{} // one is taken by each request under way
	limiter    *rateLimiter
	maxWait    time.Duration
	stats      *requestStats
}

// response is what a server said at last.
type response struct {
	status int
	body   []byte
	// retried: an earlier try ended without a clear answer, so that this one may be told about its own doing.
	retried bool
}

const maxResponseBytes = 128 << 20 // bytes

// ok reports whether the server did what it was asked.
func (resp *response) ok() bool { return resp.status >= 200 && resp.status < 300 }

// resource reads the body, which may be empty.
func (resp *response) resource() (resource, error) {
	if len(resp.body) == 0 {
		return resource{}, nil
	}
	var r resource
	if err := json.Unmarshal(resp.body, &r); err != nil {
		return nil, fmt.Errorf("status %d with a body that is no JSON object: %w", resp.status, err)
	}
	return r, nil
}

// detail is the explanation of a SCIM error (RFC 7644 §3.12), or the start of what came in its place.
func (resp *response) detail() string {
	var e struct{ Detail, ScimType string }
	if json.Unmarshal(resp.body, &e) == nil && e.Detail != "" {
		return strings.TrimSpace(e.ScimType + " " + e.Detail)
	}
	return string(resp.body[:min(len(resp.body), 120)])
}

// errUnavailable wraps what a later try may find better: no connection, no answer in time, 429 and 5xx.
var errUnavailable = errors.New("the server did not do it")

// send sends a request until there is a clear answer or the provider's patience ends (errUnavailable). A POST is sent once:
// whether it may be sent again is for those to say who can look whether it was done.
func (c *scimClient) send(ctx context.Context, r request) (response, error) {
	retried := false
	for attempt := 1; ; attempt++ {
		resp, retryAfter, err := c.sendOnce(ctx, r)
		if err == nil {
			resp.retried = retried
			return resp, nil
		}
		if ctx.Err() != nil {
			return response{}, ctx.Err()
		}
		retried = true
		if r.method == http.MethodPost || attempt >= c.maxAttempts {
			if r.method == http.MethodPost {
				err = errors.Join(err, c.waitForRetry(ctx, 1, retryAfter))
			}
			return response{}, err
		}
		if err := c.waitForRetry(ctx, attempt, retryAfter); err != nil {
			return response{}, err
		}
		c.stats.recordRetry()
	}
}

// waitForRetry waits before the next try: what the server asked for, or what the provider does by itself.
func (c *scimClient) waitForRetry(ctx context.Context, attempt int, retryAfter time.Duration) error {
	return pause.For(ctx, c.backoff(attempt, retryAfter))
}

func (c *scimClient) backoff(attempt int, retryAfter time.Duration) time.Duration {
	wait := c.retryDelay << min(attempt-1, 16)
	if retryAfter > 0 && !c.ignoresRetryAfter {
		wait = retryAfter
	}
	return min(wait, c.maxWait)
}

// sendOnce sends a request one time. What is worth another try is an error, with the server's Retry-After where it sent one.
func (c *scimClient) sendOnce(ctx context.Context, r request) (response, time.Duration, error) {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return response{}, 0, ctx.Err()
	}
	if err := c.limiter.wait(ctx); err != nil {
		return response{}, 0, err
	}
	start := time.Now()
	resp, header, err := c.roundTrip(ctx, r)
	if ctx.Err() == nil {
		c.stats.record(r.method, resp.status, time.Since(start))
	}
	switch {
	case err != nil:
		return response{}, 0, fmt.Errorf("%w: %w", errUnavailable, err)
	case resp.status == http.StatusTooManyRequests || resp.status >= 500 && resp.status != http.StatusNotImplemented:
		return response{}, c.parseRetryAfter(resp.status, header), fmt.Errorf("%w: %d %s", errUnavailable, resp.status, resp.detail())
	}
	return resp, 0, nil
}

// parseRetryAfter is how long the server wants to be left alone; only whole seconds are understood (RFC 9110 §10.2.3 has dates, too).
func (c *scimClient) parseRetryAfter(status int, header http.Header) time.Duration {
	if seconds, err := strconv.Atoi(header.Get("Retry-After")); err == nil && seconds > 0 {
		return time.Duration(seconds) * time.Second
	}
	if status == http.StatusTooManyRequests {
		return c.throttleDelay
	}
	return 0
}

func (c *scimClient) roundTrip(ctx context.Context, r request) (response, http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	var body io.Reader
	if r.body != nil {
		raw, err := json.Marshal(r.body)
		if err != nil {
			return response{}, nil, err
		}
		body = bytes.NewReader(raw)
	}
	req, err := http.NewRequestWithContext(ctx, r.method, c.base+r.requestURI(c.spaceAsPlus), body)
	if err != nil {
		return response{}, nil, err
	}
	c.setHeaders(req)
	resp, err := c.httpClient.Do(req)
	if err != nil {
		return response{}, nil, err
	}
	defer resp.Body.Close()
	raw, err := readBody(resp)
	if err != nil {
		return response{}, nil, fmt.Errorf("the answer broke off: %w", err)
	}
	return response{status: resp.StatusCode, body: raw}, resp.Header, nil
}

// setHeaders gives a request the provider's headers. An empty User-Agent keeps the client from naming itself.
func (c *scimClient) setHeaders(req *http.Request) {
	req.Header.Set("Authorization", "Bearer "+c.token.Reveal())
	req.Header.Set("User-Agent", c.userAgent)
	req.Header.Set("Accept", c.accept)
	for _, h := range c.headers {
		req.Header.Set(h.name, h.value)
	}
	if req.Body != nil || c.alwaysContentType {
		req.Header.Set("Content-Type", c.contentType)
	}
}

// readBody reads an answer. Who asks for gzip by name, as some providers do, must unpack it.
func readBody(resp *http.Response) ([]byte, error) {
	var body io.Reader = resp.Body
	if resp.Header.Get("Content-Encoding") == "gzip" {
		zr, err := gzip.NewReader(resp.Body)
		if err != nil {
			return nil, err
		}
		body = zr
	}
	raw, err := io.ReadAll(io.LimitReader(body, maxResponseBytes+1))
	if err == nil && len(raw) > maxResponseBytes {
		err = fmt.Errorf("more than %d bytes", maxResponseBytes)
	}
	return raw, err
}
