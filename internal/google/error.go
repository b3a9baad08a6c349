package google

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// Kinds of errors. Every error of a Client wraps one of them, or is the error of a context.
var (
	ErrUnavailable = errors.New("the Directory API is unavailable")
	ErrDenied      = errors.New("access to the directory was denied")
	ErrNotFound    = errors.New("the directory has no such resource")
	ErrInvalid     = errors.New("the Directory API rejected the request")
	ErrTooLarge    = errors.New("the directory is too large")
)

// Error is a failed request. It never holds Google's message, which can name a person.
type Error struct {
	Kind   error  // one of the kinds above
	Status int    // 0 if no response arrived
	Reason string // a code such as accessNotConfigured; empty if the response had none
}

// The reasons of errors without a response.
const (
	ReasonNoResponse = "no_response"
	ReasonNoConsent  = "no_consent" // there is no consent with which to make a request
)

func (e *Error) Error() string { return fmt.Sprintf("%v (%s)", e.Kind, e.Code()) }

func (e *Error) Unwrap() error { return e.Kind }

// Code returns the status and the reason, as far as they are known, such as "403 forbidden".
func (e *Error) Code() string {
	if e.Status == 0 {
		return e.Reason
	}
	return strings.TrimSpace(fmt.Sprintf("%d %s", e.Status, e.Reason))
}

// Cause groups the errors that have the same repair. The values are part of the API.
type Cause string

// The causes.
const (
	CauseAPIDisabled      Cause = "api_disabled"
	CauseMissingRights    Cause = "missing_rights"
	CauseConsentRevoked   Cause = "consent_revoked"
	CauseReauthentication Cause = "reauthentication"
	CauseWrongClient      Cause = "wrong_client"
	CauseQuota            Cause = "quota"
	CauseBadRequest       Cause = "bad_request"
	CauseOutage           Cause = "outage"
	CauseNoConsent        Cause = "no_consent"
)

// causes lists the reasons that say more than their status. The domain usageLimits would not do for quotas, because it also covers a
// disabled API.
var causes = map[string]Cause{
	"accessNotConfigured":   CauseAPIDisabled,
	"SERVICE_DISABLED":      CauseAPIDisabled,
	"admin_policy_enforced": CauseMissingRights,
	"access_denied":         CauseMissingRights,
	"invalid_scope":         CauseMissingRights,
	"invalid_grant":         CauseConsentRevoked,
	"invalid_rapt":          CauseReauthentication,
	"rapt_required":         CauseReauthentication,
	"invalid_client":        CauseWrongClient,
	"unauthorized_client":   CauseWrongClient,
	"deleted_client":        CauseWrongClient,
	"disabled_client":       CauseWrongClient,
	"userRateLimitExceeded": CauseQuota,
	"rateLimitExceeded":     CauseQuota,
	"quotaExceeded":         CauseQuota,
	"dailyLimitExceeded":    CauseQuota,
	"RATE_LIMIT_EXCEEDED":   CauseQuota,
	ReasonNoConsent:         CauseNoConsent,
}

// MayMeanDeparture reports whether Google also responds like this once the administrator who consented has left.
func (c Cause) MayMeanDeparture() bool { return c == CauseConsentRevoked || c == CauseMissingRights }

// CauseOf returns the cause of an Error with the given status and reason.
func CauseOf(status int, reason string) Cause {
	switch cause, isKnown := causes[reason]; {
	case status >= http.StatusInternalServerError:
		return CauseOutage
	case status == http.StatusTooManyRequests:
		return CauseQuota
	case isKnown:
		return cause
	case status == http.StatusBadRequest:
		return CauseBadRequest
	case status == http.StatusUnauthorized:
		return CauseConsentRevoked
	case reason == "", status < http.StatusBadRequest: // A proxy may have responded.
		return CauseOutage
	case status == http.StatusForbidden:
		return CauseMissingRights
	}
	return CauseBadRequest
}

var reasonFormat = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]{0,47}$`)

// firstReason returns the first value that is a code, and not free text.
func firstReason(values ...string) string {
	for _, value := range values {
		if reasonFormat.MatchString(value) {
			return value
		}
	}
	return ""
}

// newDirectoryError takes only Google's own error as proof that a resource is missing, because a proxy can send a 404 too.
func newDirectoryError(status int, body []byte) *Error {
	var response struct {
		Error struct{ Errors, Details []struct{ Reason string } }
	}
	e := &Error{Kind: ErrUnavailable, Status: status}
	if json.Unmarshal(body, &response) == nil {
		for _, entry := range append(response.Error.Errors, response.Error.Details...) {
			e.Reason = cmp.Or(e.Reason, firstReason(entry.Reason))
		}
	}
	switch cause := CauseOf(status, e.Reason); {
	case status == http.StatusNotFound && e.Reason == "notFound":
		e.Kind = ErrNotFound
	case status == http.StatusPreconditionFailed && e.Reason == "conditionNotMet": // A deleted user can still be restored at Google.
		e.Kind = ErrNotFound
	case status == http.StatusBadRequest:
		e.Kind = ErrInvalid
	case cause == CauseOutage, cause == CauseQuota:
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		e.Kind = ErrDenied
	}
	return e
}

// newTokenError prefers the subtype, because invalid_grant does not tell a revoked consent from a demand to sign in again.
func newTokenError(status int, body []byte) *Error {
	var response struct {
		Error       string
		Subtype     string `json:"error_subtype"`
		Description string `json:"error_description"`
	}
	_ = json.Unmarshal(body, &response) // Other bodies leave the fields empty.
	e := &Error{Kind: ErrDenied, Status: status, Reason: firstReason(response.Error)}
	_, inDescription, _ := strings.Cut(response.Description, "(") // The description is "reauth related error (invalid_rapt)".
	if subtype := cmp.Or(response.Subtype, strings.TrimSuffix(inDescription, ")")); causes[subtype] == CauseReauthentication {
		e.Reason = subtype
	}
	switch cause := CauseOf(status, e.Reason); {
	case cause == CauseOutage, cause == CauseQuota:
		e.Kind = ErrUnavailable
	case e.Reason == "" && status == http.StatusBadRequest:
		e.Kind = ErrInvalid
	case e.Reason == "": // Only Google's own error ends a consent.
		e.Kind = ErrUnavailable
	}
	return e
}
