package directory

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"domicile/internal/message"
)

// Kind classifies an error, so that each service can translate it into its own protocol. Kinds are sent between nodes
// and stored in command results, so the values must not be renumbered.
type Kind uint8

const (
	// KindInternal is an internal error. Its message is never shown to the caller.
	KindInternal Kind = 1 + iota
	// KindInvalid means that the request is invalid and must be changed. Error.Field names the invalid field.
	KindInvalid
	// KindNotFound means that the resource does not exist or is not visible to the caller.
	KindNotFound
	// KindConflict means that the request conflicts with existing data, for example because a userName, slug or domain
	// is taken.
	KindConflict
	// KindStale means that the expected version is not the current version.
	KindStale
	// KindUnauthenticated means that the credential is missing, unknown, expired or revoked.
	KindUnauthenticated
	// KindForbidden means that the caller is authenticated but lacks permission.
	KindForbidden
	// KindTooLarge means that a request or a result exceeds a limit.
	KindTooLarge
	// KindUnavailable is a temporary failure, such as a missing leader, a lagging node or a full queue.
	// Error.RetryAfter is the time to wait before retrying.
	KindUnavailable
	// KindExpired means that the command reached the ledger after its deadline and was not applied.
	KindExpired
	// KindReplayed means that a single-use value, such as a sign-in transaction, was already used.
	KindReplayed
	// KindGone means that the data once existed but is no longer retained.
	KindGone
	// KindMoved means that the organization has moved to another cluster.
	KindMoved
)

var kindNames = [...]string{
	KindInternal: "internal", KindInvalid: "invalid", KindNotFound: "not found", KindConflict: "conflict",
	KindStale: "stale", KindUnauthenticated: "unauthenticated", KindForbidden: "forbidden", KindTooLarge: "too large",
	KindUnavailable: "unavailable", KindExpired: "expired", KindReplayed: "replayed", KindGone: "gone", KindMoved: "moved",
}

// String returns the kind's name for logs and metric labels.
func (k Kind) String() string { return enumName(k, kindNames[:]) }

// Error is the error type that is passed between packages. The Detail field tells the caller what is wrong with the
// request, and contains no secrets. The Err field is the underlying cause, which appears only in logs.
type Error struct {
	Kind       Kind
	Field      string        // the invalid attribute or parameter, if any
	Detail     string        // message for the caller
	Format     string        // format string of Detail; empty if Detail is a literal message; never replicated
	Args       []any         // arguments for Format; never replicated
	RetryAfter time.Duration // for KindUnavailable, how long to wait before retrying
	Err        error         // underlying cause; never shown to the caller or replicated
	Others     []*Error      // errors in other fields of the same request; never replicated
	Conflict   Conflict      // for KindConflict, the cause if it has a code; never replicated
}

// Conflict is the cause of a conflict, and the resource that is in the way. The resource may belong to another
// organization, so package service/conflict decides what a caller learns about it.
type Conflict struct {
	Code         string
	Organization OrganizationID // the organization of the existing resource
	ID           string         // the ID of the existing resource; empty if there is none
}

// Because returns a copy of e with the given cause.
func (e *Error) Because(c Conflict) *Error {
	explained := *e
	explained.Conflict = c
	return &explained
}

// Errorf returns an *Error with the given kind and field, and a formatted Detail.
func Errorf(kind Kind, field, format string, args ...any) *Error {
	return &Error{
		Kind: kind, Field: field, Detail: fmt.Sprintf(format, args...), Format: format, Args: message.New(format, args...).Args,
	}
}

// Unavailable returns a KindUnavailable error that tells the caller to retry after the given delay.
func Unavailable(retry time.Duration, cause error, format string, args ...any) *Error {
	e := Errorf(KindUnavailable, "", format, args...)
	e.RetryAfter, e.Err = retry, cause
	return e
}

// Message returns e.Detail in translatable form. A format argument that equals e.Field, or the last component of
// e.Field, is converted to a message.Field.
func (e *Error) Message() message.Message {
	if e.Format == "" {
		return message.FromText(e.Detail)
	}
	m := message.Message{Format: e.Format, Args: slices.Clone(e.Args)}
	for i, arg := range m.Args {
		if name, ok := arg.(string); ok && name != "" && (e.Field == name || strings.HasSuffix(e.Field, "."+name)) {
			m.Args[i] = message.Field(name)
		}
	}
	return m
}

// JoinErrors combines the validation errors for one request. It returns the first error, and stores the rest in that
// error's Others field. It returns nil if all errors are nil.
//
// Only an *Error of kind KindInvalid or KindConflict can be combined. Any other error is returned on its own.
func JoinErrors(errs ...error) error {
	var all []*Error
	for _, err := range errs {
		if err == nil {
			continue
		}
		e, ok := errors.AsType[*Error](err)
		if !ok || e.Kind != KindInvalid && e.Kind != KindConflict {
			return err
		}
		single := *e
		single.Others = nil
		all = append(append(all, &single), e.Others...)
	}
	if len(all) == 0 {
		return nil
	}
	all[0].Others = all[1:]
	return all[0]
}

// Error returns the kind, field, detail and cause as one string.
func (e *Error) Error() string {
	text := e.Kind.String()
	if e.Field != "" {
		text += " " + e.Field
	}
	if e.Detail != "" {
		text += ": " + e.Detail
	}
	if e.Err != nil {
		text += ": " + e.Err.Error()
	}
	return text
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// KindOf returns the kind of err. It returns 0 if err is nil, and KindInternal if err is not an *Error.
func KindOf(err error) Kind {
	if err == nil {
		return 0
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return KindInternal
}
