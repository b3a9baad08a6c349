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
	"domicile/service/conflict"
)

// httpError is an error that is ready to be written as a response. Everything in it except the underlying cause and the
// conflict is safe to show to the client.
type httpError struct {
	status     int
	kind       directory.Kind // 0 for HTTP-level errors such as 405 and 415
	title      string
	field      string
	detail     string
	message    message.Message    // translatable version of detail; zero if detail was not built from a format string
	others     []*directory.Error // additional errors in the same request
	retryAfter time.Duration
	scimType   string // set only for SCIM errors
	challenge  string // overrides the default WWW-Authenticate value
	cause      error  // logged if the error is internal
	preview    *api.AccessPreview
	conflict   directory.Conflict
}

// Error implements error.
func (httpErr *httpError) Error() string { return httpErr.title + ": " + httpErr.detail }

// Unwrap returns the cause.
func (httpErr *httpError) Unwrap() error { return httpErr.cause }

// translate returns the detail as a sentence in the reader's language.
func (httpErr *httpError) translate(l *ui.Language) string {
	if httpErr.message.String() != httpErr.detail {
		// the message is missing or out of date, so translate the detail text instead
		return ui.ToSentence(l.TranslateText(httpErr.detail))
	}
	return ui.ToSentence(l.Translate(httpErr.message))
}

// additionalErrors returns the request's other errors in the API format.
func (httpErr *httpError) additionalErrors(caller api.Caller) (errs []api.Fault) {
	for _, other := range httpErr.others {
		errs = append(errs, api.Fault{Field: other.Field, Detail: other.Detail, Conflict: conflict.Disclose(other.Conflict, caller)})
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
	if httpErr, ok := errors.AsType[*httpError](err); ok {
		return httpErr
	}
	if e, ok := errors.AsType[*openapi.StatusError](err); ok {
		return &httpError{status: e.Status, title: http.StatusText(e.Status), detail: e.Detail}
	}
	if e, ok := errors.AsType[*directory.Error](err); ok {
		httpErr := convertDirectoryError(e)
		if outdated, ok := errors.AsType[*api.StalePreviewError](err); ok {
			httpErr.preview = &outdated.Preview
		}
		return httpErr
	}
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return convertDirectoryError(directory.Errorf(directory.KindTooLarge, "",
			"the request body must be at most %d bytes", tooLarge.Limit))
	}
	switch {
	case errors.Is(err, context.Canceled): // the client disconnected and will not see the response
		return &httpError{status: http.StatusRequestTimeout, title: http.StatusText(http.StatusRequestTimeout)}
	case errors.Is(err, context.DeadlineExceeded):
		return convertDirectoryError(directory.Unavailable(time.Second, err, "the request timed out"))
	}
	return convertDirectoryError(&directory.Error{Kind: directory.KindInternal, Err: err})
}

func convertDirectoryError(e *directory.Error) *httpError {
	v, known := statusByKind[e.Kind]
	if !known {
		e, v = &directory.Error{Kind: directory.KindInternal, Err: e}, statusByKind[directory.KindInternal]
	}
	if e.Kind == directory.KindTooLarge && e.RetryAfter > 0 { // a rate limit, not a size limit
		v = errorStatus{http.StatusTooManyRequests, http.StatusText(http.StatusTooManyRequests)}
	}
	httpErr := &httpError{
		status:     v.status,
		kind:       e.Kind,
		title:      v.title,
		field:      e.Field,
		detail:     e.Detail,
		message:    e.Message(),
		others:     e.Others,
		retryAfter: e.RetryAfter,
		cause:      e.Err,
		conflict:   e.Conflict,
	}
	if e.Kind == directory.KindInternal {
		httpErr.field = ""
		httpErr.detail = "an internal error occurred; include the reference (request ID) when you report this error"
		httpErr.cause = e
	}
	if httpErr.status == http.StatusServiceUnavailable && httpErr.detail == "" {
		httpErr.detail = "try again in a moment"
	}
	return httpErr
}

// toSCIMHTTPError is like toHTTPError, but lets package scim choose the status, scimType and detail that SCIM clients
// expect.
func toSCIMHTTPError(err error) *httpError {
	httpErr := toHTTPError(err)
	if httpErr.kind == 0 || httpErr.status == http.StatusRequestEntityTooLarge {
		return httpErr // an HTTP-level error
	}
	scimErr := scim.ToError(err)
	httpErr.status = scimErr.Status
	httpErr.scimType = scimErr.ScimType
	httpErr.detail = scimErr.Detail
	httpErr.challenge = scimErr.Challenge
	httpErr.retryAfter = time.Duration(scimErr.RetryAfter) * time.Second
	if httpErr.kind == directory.KindInternal && scimErr.Status != http.StatusInternalServerError {
		// The SCIM engine rejected the request, so this is not an internal error.
		httpErr.kind, httpErr.cause = kindForStatus(scimErr.Status), nil
	}
	return httpErr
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
