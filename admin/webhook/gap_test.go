package webhook_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"domicile/admin/events"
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
		next.Cursor = events.StaleCursor(hook.Cursor.Seq)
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
		r.reject = rejectType("snapshot.needed")
		w.createUser("ada")
		hook := w.createWebhook(t, r, "user.")
		w.saveCopy(t)()
		w.startSenders(t)
		time.Sleep(time.Minute)
		if _, err := w.Replay(t.Context(), api.Call{Organization: acme, ID: hook.ID}, api.WebhookReplay{Skip: true}); err != nil {
			t.Fatal(err)
		}
		r.waitForEvents(t, "user.created ada")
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
