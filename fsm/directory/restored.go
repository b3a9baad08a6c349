package directory

// Periods of restored access.
const (
	RestoredLifetime = 30 * day // from the restore, or from the latest extension
	RestoredNotice   = 7 * day  // how long before the end the owners are reminded
	// RestoredReminderSpan is how far ahead a reminder looks. The extra day limits a loss to one reminder a day.
	RestoredReminderSpan = RestoredNotice + day
)

// RestoredTerm says who restored a group membership, and when it ends. A restored Grant has these fields itself.
type RestoredTerm struct {
	Organization OrganizationID
	User, Group  Number
	Actor        string
	Expires      Time
}

// LostGrant is a role override or an expiring grant as it was when its user lost access. A restore needs it in order to give no
// other role, and for no longer, than the user had.
type LostGrant struct {
	Loss uint64
	// Ended is set on an override that ended, or lost its effect, because the user left the team.
	Ended bool
	// Stayed is set on an override that only lost its effect, and was to stay until somebody removed it.
	Stayed bool
	Grant
}

// IsReminderDue reports whether the owners must be reminded of access from this loss that ends at the given time.
func (l *Loss) IsReminderDue(expires, now Time) bool {
	return expires > l.RemindedUntil && expires <= now+RestoredNotice
}
