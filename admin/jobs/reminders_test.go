package jobs

import (
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

const fullDay = 24 * time.Hour

// runReminders runs the reminder job once and delivers the resulting messages.
func (w *testEnv) runReminders(r reminders, o *outbox) {
	w.Helper()
	if err := r.run(w.Context()); err != nil {
		w.Errorf("the job failed: %v", err)
	}
	w.runOutbox(o)
	w.runOutbox(o)
}

// Owners are reminded exactly once each at 30, 14, 7 and 1 days before expiry, regardless of which node is the leader.
func TestReminders_areSentOncePerStage(t *testing.T) {
	w := newTestEnv(t)
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	w.createConnection("acme", "idp", toLedgerTime(w.Now().Add(40*fullDay)))
	w.createConnection("acme", "unknown", 0)
	o := w.newOutbox(nil)
	reminded := map[int]bool{}
	for hour := range 45 * 24 {
		before := len(w.sink.Messages())
		w.runReminders(reminders{w.deps()}, o)
		if now := len(w.sink.Messages()); now != before {
			reminded[40-hour/24] = now == before+1
		}
		w.Advance(time.Hour)
	}
	for _, days := range []int{30, 14, 7, 1} {
		if !reminded[days] {
			t.Errorf("no reminder was sent %d days before expiry", days)
		}
	}
	emails := w.sink.Messages()
	if len(reminded) != 4 || len(emails) != 4 {
		t.Fatalf("reminders were sent at %v, in %d emails", reminded, len(emails))
	}
	if l := emails[0]; !strings.Contains(l.Body, "expires on Jan 1, 2027, 12:00 PM UTC") || l.To[0] != "rosa@acme.example" {
		t.Errorf("unexpected email: %+v", l)
	}
}

// Overdue reminders are combined into one email. A new secret restarts the reminders, and a disabled connection gets
// none.
func TestReminders_combinesOverdueStages(t *testing.T) {
	w := newTestEnv(t)
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	w.createConnection("acme", "idp", toLedgerTime(w.Now().Add(5*fullDay)))
	r, o := reminders{w.deps()}, w.newOutbox(nil)
	w.runReminders(r, o)
	w.runReminders(r, o)
	w.checkRecipients("at five days", "rosa@acme.example")
	w.createConnection("acme", "idp", toLedgerTime(w.Now().Add(20*fullDay)))
	w.runReminders(r, o)
	w.checkRecipients("for the new secret", "rosa@acme.example", "rosa@acme.example")
	w.putConnection("acme", &command.PutConnection{ID: "idp", Issuer: "https://idp.example", ClientID: "client of idp",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		SecretExpires:      toLedgerTime(w.Now().Add(fullDay / 2))})
	w.runReminders(r, o)
	w.checkRecipients("while the connection is disabled", "rosa@acme.example", "rosa@acme.example")
}

func TestReminders_requireLedgerAndLeadership(t *testing.T) {
	w := newTestEnv(t)
	w.address = "127.0.0.1:1"
	w.createOrganization("acme", "rosa@acme.example")
	w.createConnection("acme", "idp", toLedgerTime(w.Now().Add(fullDay)))
	r := reminders{w.deps()}
	w.BeforeApply(failUnavailable)
	if err := r.run(t.Context()); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("with the ledger unavailable, run returned %v", err)
	}
	w.BeforeApply(nil)
	w.isLeader.Store(false)
	before := w.pendingMessages()
	if err := r.run(t.Context()); err != nil || w.pendingMessages() != before {
		t.Errorf("on a follower, %d messages are pending, want %d (error: %v)", w.pendingMessages(), before, err)
	}
}
