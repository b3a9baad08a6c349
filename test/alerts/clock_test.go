package alerts

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"domicile/test/region"
)

func shiftClocks(t *testing.T) []timeline {
	const clockError, timeAhead, shift = "domicile_cluster_clock_error_seconds", "domicile_cluster_time_ahead_seconds", 2 * time.Hour
	shiftable, err := region.BuildWithClockShift(t.Context(), t.TempDir())
	check(t, err)
	r := startRegion(t, region.Options{Binary: shiftable})
	shiftAll := func(by time.Duration) {
		check(t, errors.Join(r.Nodes[0].ShiftClock(by), r.Nodes[1].ShiftClock(by), r.Nodes[2].ShiftClock(by)))
	}
	healthy := r.scrapeHealthy()
	check(t, r.Nodes[2].ShiftClock(shift))
	oneWrong := r.scrapeWhen(isBetween(r.Nodes[2], clockError, 7000, 7300), isBetween(r.Nodes[2], isLeader, 0, 0), sumIs(ready, 2),
		sumIs(hasLeader, 3), hasOneLeader)
	shiftAll(0)
	corrected := r.scrapeHealthy(isBetween(r.Nodes[2], clockError, -5, 5))

	shiftAll(shift) // Nothing can notice this.
	r.scrapeHealthy(isBetween(r.Nodes[0], clockError, -5, 5), isBetween(r.Nodes[1], clockError, -5, 5), isBetween(r.Nodes[2], clockError, -5, 5))
	_, err = r.NewOrganization(t.Context(), r.Nodes[0], "acme", "")
	check(t, err)
	shiftAll(0)
	ahead := r.scrapeHealthy(isBetween(r.Nodes[0], timeAhead, 7000, 7300),
		isBetween(r.Nodes[0], clockError, -5, 5), isBetween(r.Nodes[1], clockError, -5, 5), isBetween(r.Nodes[2], clockError, -5, 5))

	const delayed = "domicile_cluster_deletions_delayed"
	scrapeAgreeing := func(conditions ...condition) scrape {
		for _, node := range r.Nodes {
			conditions = append(conditions, isBetween(node, clockError, -5, 5))
		}
		return r.scrapeHealthy(conditions...)
	}
	shiftAll(8 * 24 * time.Hour)
	jumped := scrapeAgreeing(sumIs(delayed, 3)) // The leader's daily entry is the first with the new time.
	shiftAll(0)
	scrapeAgreeing()
	check(t, r.CallAdmin(t.Context(), r.Nodes[0], http.MethodPost, "/time/repair", nil, nil))
	repaired := scrapeAgreeing(sumIs(delayed, 0), isBetween(r.Nodes[0], timeAhead, 0, 5))
	return []timeline{
		{healthy.lasting(longEnough), jumped.lasting(3, "DomicileTimeJumped"), repaired.lasting(1)},
		{healthy.lasting(longEnough), oneWrong.lasting(3, "DomicileClockWrong us-3"), corrected.lasting(1)},
		{healthy.lasting(longEnough), ahead.lasting(3, "DomicileTimeAhead")},
	}
}
