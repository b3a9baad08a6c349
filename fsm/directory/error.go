package directory

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"domicile/internal/message"
)

// Kind says what went wrong in terms that every service can translate into its own protocol. Kinds cross the peer link and
// live in remembered results, so their numbers are append-only.
type Kind uint8

const (
	// KindInternal is a fault of ours; its text is never shown.
	KindInternal Kind = 1 + iota
	// KindInvalid is a request that can never succeed as it is; Field says where.
	KindInvalid
	// KindNotFound is a noun that is not there, or not there for this actor.
	KindNotFound
	// KindConflict is a value that somebody else holds (userName, slug, domain, …).
	KindConflict
	// KindStale is an expected version that is not the present one.
	KindStale
	// KindUnauthenticated is a missing, unknown, expired or revoked credential.
	KindUnauthenticated
	// KindForbidden is a known actor who may not do this.
	KindForbidden
	// KindTooLarge is a request, or a result, over a stated bound.
	KindTooLarge
	// KindUnavailable is a passing state: no leader, node behind, queue full. RetryAfter says when to come back.
	KindUnavailable
	// KindExpired is a command whose deadline had passed when it reached the ledger; it was not applied.
	KindExpired
	// KindReplayed is a single-use thing (a sign-in transaction) used before.
	KindReplayed
	// KindGone is what was there and is not kept any more.
	KindGone
	// KindMoved is about an organization that is in another cluster now.
	KindMoved
)

var kindNames = [...]string{
	KindInternal: "internal", KindInvalid: "invalid", KindNotFound: "not found", KindConflict: "conflict",
	KindStale: "stale", KindUnauthenticated: "unauthenticated", KindForbidden: "forbidden", KindTooLarge: "too large",
	KindUnavailable: "unavailable", KindExpired: "expired", KindReplayed: "replayed", KindGone: "gone", KindMoved: "moved",
}

// String names the kind for logs and metric labels.
func (k Kind) String() string { return nameOf(k, kindNames[:]) }

// Error is the one error that crosses packages. Detail is written for the person who can fix the request and holds no
// secret; Err is the cause, for logs only.
type Error struct {
	Kind       Kind
	Field      string        // the attribute or parameter at fault, empty when none
	Detail     string        // a sentence for the caller
	Format     string        // of Detail; empty if Detail is a finished text
	Args       []any         // of Format
	RetryAfter time.Duration // with KindUnavailable: when to try again
	Err        error         // the cause; never shown, never replicated
	Also       []*Error      // what else is wrong with the same request, each at its own field; never replicated
}

// Errorf returns an *Error of a kind about a field.
func Errorf(kind Kind, field, format string, args ...any) *Error {
	return &Error{Kind: kind, Field: field, Detail: fmt.Sprintf(format, args...), Format: format, Args: message.New(format, args...).Args}
}

// Unavailable returns a KindUnavailable error that asks the caller to come back after a while.
func Unavailable(retry time.Duration, cause error, format string, args ...any) *Error {
	e := Errorf(KindUnavailable, "", format, args...)
	e.RetryAfter, e.Err = retry, cause
	return e
}

// Message returns Detail for translation. An argument that is the name of the error's field, or its last part, becomes a message.Field.
func (e *Error) Message() message.Message {
	if e.Format == "" {
		return message.Text(e.Detail)
	}
	m := message.Message{Format: e.Format, Args: slices.Clone(e.Args)}
	for i, arg := range m.Args {
		if name, ok := arg.(string); ok && name != "" && (e.Field == name || strings.HasSuffix(e.Field, "."+name)) {
			m.Args[i] = message.Field(name)
		}
	}
	return m
}

// JoinErrors returns several refusals of one request as one: the first, with the others beside it. What is not an *Error, or no fault of the
// request, is returned alone.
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
		single.Also = nil
		all = append(append(all, &single), e.Also...)
	}
	if len(all) == 0 {
		return nil
	}
	all[0].Also = all[1:]
	return all[0]
}

// Error returns kind, field and detail, and the cause where there is one.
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

// KindOf returns the kind of err, KindInternal when err is not an *Error, and 0 when it is nil.
func KindOf(err error) Kind {
	if err == nil {
		return 0
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return KindInternal
}
