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

// Trouble is the kind of a provider's failure.
type Trouble uint8

// The troubles.
const (
	// Down is no response, or a temporary error.
	Down Trouble = iota
	// Unreadable is an unexpected response: a web page, an oversized body, another issuer's document.
	Unreadable
	// Refused is a rejection.
	Refused
)

// Error describes an unusable response. Its text and measures contain none of the provider's text.
type Error struct {
	Trouble Trouble
	Status  int    // 0: there was no answer
	Media   string // type of the answer; empty: none, or no proper one
	Bytes   int    // that were read
	Code    string // with which a token endpoint refused (RFC 6749 §5.2): of the provider, as Words
	Words   string // error_description: to be compared with what providers are known to say, never to be shown or logged
	Cause   error
}

// Error says what happened.
func (e *Error) Error() string {
	text := "the identity provider " + [...]string{"does not answer", "gave an answer that cannot be read", "refused"}[e.Trouble]
	if e.Cause != nil {
		text += ": " + e.Cause.Error()
	}
	return text
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// Measures describes the response in numbers, for logs and for the owner.
func (e *Error) Measures() []slog.Attr {
	if e.Status == 0 {
		return nil
	}
	measures := []slog.Attr{slog.Int("status", e.Status), slog.Int("bytes", e.Bytes)}
	if e.Media != "" {
		measures = append(measures, slog.String("content_type", e.Media))
	}
	return measures
}

// answer is what a provider answered, read to its end.
type answer struct {
	status int
	header http.Header
	body   []byte
}

// fail makes an error of an answer.
func (a *answer) fail(trouble Trouble, cause error) *Error {
	return &Error{Trouble: trouble, Status: a.status, Media: mediaOf(a.header), Bytes: len(a.body), Cause: cause}
}

// trouble classifies a status by whether a retry may help.
func (a *answer) trouble(otherwise Trouble) Trouble {
	switch {
	case a.status >= http.StatusInternalServerError, a.status == http.StatusTooManyRequests, a.status == http.StatusRequestTimeout:
		return Down
	default:
		return otherwise
	}
}

// mark is what some programs put before UTF-8 text.
var mark = []byte("\xef\xbb\xbf")

// read reads a response, whatever its content type.
func read(resp *http.Response) (*answer, error) {
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	a := &answer{resp.StatusCode, resp.Header, bytes.TrimPrefix(body, mark)}
	switch {
	case errors.Is(err, errTooLarge), errors.Is(err, egress.ErrTooLarge):
		return nil, a.fail(Unreadable, err)
	case err != nil:
		return nil, a.fail(Down, err)
	}
	return a, nil
}

const maxMedia = 60

// mediaOf returns the media type of an answer if it looks like one.
func mediaOf(header http.Header) string {
	media, _, err := mime.ParseMediaType(header.Get("Content-Type"))
	odd := func(r rune) bool { return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789/+-.", r) }
	if err != nil || len(media) > maxMedia || strings.ContainsFunc(media, odd) {
		return ""
	}
	return media
}
