package egress

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
)

// These errors are the reasons why a request can fail. Their messages are safe to show to customers, because they
// reveal nothing about networks, IP addresses or other hosts.
var (
	ErrRefusedAddress = errors.New("network address is not allowed")
	ErrRefusedURL     = errors.New("URL is not allowed")
	ErrUnresolved     = errors.New("host name cannot be resolved")
	ErrUnreachable    = errors.New("host cannot be reached")
	ErrCertificate    = errors.New("certificate is not trusted")
	ErrTimeout        = errors.New("request timed out")
	ErrTooLarge       = errors.New("response is too large")
	ErrNotJSON        = errors.New("response is not JSON")
)

// StatusError reports a response with a status other than 200. This includes redirects, which are not followed.
type StatusError struct{ Code int }

// Error returns a message that contains only the status code.
func (e *StatusError) Error() string { return fmt.Sprintf("unexpected status %d", e.Code) }

// FieldTypeError reports a JSON field that has the wrong type. The field name is taken from the destination Go type,
// not from the JSON document.
type FieldTypeError struct{ Name string }

// Error returns a message that contains the field name.
func (e *FieldTypeError) Error() string { return e.Name + " has the wrong type" }

// Error describes a failed request. The Reason field is safe to show to anyone. The Cause field is only for operators.
type Error struct {
	Reason error // one of this package's sentinel errors, or a *FieldTypeError
	Cause  error // may contain IP addresses; for logs only
}

// Error returns the message of e.Reason. It omits e.Cause.
func (e *Error) Error() string { return e.Reason.Error() }

// Unwrap returns the reason and the cause, so that errors.Is matches either.
func (e *Error) Unwrap() []error { return []error{e.Reason, e.Cause} }

// wrapError converts an error from the HTTP stack to an *Error. The original error is kept as the cause, so callers can
// still detect context.Canceled.
func wrapError(err error) error {
	var wrapped *Error
	if err == nil || errors.As(err, &wrapped) {
		return err
	}
	return &Error{Reason: classifyError(err), Cause: err}
}

func classifyError(err error) error {
	var (
		dns       *net.DNSError
		timeout   net.Error
		record    tls.RecordHeaderError
		alert     tls.AlertError
		untrusted *tls.CertificateVerificationError
		unknown   x509.UnknownAuthorityError
		hostname  x509.HostnameError
	)
	for _, sentinel := range []error{ErrRefusedAddress, ErrRefusedURL, ErrTooLarge} {
		if errors.Is(err, sentinel) {
			return sentinel
		}
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &timeout) && timeout.Timeout():
		return ErrTimeout
	case errors.As(err, &dns):
		return ErrUnresolved
	case errors.As(err, &untrusted), errors.As(err, &unknown), errors.As(err, &hostname),
		errors.As(err, &record), errors.As(err, &alert):
		return ErrCertificate
	default:
		return ErrUnreachable
	}
}
