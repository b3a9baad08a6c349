package directory

import "strings"

// NotDeactivated is the prefix of SyncRow.Detail for a failed request to deactivate or delete an active user.
const NotDeactivated = "the user was not deactivated: "

// IsFailedDeactivation reports whether the row records a failed request to deactivate or delete an active user.
func (r *SyncRow) IsFailedDeactivation() bool {
	return r.Failed() && strings.HasPrefix(r.Detail, NotDeactivated)
}
