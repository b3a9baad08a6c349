package googlesync

import (
	"errors"
	"log/slog"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google"
)

var errNoConsent = &google.Error{Kind: google.ErrDenied, Reason: google.ReasonNoConsent}

// toStoredError returns the zero value unless a request to Google has caused the error.
func toStoredError(err error) directory.GoogleError {
	if e, ok := errors.AsType[*google.Error](err); ok {
		return directory.GoogleError{Status: uint16(e.Status), Reason: e.Reason}
	}
	return directory.GoogleError{}
}

func toAPIError(e directory.GoogleError) *api.GoogleError {
	if e == (directory.GoogleError{}) {
		return nil
	}
	return &api.GoogleError{Status: int(e.Status), Reason: e.Reason, Cause: string(google.CauseOf(int(e.Status), e.Reason))}
}

// errorAttrs describes an error for the log.
func errorAttrs(stored directory.GoogleError) []any {
	e := toAPIError(stored)
	if e == nil {
		return nil
	}
	return []any{slog.Int("google_status", e.Status), slog.String("google_reason", e.Reason), slog.String("cause", e.Cause)}
}

// explainGoogleError converts the error of a request that a caller waits for.
func explainGoogleError(err error) error {
	if own, ok := errors.AsType[*directory.Error](err); ok {
		return own
	}
	e, ok := errors.AsType[*google.Error](err)
	if !ok {
		return directory.Errorf(directory.KindConflict, "", "Google did not respond as expected; try again")
	}
	switch code := e.Code(); google.CauseOf(e.Status, e.Reason) {
	case google.CauseNoConsent:
		return directory.Errorf(directory.KindConflict, "", "the consent or its connection no longer exists; connect Google Workspace again")
	case google.CauseAPIDisabled:
		return directory.Errorf(directory.KindConflict, "",
			"Google denied access to the directory (%s). Enable the Admin SDK API in the OAuth client's project", code)
	case google.CauseMissingRights:
		return directory.Errorf(directory.KindConflict, "",
			"Google denied access to the directory (%s). Consent to both scopes as an administrator who may read users and groups", code)
	case google.CauseConsentRevoked:
		return directory.Errorf(directory.KindConflict, "",
			"Google no longer accepts the consent (%s). Connect Google Workspace again, as an active administrator", code)
	case google.CauseReauthentication:
		return directory.Errorf(directory.KindConflict, "",
			"Google requires the administrator to sign in again (%s). Exempt the OAuth client from session control, and connect again", code)
	case google.CauseWrongClient:
		return directory.Errorf(directory.KindConflict, "",
			"Google rejected the OAuth client (%s). Check that it still exists, and enter its current secret in the connection", code)
	case google.CauseQuota:
		return directory.Errorf(directory.KindConflict, "",
			"the quota of the Admin SDK API is used up (%s); try again later, or raise the quota in the OAuth client's project", code)
	case google.CauseBadRequest:
		return directory.Errorf(directory.KindConflict, "",
			"Google rejected the request (%s). Check that the Google Workspace subscription is active, or else tell the operator", code)
	default:
		return directory.Errorf(directory.KindConflict, "", "Google did not respond as expected (%s); try again", code)
	}
}
