package provider

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/egress"
)

// Bounds of what a provider may answer.
const (
	maxDocument      = 256 << 10 // discovery document, key set, userinfo
	maxTokenResponse = 768 << 10 // tokens of people in a thousand groups
)

// Bounds of how long a provider's document is used without asking again, where the provider says so.
const (
	minTTL = 5 * time.Minute
	maxTTL = time.Duration(directory.MaxProviderTTL) * time.Microsecond
)

// endpoint names what is asked of a provider, in metrics.
type endpoint string

const (
	endpointDiscovery endpoint = "discovery"
	endpointKeys      endpoint = "keys"
	endpointToken     endpoint = "token"
	endpointUserinfo  endpoint = "userinfo"
)

var errTooLarge = errors.New("the provider's answer is too large")

// fetcher asks providers: bounded, measured, with absolute https addresses only.
type fetcher struct {
	http      *http.Client
	metrics   *Metrics
	allowHTTP bool // development: http is good enough
}

// validateEndpoint refuses what a provider must not name as an endpoint.
func (f *fetcher) validateEndpoint(address string) error {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.User != nil || u.Fragment != "" || u.Opaque != "" {
		return errors.New("endpoint is not an absolute URL")
	}
	if u.Scheme != "https" && (u.Scheme != "http" || !f.allowHTTP) {
		return errors.New("endpoint is not https")
	}
	return nil
}

// cacheLifetime returns a document's cache lifetime (RFC 9111 §4.2), within limits: a provider cannot force a request for every sign-in, and a
// key that it withdraws is dropped within a day. 0: not given.
func cacheLifetime(header http.Header) time.Duration {
	for directive := range strings.SplitSeq(strings.Join(header.Values("Cache-Control"), ","), ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(directive), "=")
		if !strings.EqualFold(name, "max-age") {
			continue
		}
		seconds, err := strconv.ParseUint(strings.Trim(value, `"`), 10, 31)
		if errors.Is(err, strconv.ErrRange) {
			return maxTTL
		}
		if err != nil {
			return 0
		}
		age, _ := strconv.ParseUint(header.Get("Age"), 10, 31) // time spent in caches; 0 if it is unreadable
		return min(max(time.Duration(seconds)*time.Second-time.Duration(age)*time.Second, minTTL), maxTTL)
	}
	return 0
}

// get asks for a document. Anything but 200 is an *Error, redirects included.
func (f *fetcher) get(ctx context.Context, e endpoint, address, bearer string) (*response, error) {
	if err := f.validateEndpoint(address); err != nil {
		return nil, &Error{Kind: InvalidResponse, Cause: err}
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, &Error{Kind: InvalidResponse, Cause: err}
	}
	if bearer != "" {
		req.Header.Set("Authorization", "Bearer "+bearer)
	}
	resp, err := f.send(req, e, maxDocument)
	if err == nil && resp.status != http.StatusOK {
		return nil, resp.toError(resp.errorKind(InvalidResponse), fmt.Errorf("status %d", resp.status))
	}
	return resp, err
}

// send sends a request and reads at most limit bytes of the answer, whatever its status. The error is an *Error.
func (f *fetcher) send(req *http.Request, e endpoint, limit int64) (*response, error) {
	req.Header.Set("Accept", "application/json")
	client := *f.http
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	start := time.Now()
	resp, err := client.Do(req)
	f.metrics.observe(e, time.Since(start))
	switch {
	case errors.Is(err, egress.ErrTooLarge): // as it was announced
		return nil, &Error{Kind: InvalidResponse, Cause: err}
	case err != nil:
		return nil, &Error{Kind: Unavailable, Cause: err}
	}
	resp.Body = &limitedBody{resp.Body, limit}
	return readResponse(resp)
}

// limitedBody fails if a body exceeds its limit, instead of truncating it silently.
type limitedBody struct {
	io.ReadCloser
	remaining int64
}

// Read implements io.Reader.
func (b *limitedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if b.remaining -= int64(n); b.remaining < 0 {
		return 0, errTooLarge
	}
	return n, err
}
