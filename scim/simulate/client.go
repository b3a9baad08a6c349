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

// httpBehavior describes an IdP's request headers, timeouts and retries.
type httpBehavior struct {
	userAgent         string // empty to send no User-Agent
	accept            string
	contentType       string        // Content-Type of request bodies
	alwaysContentType bool          // also send Content-Type on requests without a body
	headers           []parameter   // additional headers
	spaceAsPlus       bool          // encode spaces in queries as "+"
	timeout           time.Duration // timeout of each attempt
	maxAttempts       int           // maximum attempts per request; if all fail, the task is retried in the next round of tasks
	retryDelay        time.Duration // delay before the first retry; doubles with each retry
	throttleDelay     time.Duration // delay after a 429 response without Retry-After; if 0, the normal backoff is used
	ignoresRetryAfter bool
}

// scimClient sends requests the way a particular IdP does. It also limits the concurrency and rate of requests.
type scimClient struct {
	httpBehavior
	base       string
	token      seal.Secret
	httpClient *http.Client
	slots      chan struct{} // semaphore that limits the requests in flight
	limiter    *rateLimiter
	maxWait    time.Duration
	stats      *requestStats
}

// response is the server's final response to a request, after any retries.
type response struct {
	status int
	body   []byte
	// retried is true if an earlier attempt ended without a definitive response. That attempt may still have taken
	// effect, so a retried DELETE can return 404.
	retried bool
}

const maxResponseBytes = 128 << 20

// isSuccess reports whether the status is 2xx.
func (resp *response) isSuccess() bool { return resp.status >= 200 && resp.status < 300 }

// decodeResource decodes the body as a JSON object. An empty body yields an empty resource.
func (resp *response) decodeResource() (resource, error) {
	if len(resp.body) == 0 {
		return resource{}, nil
	}
	var r resource
	if err := json.Unmarshal(resp.body, &r); err != nil {
		return nil, fmt.Errorf("response with status %d is not a JSON object: %w", resp.status, err)
	}
	return r, nil
}

// errorDetail returns the type and detail of a SCIM error (RFC 7644 §3.12). For any other response, it returns the start of
// the body.
func (resp *response) errorDetail() string {
	var e struct{ Detail, ScimType string }
	if json.Unmarshal(resp.body, &e) == nil && e.Detail != "" {
		return strings.TrimSpace(e.ScimType + " " + e.Detail)
	}
	return string(resp.body[:min(len(resp.body), 120)])
}

// errUnavailable indicates a temporary failure that a retry may fix. This covers connection errors, timeouts, 429
// responses, and all 5xx responses except 501.
var errUnavailable = errors.New("server unavailable")

// send sends a request and retries until it gets a definitive response. If all attempts fail, the error wraps
// errUnavailable. A POST is sent only once, because only the caller can check whether it took effect and decide whether
// to retry.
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

// waitForRetry waits before the next attempt. It uses either the delay that the server requested or the IdP's own
// backoff.
func (c *scimClient) waitForRetry(ctx context.Context, attempt int, retryAfter time.Duration) error {
	return pause.For(ctx, c.backoffDelay(attempt, retryAfter))
}

func (c *scimClient) backoffDelay(attempt int, retryAfter time.Duration) time.Duration {
	wait := c.retryDelay << min(attempt-1, 16)
	if retryAfter > 0 && !c.ignoresRetryAfter {
		wait = retryAfter
	}
	return min(wait, c.maxWait)
}

// sendOnce makes a single attempt. If the request should be retried, it returns an error and the delay from
// Retry-After, if any.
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
		return response{}, c.parseRetryAfter(resp.status, header), fmt.Errorf("%w: %d %s", errUnavailable, resp.status,
			resp.errorDetail())
	}
	return resp, 0, nil
}

// parseRetryAfter returns the delay in the Retry-After header. For a 429 response without a usable header, it returns
// throttleDelay. Only whole seconds are supported, although RFC 9110 §10.2.3 also allows dates.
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
		return response{}, nil, fmt.Errorf("cannot read the response body: %w", err)
	}
	return response{status: resp.StatusCode, body: raw}, resp.Header, nil
}

// setHeaders sets the IdP's headers on req. An empty User-Agent stops net/http from sending its default one.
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

// readBody reads and decompresses a response body. Some IdPs set Accept-Encoding explicitly, which turns off automatic
// decompression in net/http.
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
		err = fmt.Errorf("body is larger than %d bytes", maxResponseBytes)
	}
	return raw, err
}
