package schema

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// The scimType values defined in RFC 7644 §3.12 (Table 9) and RFC 9865 §2.1.
const (
	InvalidFilter = "invalidFilter"
	TooMany       = "tooMany"
	Uniqueness    = "uniqueness"
	Mutability    = "mutability"
	InvalidSyntax = "invalidSyntax"
	InvalidPath   = "invalidPath"
	NoTarget      = "noTarget"
	InvalidValue  = "invalidValue"
	InvalidVers   = "invalidVers"
	Sensitive     = "sensitive"
	InvalidCursor = "invalidCursor"
	ExpiredCursor = "expiredCursor"
	InvalidCount  = "invalidCount"
)

// Error describes why a client's request is invalid. It results in a 400 response, unless the service chooses a more
// specific status, such as 409 for a uniqueness conflict.
type Error struct {
	// ScimType is one of the constants above.
	ScimType string
	// Detail names the attribute, the value (unless it is a secret) and the rule that was violated. It must be
	// self-explanatory, because it is all that the identity provider's administrator sees.
	Detail string
	// Path is the affected attribute in the notation of RFC 7644 §3.10. It may be empty.
	Path string
}

// Error returns the detail, prefixed with the scimType.
func (e *Error) Error() string { return e.ScimType + ": " + e.Detail }

// NewError returns an Error whose detail is formatted as by fmt.Sprintf.
func NewError(scimType, path, format string, args ...any) *Error {
	return &Error{ScimType: scimType, Path: path, Detail: fmt.Sprintf(format, args...)}
}

// quoteLimit is the maximum length, in bytes, of client input that is quoted in an error message.
const quoteLimit = 80

// Quote quotes client input for use in an error message, truncating it if it is long.
func Quote(s string) string {
	return fmt.Sprintf("%q", truncate(s, quoteLimit))
}

func truncate(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	cut := limit
	for cut > 0 && !utf8.RuneStart(s[cut]) {
		cut--
	}
	return strings.Clone(s[:cut]) + "…"
}
