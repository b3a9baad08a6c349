package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/internal/message"
	"domicile/internal/ui"
	"domicile/scim"
)

// httpError is an error that is ready to be written as a response. Except for cause, it contains only what the client
// may see.
type httpError struct {
	status     int
	kind       directory.Kind // 0 for errors of the HTTP layer, such as 405 and 415
	title      string
	field      string
	detail     string
	message    message.Message    // translatable form of detail; zero if detail has no format string
	also       []*directory.Error // further errors in the same request
	retryAfter time.Duration
	scimType   string // set only for SCIM errors
	challenge  string // overrides the default WWW-Authenticate value
	cause      error  // logged if the error is internal
	preview    *api.AccessPreview
}

// Error implements error.
func (he *httpError) Error() string { return he.title + ": " + he.detail }

// Unwrap returns the cause.
func (he *httpError) Unwrap() error { return he.cause }

// translate returns the detail as a sentence in the reader's language.
func (he *httpError) translate(l *ui.Language) string {
	if he.message.String() != he.detail { // The detail has no format string, or it was replaced.
		return ui.ToSentence(l.TranslateText(he.detail))
	}
	return ui.ToSentence(l.Translate(he.message))
}

// additionalErrors returns the request's other errors in the API format.
func (he *httpError) additionalErrors() (errs []api.Fault) {
	for _, other := range he.also {
		errs = append(errs, api.Fault{Field: other.Field, Detail: other.Detail})
	}
	return errs
}

// errorStatus is the HTTP status and title for a kind of error.
type errorStatus struct {
	status int
	title  string
}

// statusByKind maps each kind of error to its HTTP status and title.
var statusByKind = map[directory.Kind]errorStatus{
	directory.KindInternal:        {http.StatusInternalServerError, "Internal error"},
	directory.KindInvalid:         {http.StatusBadRequest, "Invalid request"},
	directory.KindNotFound:        {http.StatusNotFound, "Not found"},
	directory.KindConflict:        {http.StatusConflict, "Conflict"},
	directory.KindStale:           {http.StatusPreconditionFailed, "Modified by someone else"},
	directory.KindUnauthenticated: {http.StatusUnauthorized, "Not authenticated"},
	directory.KindForbidden:       {http.StatusForbidden, "Not allowed"},
	directory.KindTooLarge:        {http.StatusRequestEntityTooLarge, "Too large"},
	directory.KindUnavailable:     {http.StatusServiceUnavailable, "Temporarily unavailable"},
	directory.KindExpired:         {http.StatusServiceUnavailable, "Temporarily unavailable"},
	directory.KindReplayed:        {http.StatusConflict, "Already used"},
	directory.KindGone:            {http.StatusGone, "No longer available"},
	directory.KindMoved:           {http.StatusMisdirectedRequest, "Moved"},
}

// toHTTPError converts any error to a protocol-independent httpError. Errors of unknown types are treated as internal,
// and their text is never sent to the client.
func toHTTPError(err error) *httpError {
	if he, ok := errors.AsType[*httpError](err); ok {
		return he
	}
	if e, ok := errors.AsType[*openapi.StatusError](err); ok {
		return &httpError{status: e.Status, title: http.StatusText(e.Status), detail: e.Detail}
	}
	if e, ok := errors.AsType[*directory.Error](err); ok {
		he := fromDirectoryError(e)
		if outdated, ok := errors.AsType[*api.StalePreviewError](err); ok {
			he.preview = &outdated.Preview
		}
		return he
	}
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return fromDirectoryError(directory.Errorf(directory.KindTooLarge, "",
			"the request body must be at most %d bytes", tooLarge.Limit))
	}
	switch {
	case errors.Is(err, context.Canceled): // the client disconnected and will not see the response
		return &httpError{status: http.StatusRequestTimeout, title: http.StatusText(http.StatusRequestTimeout)}
	case errors.Is(err, context.DeadlineExceeded):
		return fromDirectoryError(directory.Unavailable(time.Second, err, "the request timed out"))
	}
	return fromDirectoryError(&directory.Error{Kind: directory.KindInternal, Err: err})
}

func fromDirectoryError(e *directory.Error) *httpError {
	v, known := statusByKind[e.Kind]
	if !known {
		e, v = &directory.Error{Kind: directory.KindInternal, Err: e}, statusByKind[directory.KindInternal]
	}
	if e.Kind == directory.KindTooLarge && e.RetryAfter > 0 { // a rate limit, not a size limit
		v = errorStatus{http.StatusTooManyRequests, http.StatusText(http.StatusTooManyRequests)}
	}
	he := &httpError{
		status: v.status, kind: e.Kind, title: v.title, field: e.Field, detail: e.Detail, message: e.Message(), also: e.Also,
		retryAfter: e.RetryAfter, cause: e.Err,
	}
	if e.Kind == directory.KindInternal {
		he.field = ""
		he.detail = "an internal error occurred; include the reference (request ID) when you report it"
		he.cause = e
	}
	if he.status == http.StatusServiceUnavailable && he.detail == "" {
		he.detail = "try again in a moment"
	}
	return he
}

// toSCIMHTTPError is like toHTTPError, but lets package scim choose the status, scimType and detail that SCIM clients
// expect.
func toSCIMHTTPError(err error) *httpError {
	he := toHTTPError(err)
	if he.kind == 0 || he.status == http.StatusRequestEntityTooLarge {
		return he // an error of the HTTP layer
	}
	scimErr := scim.ToError(err)
	he.status = scimErr.Status
	he.scimType = scimErr.ScimType
	he.detail = scimErr.Detail
	he.challenge = scimErr.Challenge
	he.retryAfter = time.Duration(scimErr.RetryAfter) * time.Second
	if he.kind == directory.KindInternal && scimErr.Status != http.StatusInternalServerError {
		// the SCIM engine rejected the request, so this is not an internal error
		he.kind, he.cause = kindForStatus(scimErr.Status), nil
	}
	return he
}

// kindForStatus returns the error kind that corresponds to an HTTP status. It is used to log errors that have a status
// but no kind.
func kindForStatus(status int) directory.Kind {
	for kind, v := range statusByKind {
		if v.status == status && kind != directory.KindExpired && kind != directory.KindReplayed {
			return kind
		}
	}
	if status < http.StatusInternalServerError {
		return directory.KindInvalid
	}
	return directory.KindInternal
}
