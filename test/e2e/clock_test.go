package e2e

import (
	"net/http"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/test/region"
	"domicile/test/wait"
)

func TestClock_ofOneLeaderDoesNotStopSignIns(t *testing.T) {
	t.Parallel()
	shiftable, err := region.BuildWithClockShift(t.Context(), t.TempDir())
	mustSucceed(t, err)
	r := startRegion(t, func(o *region.Options) { o.Binary = shiftable })
	ada := newIdPUser("ada", "Ada Byron")
	f := newFixture(t, r, ada)
	id := f.provisionUser(t, r.Nodes[0], ada)
	for _, ahead := range []time.Duration{2*time.Hour + 12*time.Minute, 400 * 24 * time.Hour} {
		time.Sleep(3 * time.Second) // The nodes ask each other for their clocks once a second.
		wrong, err := r.AwaitLeader(t.Context())
		mustSucceed(t, err)
		mustSucceed(t, wrong.ShiftClock(ahead))
		f.setUserActive(t, wrong, id, false)
		f.setUserActive(t, wrong, id, true)
		wait.Until(t, wrong.Name+" is not ready, and no longer leads", func() bool {
			leader, err := r.AwaitLeader(t.Context())
			return err == nil && leader != wrong && !wrong.IsReady(t.Context())
		})
		mustSucceed(t, wrong.ShiftClock(0))
		mustSucceed(t, r.AwaitReady(t.Context()))
		status, err := wrong.FetchStatus(t.Context())
		mustSucceed(t, err)
		if ahead := time.Until(status.At); ahead > cluster.ClockTolerance {
			t.Fatalf("the region's time is %s ahead", ahead)
		}
		if _, resp := f.signIn(t, r.Nodes[0], wrong, ada); resp.StatusCode != http.StatusOK {
			t.Errorf("the sign-in ended with status %d", resp.StatusCode)
		}
	}
}
