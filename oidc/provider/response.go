package provider

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"strings"

	"domicile/internal/egress"
)

// ErrorKind classifies a failed request to an identity provider.
type ErrorKind uint8

// Kinds of errors.
const (
	// Unavailable means that the identity provider did not respond or returned a temporary error.
	Unavailable ErrorKind = iota
	// InvalidResponse means that the response was unusable, such as an HTML page, an oversized body or another issuer's
	// document.
	InvalidResponse
	// Rejected means that the identity provider rejected the request.
	Rejected
)

// Error describes a failed request to an identity provider. The error message and log attributes never include the Code
// field, the Description field or the response body.
type Error struct {
	Kind        ErrorKind
	Status      int    // HTTP status; 0 if there was no response
	MediaType   string // empty if the Content-Type is missing or malformed
	Bytes       int    // number of body bytes read
	Code        string // error code from the token endpoint (RFC 6749 §5.2); untrusted input
	Description string // untrusted error_description; it may quote the request, so never put it in the node's log
	Cause       error
}

// Error implements the error interface.
func (e *Error) Error() string {
	text := "the identity provider " + [...]string{
		"is unreachable", "returned an invalid response", "rejected the request",
	}[e.Kind]
	if e.Cause != nil {
		text += ": " + e.Cause.Error()
	}
	return text
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// LogAttrs returns the status, size and media type of the response. These values are logged and shown to the
// organization's owner. The result is nil if there was no response.
func (e *Error) LogAttrs() []slog.Attr {
	if e.Status == 0 {
		return nil
	}
	attrs := []slog.Attr{slog.Int("status", e.Status), slog.Int("bytes", e.Bytes)}
	if e.MediaType != "" {
		attrs = append(attrs, slog.String("content_type", e.MediaType))
	}
	return attrs
}

// response is an HTTP response whose body has been read into memory.
type response struct {
	status int
	header http.Header
	body   []byte
}

// toError returns an Error that describes r.
func (r *response) toError(kind ErrorKind, cause error) *Error {
	return &Error{Kind: kind, Status: r.status, MediaType: parseMediaType(r.header), Bytes: len(r.body), Cause: cause}
}

// errorKind returns Unavailable if the status indicates that a retry may succeed. Otherwise it returns the fallback
// kind.
func (r *response) errorKind(fallback ErrorKind) ErrorKind {
	switch {
	case r.status >= http.StatusInternalServerError, r.status == http.StatusTooManyRequests,
		r.status == http.StatusRequestTimeout:
		return Unavailable
	default:
		return fallback
	}
}

// utf8BOM is the byte order mark that some servers put before UTF-8 text.
var utf8BOM = []byte("\xef\xbb\xbf")

// readResponse reads and closes the body of resp, regardless of its content type.
func readResponse(resp *http.Response) (*response, error) {
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	r := &response{resp.StatusCode, resp.Header, bytes.TrimPrefix(body, utf8BOM)}
	switch {
	case errors.Is(err, errTooLarge), errors.Is(err, egress.ErrTooLarge):
		return nil, r.toError(InvalidResponse, err)
	case err != nil:
		return nil, r.toError(Unavailable, err)
	}
	return r, nil
}

const maxMediaTypeLen = 60

// parseMediaType returns the media type in the Content-Type header, or "" if it is missing, malformed or too long.
func parseMediaType(header http.Header) string {
	media, _, err := mime.ParseMediaType(header.Get("Content-Type"))
	invalid := func(r rune) bool { return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789/+-.", r) }
	if err != nil || len(media) > maxMediaTypeLen || strings.ContainsFunc(media, invalid) {
		return ""
	}
	return media
}
