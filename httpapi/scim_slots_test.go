package httpapi

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"domicile/fsm/directory"
)

func TestLargeBodySlots_areNeverAllHeldByOneOrganization(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slots := newLargeBodySlots()
		acquire := func(org directory.OrganizationID, refusal string) func() {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			release, err := slots.acquire(ctx, org)
			if (err != nil) != (refusal != "") {
				t.Fatalf("%s: %v", org, err)
			}
			if err != nil {
				got := toSCIMHTTPError(err)
				if got.status != http.StatusServiceUnavailable || got.retryAfter == 0 || !strings.Contains(got.detail, refusal) {
					t.Errorf("%s: the refusal is %+v", org, got)
				}
			}
			return release
		}
		first := acquire("acme", "")
		acquire("acme", "another request of this organization with a body above 1 MiB")
		other := acquire("globex", "")
		acquire("initech", "busy with other requests that have a body above 1 MiB")
		other()
		acquire("initech", "")()
		time.AfterFunc(time.Second/2, first)
		acquire("acme", "")()
		for org := range slots.turns.Range {
			t.Errorf("the turn of %s has not ended", org)
		}
	})
}
