package scim

import (
	"context"
	"errors"
	"math"
	"strconv"
	"time"

	"domicile/fsm/directory"
	"domicile/scim/patch"
	"domicile/scim/schema"
)

// ErrorURN is the schema URI of an error response (RFC 7644 §3.12).
const ErrorURN = "urn:ietf:params:scim:api:messages:2.0:Error"

// HTTP status codes that the service returns.
const (
	statusOK                 = 200
	statusCreated            = 201
	statusNoContent          = 204
	statusNotModified        = 304
	statusBadRequest         = 400
	statusUnauthorized       = 401
	statusForbidden          = 403
	statusNotFound           = 404
	statusMethodNotAllowed   = 405
	statusConflict           = 409
	statusPreconditionFailed = 412
	statusTooLarge           = 413
	statusMisdirected        = 421
	statusTooMany            = 429
	statusInternal           = 500
	statusNotImplemented     = 501
	statusUnavailable        = 503
)

// Error is a SCIM error response (RFC 7644 §3.12). The engine returns an *Error directly for failures that are specific
// to SCIM.
type Error struct {
	Status     int
	ScimType   string // keyword from RFC 7644 Table 9; may be empty
	Detail     string // must be self-explanatory, because it is all that the identity provider's administrator sees
	RetryAfter int    // in seconds; 0 omits the header
	Challenge  string // value of the WWW-Authenticate header; may be empty
}

// Error returns the status and the detail.
func (e *Error) Error() string { return strconv.Itoa(e.Status) + ": " + e.Detail }

// Body returns the JSON body of the error response.
func (e *Error) Body() []byte { return e.appendJSON(make([]byte, 0, 160+len(e.Detail))) }

func (e *Error) appendJSON(out []byte) []byte {
	out = append(out, `{"schemas":["`+ErrorURN+`"],"status":"`...)
	out = strconv.AppendInt(out, int64(e.Status), 10)
	out = append(out, '"')
	if e.ScimType != "" {
		out = append(out, `,"scimType":`...)
		out = schema.AppendString(out, e.ScimType)
	}
	out = append(out, `,"detail":`...)
	out = schema.AppendString(out, e.Detail)
	return append(out, '}')
}

// errorMapping is the status and scimType for one kind of ledger error.
type errorMapping struct {
	status   int
	scimType string
}

// errorMappings maps ledger errors to SCIM errors. A KindStale error reaches this table only after repeated conflicts
// with other writers, so it is reported as a temporary failure rather than a client error.
var errorMappings = map[directory.Kind]errorMapping{
	directory.KindInvalid:         {statusBadRequest, schema.InvalidValue},
	directory.KindNotFound:        {statusNotFound, ""},
	directory.KindConflict:        {statusConflict, schema.Uniqueness},
	directory.KindStale:           {statusUnavailable, ""},
	directory.KindUnauthenticated: {statusUnauthorized, ""},
	directory.KindForbidden:       {statusForbidden, ""},
	directory.KindTooLarge:        {statusTooLarge, ""},
	directory.KindUnavailable:     {statusUnavailable, ""},
	directory.KindExpired:         {statusUnavailable, ""},
	// The organization moved during this request. The client gets the new location when it retries.
	directory.KindMoved: {statusUnavailable, ""},
}

const (
	busyDetail     = "the service is temporarily unavailable due to high load, a leader election or an organization being moved; try again"
	internalDetail = "an internal error occurred. Try again, and if the problem persists, report the time of the request to the service operator"
	challenge      = `Bearer realm="SCIM"`
)

// ToError converts any error from the engine to a SCIM error response. An unknown error becomes a 500 with a generic
// detail, so the caller should log err.
func ToError(err error) *Error {
	if scimErr, ok := errors.AsType[*Error](err); ok {
		return scimErr
	}
	if schemaErr, ok := errors.AsType[*schema.Error](err); ok {
		return &Error{Status: statusBadRequest, ScimType: schemaErr.ScimType, Detail: schemaErr.Detail}
	}
	if limitErr, ok := errors.AsType[*patch.LimitError](err); ok {
		return &Error{Status: statusTooLarge, Detail: limitErr.Error()}
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return &Error{Status: statusUnavailable, Detail: busyDetail, RetryAfter: 1}
	}
	ledgerErr, ok := errors.AsType[*directory.Error](err)
	if !ok {
		return &Error{Status: statusInternal, Detail: internalDetail}
	}
	return fromLedgerError(ledgerErr)
}

func fromLedgerError(ledgerErr *directory.Error) *Error {
	mapping, ok := errorMappings[ledgerErr.Kind]
	if !ok {
		return &Error{Status: statusInternal, Detail: internalDetail}
	}
	scimErr := &Error{Status: mapping.status, ScimType: mapping.scimType, Detail: ledgerErr.Detail}
	switch mapping.status {
	case statusUnavailable:
		scimErr.Detail, scimErr.RetryAfter = busyDetail, ceilSeconds(ledgerErr.RetryAfter)
	case statusUnauthorized:
		scimErr.Challenge = challenge
	}
	return scimErr
}

// ceilSeconds rounds d up to whole seconds. The result is at least 1, because clients accept only a positive
// Retry-After value.
func ceilSeconds(d time.Duration) int { return max(1, int(math.Ceil(d.Seconds()))) }

// notFoundError returns the 404 error for a resource that does not exist or is not visible to the actor.
func notFoundError(kind Kind, id string) error {
	return &Error{Status: statusNotFound, Detail: kind.String() + " " + schema.Quote(id) + " does not exist"}
}

func badRequest(scimType, format string, args ...any) error {
	return schema.NewError(scimType, "", format, args...)
}
