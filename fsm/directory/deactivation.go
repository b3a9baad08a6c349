package directory

import "strings"

// NotDeactivated is the prefix of a sync log entry's Detail if the failed request would have deactivated or deleted an
// active user.
const NotDeactivated = "the user was not deactivated: "

// FailedDeactivation reports whether the entry is a failure that left a user active.
func (r *SyncRow) FailedDeactivation() bool {
	return r.Failed() && strings.HasPrefix(r.Detail, NotDeactivated)
}
