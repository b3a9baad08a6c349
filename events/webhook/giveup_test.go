package webhook_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/internal/api"
)

func rejectTypes(types ...string) func(api.Event) int {
	return func(e api.Event) int {
		if slices.Contains(types, e.Type) {
			return http.StatusBadRequest
		}
		return 0
	}
}

// passDays runs the senders for a minute every six hours, each time as on a new leader. Running them throughout takes seconds.
func (w *world) passDays(t *testing.T, days int) {
	for range 4 * days {
		stop := w.startStoppableSenders(t)
		time.Sleep(time.Minute)
		stop()
		time.Sleep(6*time.Hour - time.Minute)
	}
}

// Each outage ends in another phase.
func TestWebhook_needsOneSnapshotAfterAnOutageOfAnyLength(t *testing.T) {
	for days, want := range map[int][]string{
		1:  {"user.created ada", "user.created alan"},
		3:  {"snapshot.needed", "user.created alan"},
		5:  {"snapshot.needed", "user.created alan"},
		7:  {"snapshot.needed"},
		15: {"snapshot.needed"},
	} {
		t.Run(fmt.Sprint(days, " days"), func(t *testing.T) {
			runWithFakeClock(t, func(t *testing.T) {
				w := newWorld(t)
				r := w.newReceiver()
				w.createWebhook(t, r, "user.")
				w.createUser("ada")
				w.createUser("alan")
				r.reject = func(api.Event) int { return http.StatusBadGateway }
				w.passDays(t, days)
				r.reject = nil
				w.passDays(t, 5)
				r.waitForEvents(t, want...)
			})
		})
	}
}

func TestWebhook_needsSnapshotAfterAnEventThatItsReceiverRejects(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		r.reject = rejectTypes("user.deleted")
		w.createUser("ada")
		w.createWebhook(t, r, "user.")
		w.ledger.MustApply(acme, &command.DeleteUser{ID: "ada"})
		w.createUser("alan")
		w.startSenders(t)
		time.Sleep(49 * time.Hour)
		r.waitForEvents(t, "snapshot.needed", "user.created alan")
	})
}

func TestWebhook_rejectedSnapshotEventCausesNoOther(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		ids := make(map[string]bool)
		r.reject = func(e api.Event) int {
			if e.Type == "snapshot.needed" {
				ids[e.ID] = true
			}
			return rejectTypes("user.deleted", "snapshot.needed")(e)
		}
		w.createUser("ada")
		w.createWebhook(t, r, "user.")
		w.ledger.MustApply(acme, &command.DeleteUser{ID: "ada"})
		w.createToken(1)
		w.createUser("alan")
		w.passDays(t, 5)
		w.startSenders(t)
		r.waitForEvents(t, "user.created alan")
		w.createUser("grace")
		r.waitForEvents(t, "user.created alan", "user.created grace")
		r.withLock(func() {
			if len(ids) != 1 {
				t.Errorf("snapshot.needed was sent with the IDs %v, want one", ids)
			}
		})
	})
}

func TestWebhook_needsSnapshotIfAnOutageEndsBetweenTwoRequests(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		isUp := false
		r.reject = func(e api.Event) int {
			if isUp = isUp || e.User != nil && e.User.ID == "alan"; isUp {
				return 0
			}
			return http.StatusBadGateway
		}
		w.createWebhook(t, r, "user.")
		w.createUser("ada")
		w.createUser("alan")
		w.passDays(t, 5)
		r.waitForEvents(t, "user.created alan", "snapshot.needed")
	})
}
