package webhook

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Payload is the content of one webhook request.
type Payload struct {
	ID     string // stays the same across retries
	Body   []byte
	Header http.Header // optional; can replace the default Content-Type
}

// Response holds the relevant parts of a receiver's response.
type Response struct {
	Status     int
	RetryAfter time.Duration // zero if there was no Retry-After header
	Location   string        // target of a redirect; redirects are not followed
	ErrorCode  int           // the number in the field "code" of a failure's JSON body, as Splunk sends it; 0 if there is none
}

// Post sends a payload once, signed with each of the keys. It returns an error only if there was no response. The error
// never contains the URL, which may include a password.
func Post(
	ctx context.Context, client *http.Client, address string, keys []Key, now time.Time, payload Payload,
) (Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(payload.Body))
	if err != nil {
		return Response{}, errors.New("invalid webhook URL")
	}
	request.Header.Set("Content-Type", "application/json")
	maps.Copy(request.Header, payload.Header)
	sign(request.Header, keys, now, payload)
	response, err := client.Do(request)
	if err != nil {
		if wrapped, ok := errors.AsType[*url.Error](err); ok {
			err = wrapped.Err
		}
		return Response{}, err
	}
	// The body of a success must not delay the next event. net/http briefly drains it in the background, to reuse the connection.
	defer response.Body.Close()
	result := Response{Status: response.StatusCode, RetryAfter: parseRetryAfter(response.Header, now), Location: redirectTarget(response)}
	if response.StatusCode >= http.StatusBadRequest {
		body, _ := io.ReadAll(io.LimitReader(response.Body, 64<<10))
		result.ErrorCode = parseErrorCode(body)
	}
	return result, nil
}

// parseRetryAfter parses a Retry-After header, which holds a number of seconds or a date (RFC 9110 §10.2.3). A date is
// interpreted relative to the response's Date header, because the receiver's clock may be wrong.
func parseRetryAfter(header http.Header, now time.Time) time.Duration {
	value := strings.TrimSpace(header.Get("Retry-After"))
	if seconds, err := strconv.ParseUint(value, 10, 63); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(min(seconds, uint64(day/time.Second))) * time.Second // capped at a day, so it cannot overflow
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

// redirectTarget returns the target of a redirect without its user info, query and fragment, which may contain secrets.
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
