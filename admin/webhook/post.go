package webhook

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Payload is the content of one POST.
type Payload struct {
	ID   string // the same each time it is tried
	Body []byte
}

// Response is a receiver's response.
type Response struct {
	Status     int
	RetryAfter time.Duration // from Retry-After; 0: not given
	Location   string        // the target of a redirect, which is not followed
}

// Post makes one attempt, signed with each key, and returns the response, or an error if there was none. The error never contains the
// address, which may hold a password.
func Post(ctx context.Context, client *http.Client, address string, keys []Key, now time.Time, payload Payload) (Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(payload.Body))
	if err != nil {
		return Response{}, errors.New("the address cannot be read")
	}
	request.Header.Set("Content-Type", "application/json")
	sign(request.Header, keys, now, payload)
	response, err := client.Do(request)
	if err != nil {
		if wrapped, ok := errors.AsType[*url.Error](err); ok {
			err = wrapped.Err
		}
		return Response{}, err
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, 64<<10)) // so that the connection can be used again
	return Response{Status: response.StatusCode, RetryAfter: parseRetryAfter(response.Header, now), Location: redirectTarget(response)}, nil
}

// parseRetryAfter reads seconds or a date (RFC 9110 §10.2.3). A date is compared with that of the answer: the receiver's clock may be wrong.
func parseRetryAfter(header http.Header, now time.Time) time.Duration {
	value := strings.TrimSpace(header.Get("Retry-After"))
	if seconds, err := strconv.ParseUint(value, 10, 63); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(min(seconds, uint64(day/time.Second))) * time.Second //nolint:gosec // a day at most
	}
	until, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	if date, err := http.ParseTime(header.Get("Date")); err == nil {
		now = date
	}
	return max(until.Sub(now), 0)
}

const day = 24 * time.Hour

// redirectTarget returns the target of a redirect, without parts that may be secret.
func redirectTarget(response *http.Response) string {
	if response.StatusCode/100 != 3 {
		return ""
	}
	to, err := response.Location()
	if err != nil {
		return ""
	}
	return (&url.URL{Scheme: to.Scheme, Host: to.Host, Path: to.Path}).String()
}
