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

// ErrorKind is the kind of a provider's failure.
type ErrorKind uint8

// The troubles.
const (
	// Unavailable is no response, or a temporary error.
	Unavailable ErrorKind = iota
	// InvalidResponse is an unexpected response: a web page, an oversized body, another issuer's document.
	InvalidResponse
	// Rejected is a rejection.
	Rejected
)

// Error describes an unusable response. Its text and measures contain none of the provider's text.
type Error struct {
	Kind        ErrorKind
	Status      int    // 0: there was no answer
	MediaType   string // type of the answer; empty: none, or no proper one
	Bytes       int    // that were read
	Code        string // with which a token endpoint refused (RFC 6749 §5.2): of the provider, as Words
	Description string // error_description: to be compared with what providers are known to say, never to be shown or logged
	Cause       error
}

// Error says what happened.
func (e *Error) Error() string {
	text := "the identity provider " + [...]string{"does not answer", "gave an answer that cannot be read", "refused"}[e.Kind]
	if e.Cause != nil {
		text += ": " + e.Cause.Error()
	}
	return text
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// LogAttrs describes the response in numbers, for logs and for the owner.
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

// response is what a provider answered, read to its end.
type response struct {
	status int
	header http.Header
	body   []byte
}

// toError makes an error of an answer.
func (r *response) toError(kind ErrorKind, cause error) *Error {
	return &Error{Kind: kind, Status: r.status, MediaType: parseMediaType(r.header), Bytes: len(r.body), Cause: cause}
}

// errorKind classifies a status by whether a retry may help.
func (r *response) errorKind(fallback ErrorKind) ErrorKind {
	switch {
	case r.status >= http.StatusInternalServerError, r.status == http.StatusTooManyRequests, r.status == http.StatusRequestTimeout:
		return Unavailable
	default:
		return fallback
	}
}

// utf8BOM is what some programs put before UTF-8 text.
var utf8BOM = []byte("\xef\xbb\xbf")

// readResponse reads a response, whatever its content type.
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

// parseMediaType returns the media type of an answer if it looks like one.
func parseMediaType(header http.Header) string {
	media, _, err := mime.ParseMediaType(header.Get("Content-Type"))
	invalid := func(r rune) bool { return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789/+-.", r) }
	if err != nil || len(media) > maxMediaTypeLen || strings.ContainsFunc(media, invalid) {
		return ""
	}
	return media
}
