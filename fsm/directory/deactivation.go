package directory

import "strings"

// NotDeactivated marks a failed request to deactivate or delete an active user. It is used as a prefix of
// SyncRow.Detail.
const NotDeactivated = "the user was not deactivated: "

// FailedDeactivation reports whether the row records a failed request to deactivate or delete an active user.
func (r *SyncRow) FailedDeactivation() bool {
	return r.Failed() && strings.HasPrefix(r.Detail, NotDeactivated)
}
