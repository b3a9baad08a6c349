package admin

import (
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// throttlingWindow is how long throttled SCIM requests are reported.
const throttlingWindow = directory.Time(24 * time.Hour / time.Microsecond)

// findSyncThrottling sums up the SCIM requests that recently exceeded the rate limit. It returns nil if there are none.
func findSyncThrottling(o *state.Organization, now directory.Time) *api.SyncThrottling {
	requests, last := 0, directory.Time(0)
	for row := range o.FindSyncRows(state.LogQuery{Since: now - throttlingWindow}, directory.SyncIdle) {
		if n := row.ThrottledRequests(); n > 0 {
			requests, last = requests+n, max(last, row.At)
		}
	}
	if requests == 0 {
		return nil
	}
	return &api.SyncThrottling{Requests: requests, Last: last.UTC()}
}
