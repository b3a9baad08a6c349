package admin

import (
	"slices"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// findRejectedCredentials returns the retired credentials that were sent after the last valid request, most recent first.
func findRejectedCredentials(view *state.View, o *state.Organization, now directory.Time) (rejected []api.RejectedCredential) {
	if !view.Settings().AcceptsSCIMTokens(o.Record()) {
		return nil
	}
	lastRequest := o.SyncContact().LastRequest
	for c := range o.RetiredCredentials() {
		if c.LastRejected > lastRequest && now < c.Expires() {
			rejected = append(rejected, api.RejectedCredential{
				ID: c.ID, Kind: c.Kind.String(), Name: c.Name, Hint: c.Hint, Reason: c.End.String(),
				Retired: c.Retired.UTC(), LastRejected: c.LastRejected.UTC(),
			})
		}
	}
	slices.SortStableFunc(rejected, func(a, b api.RejectedCredential) int { return b.LastRejected.Compare(a.LastRejected) })
	return rejected
}

// findSyncStop returns the time of the last request if the organization's sync has stopped, and otherwise nil. No requests are
// expected while the region turns them away.
func findSyncStop(view *state.View, o *state.Organization, now directory.Time) *time.Time {
	contact := o.SyncContact()
	if !contact.HasStopped(now) || view.Settings().SCIMBlockReasonFor(o.Record()) != directory.SCIMNotBlocked {
		return nil
	}
	return contact.LastRequest.UTCOrNil()
}
