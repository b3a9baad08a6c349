package webhook_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// dropDuplicates makes the receiver accept an ID that it has seen, without recording the event.
func (r *receiver) dropDuplicates() {
	seen := make(map[string]bool)
	r.reject = func(e api.Event) int {
		if seen[e.ID] {
			return http.StatusNoContent
		}
		seen[e.ID] = true
		return 0
	}
}

func rejectType(eventType string) func(api.Event) int {
	return func(e api.Event) int {
		if e.Type == eventType {
			return http.StatusInternalServerError
		}
		return 0
	}
}

func (w *world) createToken(n byte) {
	w.ledger.MustApply(acme, &command.CreateToken{Tokens: []command.NewToken{
		{ID: directory.TokenID(fmt.Sprint(n)), Hash: directory.Hash{n}, Name: "token"},
	}})
}

// saveCopy returns a function that deletes the organization, and restores it as it is now.
func (w *world) saveCopy(t *testing.T) (restore func()) {
	view := w.ledger.FSM.View()
	o, _ := view.Organization(acme)
	fork, o := view.ForkOrganization(o)
	for hook := range view.WebhooksOf(acme) {
		next := *hook
		next.WebhookProgress = events.MakeStale(hook.WebhookProgress)
		state.Webhooks.Put(fork, &next)
	}
	var archive strings.Builder
	if err := fork.Publish().WriteArchive(&archive, o, state.ForRestore); err != nil {
		t.Fatal(err)
	}
	return func() {
		time.Sleep(time.Minute)
		w.ledger.MustApply(acme, &command.DeleteOrganization{})
		time.Sleep(time.Minute)
		arrive := &command.Arrive{Reason: directory.ArrivalRestored}
		for rest := archive.String(); rest != ""; rest = rest[min(len(rest), 64<<10):] {
			part := rest[:min(len(rest), 64<<10)]
			arrive.Parts = append(arrive.Parts, directory.PartIDOf([]byte(part)))
			w.ledger.MustApply(acme, &command.StagePart{ID: directory.PartIDOf([]byte(part)), Content: part})
		}
		w.ledger.MustApply(acme, arrive)
	}
}

func TestWebhook_continuesLogsAndNeedsSnapshotAfterEachRestore(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		r.dropDuplicates()
		w.createToken(1) // before the webhook's position
		w.createUser("ada")
		w.createWebhook(t, r, "audit.token.")
		restore := w.saveCopy(t)
		var want []string
		for i := range byte(2) {
			restore()
			w.createToken(2 + i)
			stop := w.startStoppableSenders(t)
			want = append(want, "snapshot.needed", "audit.token.created")
			r.waitForEvents(t, want...)
			stop()
		}
	})
}

// makeOrganizationLarge adds so many users that the feed begins after the organization's next arrival. Its logs do not.
func (w *world) makeOrganizationLarge() {
	w.ledger.MustApplyMany(acme, 10_001, func(i int) command.Payload {
		name := fmt.Sprint(i)
		return &command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			UserFields: command.UserFields{UserName: name, UserNameKey: name, Attributes: "{}"},
		}
	})
}

func TestWebhook_getsWaitingLogEntriesAfterLargeOrganizationIsRestored(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		w.createToken(1)
		w.makeOrganizationLarge()
		w.createWebhook(t, r, "audit.token.")
		w.createToken(2)
		w.saveCopy(t)()
		w.createToken(3)
		w.startSenders(t)
		r.waitForEvents(t, "audit.token.created", "snapshot.needed", "audit.token.created")
	})
}

func TestReplay_fromOldestKeepsWaitingLogEntries(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		w.makeOrganizationLarge()
		hook := w.createWebhook(t, r, "audit.token.")
		w.createToken(1)
		w.saveCopy(t)()
		w.replayFromOldest(t, hook)
		w.startSenders(t)
		r.waitForEvents(t, "audit.token.created", "snapshot.needed")
	})
}

func TestReplay_fromOldestStillReportsExpiredEvents(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		hook := w.createWebhook(t, r, "user.")
		w.createUser("expired")
		time.Sleep(31 * 24 * time.Hour)
		w.createUser("ada")
		w.replayFromOldest(t, hook)
		w.startSenders(t)
		r.waitForEvents(t, "snapshot.needed", "user.created ada")
	})
}

func (w *world) replayFromOldest(t *testing.T, hook api.CreatedWebhook) {
	t.Helper()
	if _, err := w.Replay(t.Context(), api.Call{Organization: acme, ID: hook.ID}, api.WebhookReplay{After: "oldest"}); err != nil {
		t.Fatal(err)
	}
}

func TestWebhook_rejectedLogEntryInGapDoesNotDelayEndOfAccess(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		r.reject = rejectType("audit.token.created")
		w.makeOrganizationLarge()
		hook := w.createWebhook(t, r, "audit.token.", "user.deleted")
		w.createToken(1)
		w.saveCopy(t)()
		w.startSenders(t)
		r.waitForEvents(t, "snapshot.needed")
		w.ledger.MustApply(acme, &command.DeleteUser{ID: "7"})
		time.Sleep(time.Hour) // The retries must not repeat the early copies.
		r.waitForEvents(t, "snapshot.needed", "user.deleted 7")

		if _, err := w.Replay(t.Context(), api.Call{Organization: acme, ID: hook.ID}, api.WebhookReplay{Skip: true}); err != nil {
			t.Fatal(err)
		}
		r.waitForEvents(t, "snapshot.needed", "user.deleted 7", "snapshot.needed", "user.deleted 7")
	})
}

