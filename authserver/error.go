package authserver

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"domicile/fsm/directory"
)

// Code is an error code defined in RFC 6749 §4.1.2.1 and §5.2, RFC 6750 §3.1, RFC 7009 §2.2.1, RFC 8707 §2 or
// OpenID Connect Core §3.1.2.6.
type Code string

// Error codes that the authorization servers return.
const (
	CodeInvalidRequest      Code = "invalid_request"
	CodeInvalidClient       Code = "invalid_client"
	CodeInvalidGrant        Code = "invalid_grant"
	CodeInvalidScope        Code = "invalid_scope"
	CodeInvalidTarget       Code = "invalid_target"
	CodeInvalidToken        Code = "invalid_token"
	CodeInsufficientScope   Code = "insufficient_scope"
	CodeUnauthorizedClient  Code = "unauthorized_client"
	CodeUnsupportedGrant    Code = "unsupported_grant_type"
	CodeUnsupportedResponse Code = "unsupported_response_type"
	CodeUnsupportedToken    Code = "unsupported_token_type"
	CodeAccessDenied        Code = "access_denied"
	CodeLoginRequired       Code = "login_required"
	CodeConsentRequired     Code = "consent_required"
	CodeUnavailable         Code = "temporarily_unavailable"
	CodeNoRequestObject     Code = "request_not_supported"
	CodeNoRequestURI        Code = "request_uri_not_supported"
)

// Error is an OAuth 2.0 error. All other errors that an authorization server returns are of type *directory.Error,
// usually with KindUnavailable.
type Error struct {
	Code   Code
	Detail string // a sentence for the client's developer, in printable ASCII with no quotation marks or backslashes
	// Redirect is the URL to which the browser is redirected to deliver the error to the client. It is set only if the
	// redirect URI is known to belong to the client. Otherwise the error must be shown to the user (RFC 6749 §4.1.2.1).
	Redirect string
	// Form holds the error's parameters if the browser must post them to Redirect. It is nil for a plain redirect.
	Form url.Values
}

// Error implements error.
func (e *Error) Error() string { return string(e.Code) + ": " + e.Detail }

// NewError returns an Error with a formatted and sanitized detail.
func NewError(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Detail: strings.Map(sanitizeRune, fmt.Sprintf(format, args...))}
}

// sanitizeRune replaces characters that are not allowed in an error_description.
func sanitizeRune(r rune) rune {
	switch {
	case r == '"' || r == '\\':
		return '\''
	case r < ' ' || r > '~':
		return '?'
	}
	return r
}

// OutcomeLabel returns the metric label for err, or "ok" if err is nil.
func OutcomeLabel(err error) string {
	if err == nil {
		return "ok"
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return string(e.Code)
	}
	return directory.KindOf(err).String()
}
