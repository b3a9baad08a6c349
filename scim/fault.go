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

// ErrorURN is the schema of an error body (RFC 7644 §3.12).
const ErrorURN = "urn:ietf:params:scim:api:messages:2.0:Error"

// The status codes that the service decides on.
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

// Error is an error as a SCIM client sees it (RFC 7644 §3.12). It is an error itself, for what only this service refuses.
type Error struct {
	Status     int
	ScimType   string // a word of RFC 7644 Table 9, empty for none
	Detail     string // written for an administrator of the identity provider who sees nothing else
	RetryAfter int    // whole seconds, 0 for none
	Challenge  string // of WWW-Authenticate, empty for none
}

// Error returns status and detail.
func (f *Error) Error() string { return strconv.Itoa(f.Status) + ": " + f.Detail }

// Body returns the JSON of the fault.
func (f *Error) Body() []byte { return f.appendJSON(make([]byte, 0, 160+len(f.Detail))) }

func (f *Error) appendJSON(out []byte) []byte {
	out = append(out, `{"schemas":["`+ErrorURN+`"],"status":"`...)
	out = strconv.AppendInt(out, int64(f.Status), 10)
	out = append(out, '"')
	if f.ScimType != "" {
		out = append(out, `,"scimType":`...)
		out = schema.AppendString(out, f.ScimType)
	}
	out = append(out, `,"detail":`...)
	out = schema.AppendString(out, f.Detail)
	return append(out, '}')
}

// errorMapping is how one kind of ledger error looks in SCIM.
type errorMapping struct {
	status   int
	scimType string
}

// A stale version that reaches this table lost to other writers again and again: it is passing, not the client's fault.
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
	directory.KindMoved:           {statusUnavailable, ""}, // during the request; the next one is told where to
}

const (
	busyDetail     = "the service is busy, changing its leader or moving the organization; nothing is lost, try again"
	internalDetail = "the request failed because of a fault in the service; try again, and if it stays, tell the service's operator the time"
	challenge      = `Bearer realm="SCIM"`
)

// ToError turns any error of the engine into the answer. What it does not know becomes a 500 that says nothing; the
// caller logs err.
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

// ceilSeconds rounds up, and is never 0: clients read only positive integers.
func ceilSeconds(d time.Duration) int { return max(1, int(math.Ceil(d.Seconds()))) }

// notFound is the 404 of a resource that is not there, or not for this actor to see.
func notFound(kind Kind, id string) error {
	return &Error{Status: statusNotFound, Detail: kind.String() + " " + schema.Quote(id) + " does not exist"}
}

func badRequest(scimType, format string, args ...any) error {
	return schema.NewError(scimType, "", format, args...)
}