func TestWebhook_skipsRejectedSnapshotEvent(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		w.createUser("ada")
		hook := w.createWebhook(t, r, "user.")
		w.saveCopy(t)()
		for i := range directory.MaxDeliveries { // Their early copies fill the list of deliveries.
			w.createUser(fmt.Sprint(i))
			w.ledger.MustApply(acme, &command.DeleteUser{ID: directory.ResourceID(fmt.Sprint(i))})
		}
		w.failFor(t, r, time.Minute)
		if _, err := w.Replay(t.Context(), api.Call{Organization: acme, ID: hook.ID}, api.WebhookReplay{Skip: true}); err != nil {
			t.Fatal(err)
		}
		w.startSenders(t)
		time.Sleep(time.Minute)
		r.withLock(func() {
			if len(r.got) == 0 || r.got[0] != "user.created ada" {
				t.Errorf("accepted %q, want user.created ada first", r.got)
			}
		})
	})
}

func TestWebhook_expeditesAfterStaleCursor(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		r.reject = rejectType("user.created")
		w.createUser("ada")
		w.createUser("alan")
		id := directory.WebhookID(w.createWebhook(t, r, "user.").ID)
		hook, _ := w.ledger.FSM.View().Webhook(acme, id)
		w.ledger.MustApply(acme, &command.PutWebhook{
			ID: hook.ID, ExpectVersion: hook.Version, WebhookFields: hook.WebhookFields, Secret: hook.Secret,
			SetCursor: true, From: events.StaleCursor(hook.Version),
		})
		w.ledger.MustApply(acme, &command.DeleteUser{ID: "ada"})
		w.startSenders(t)
		r.waitForEvents(t, "snapshot.needed", "user.deleted ada")
	})
}

// failFor runs the senders while the receiver rejects everything.
func (w *world) failFor(t *testing.T, r *receiver, d time.Duration) {
	r.withLock(func() { r.reject = func(api.Event) int { return http.StatusInternalServerError } })
	stop := w.startStoppableSenders(t)
	time.Sleep(d)
	stop()
	r.withLock(func() { r.reject = nil })
}

func TestWebhook_failuresOfEarlierEventDoNotDropSnapshotEvent(t *testing.T) {
	for name, loseEvents := range map[string]func(*testing.T, *world){
		"restore": func(t *testing.T, w *world) { w.saveCopy(t)() },
		"expiry": func(_ *testing.T, w *world) {
			time.Sleep(31 * 24 * time.Hour)
			w.createUser("alan")
		},
	} {
		t.Run(name, func(t *testing.T) {
			runWithFakeClock(t, func(t *testing.T) {
				w := newWorld(t)
				r := w.newReceiver()
				hook := w.createWebhook(t, r, "user.deleted")
				w.createUser("ada")
				w.ledger.MustApply(acme, &command.DeleteUser{ID: "ada"})
				w.failFor(t, r, time.Minute)
				time.Sleep(3 * 24 * time.Hour)
				loseEvents(t, w)

				_, err := w.Replay(t.Context(), api.Call{Organization: acme, ID: hook.ID}, api.WebhookReplay{Skip: true})
				if directory.KindOf(err) != directory.KindConflict {
					t.Errorf("skipping an event that was never sent returned %v, want a conflict", err)
				}
				w.failFor(t, r, time.Minute)
				w.startSenders(t)
				r.waitForEvents(t, "snapshot.needed")
			})
		})
	}
}

func TestWebhook_needsSnapshotAfterEachRestoreOfRegion(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		r.dropDuplicates()
		w.createUser("before")
		w.createWebhook(t, r, "user.")
		w.createUser("ada")
		backup := w.ledger.FSM.View()
		for _, want := range [][]string{
			{"snapshot.needed", "user.created ada"},
			{"snapshot.needed", "user.created ada", "snapshot.needed"},
		} {
			time.Sleep(time.Minute)
			var snapshot bytes.Buffer
			if err := backup.WithQuietSince(directory.Time(time.Now().UnixMicro())).WriteSnapshot(&snapshot); err != nil {
				t.Fatal(err)
			}
			if err := w.ledger.FSM.Restore(io.NopCloser(&snapshot)); err != nil {
				t.Fatal(err)
			}
			w.ledger.MustApply("", &command.EndQuiet{})
			stop := w.startStoppableSenders(t)
			time.Sleep(time.Minute)
			r.waitForEvents(t, want...)
			stop()
		}
	})
}

func TestWebhook_keepsSnapshotEventAndItsIDUntilItIsAccepted(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		ids := make(map[string]bool)
		r.reject = func(e api.Event) int {
			ids[e.ID] = true
			return http.StatusInternalServerError
		}
		w.createUser("ada")
		hook := w.createWebhook(t, r, "user.")
		w.saveCopy(t)()
		stop := w.startStoppableSenders(t)
		time.Sleep(time.Hour)
		stop()
		if len(ids) != 1 {
			t.Errorf("the attempts had the IDs %v, want one", ids)
		}
		w.replayFromOldest(t, hook)
		r.reject = nil
		w.startSenders(t)
		r.waitForEvents(t, "snapshot.needed", "user.created ada")
	})
}

func TestWebhook_needsSnapshotAfterRepairOfTime(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.newReceiver()
		w.createWebhook(t, r, "user.created")
		w.ledger.JumpAndRepair()
		w.createUser("ada")
		defer w.startStoppableSenders(t)()
		r.waitForEvents(t, "snapshot.needed", "user.created ada")
	})
}
