package disclosure

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// HidesReceivedValues reports whether the caller sees only the directory, and not what an identity
// provider has sent: the accounts of held sign-ins, SCIM requests and resources, and the values in
// their errors.
func HidesReceivedValues(caller api.Caller) bool {
	return !caller.HasScope(api.PermissionReceivedValues)
}

// CheckReceivedValues returns KindForbidden if HidesReceivedValues is true for the caller.
func CheckReceivedValues(caller api.Caller) error {
	switch {
	case !HidesReceivedValues(caller):
		return nil
	case caller.ViaSetupLink:
		return directory.Errorf(directory.KindForbidden, "", "you cannot do this with a setup link; ask one of the organization's owners")
	case caller.ViaConsoleLink:
		return directory.Errorf(directory.KindForbidden, "", "your console link lacks the %s permission", api.PermissionReceivedValues)
	}
	return directory.Errorf(directory.KindForbidden, "", "this API key lacks the %s permission", api.PermissionReceivedValues)
}

// RedactSyncRow returns a row of the sync log as the caller may see it. It does not modify row.
func RedactSyncRow(caller api.Caller, row *directory.SyncRow) *directory.SyncRow {
	if !HidesReceivedValues(caller) {
		return row
	}
	redacted := *row
	redacted.Document, redacted.Operations = "", ""
	redacted.Detail = hideValues(row.Detail)
	return &redacted
}
