package jobs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// runNotifier runs the failure notifier once and reports any error.
func (w *testEnv) runNotifier(f *failureNotifier) {
	w.Helper()
	if err := f.run(w.Context()); err != nil {
		w.Errorf("the job failed: %v", err)
	}
}

// checkRecipients checks the sorted recipients of all emails sent so far.
func (w *testEnv) checkRecipients(when string, want ...string) {
	w.Helper()
	var to []string
	for _, l := range w.sink.Messages() {
		to = append(to, l.To...)
	}
	slices.Sort(to)
	if !slices.Equal(to, want) {
		w.Errorf("%s: emails were sent to %v, want %v", when, to, want)
	}
}

func TestFailureNotifier_batchesAndSendsAtMostHourly(t *testing.T) {
	w := newTestEnv(t)
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	w.createOrganization("beta", "bo@beta.example")
	w.createOrganization("mute", "") // has no owner to notify
	f := &failureNotifier{Deps: w.deps()}
	w.runNotifier(f)
	w.addFailures("acme", directory.SyncRow{Detail: "first"})
	w.addFailures("mute", directory.SyncRow{})
	w.runNotifier(f)
	w.checkRecipients("at once")
	w.Advance(59 * time.Second)
	w.addFailures("acme", directory.SyncRow{Detail: "second"})
	w.runNotifier(f)
	w.checkRecipients("before a minute")
	w.Advance(time.Second)
	w.runNotifier(f)
	w.checkRecipients("after a minute", "rosa@acme.example")
	if text := w.sink.Messages()[0].Body; !strings.Contains(text, "first") || !strings.Contains(text, "second") {
		t.Errorf("unexpected email body:\n%s", text)
	}
	if c := w.syncCounts("acme"); c.Notified != 2 {
		t.Errorf("counts are %+v, want 2 notified", c)
	}
	w.Advance(time.Minute)
	w.addFailures("acme", directory.SyncRow{Detail: "third"})
	w.addFailures("beta", directory.SyncRow{})
	w.runNotifier(f)
	w.Advance(58 * time.Minute)
	w.runNotifier(f)
	w.checkRecipients("before an hour", "bo@beta.example", "rosa@acme.example")
	w.Advance(time.Minute)
	w.runNotifier(f)
	w.runNotifier(f)
	w.checkRecipients("after an hour", "bo@beta.example", "rosa@acme.example", "rosa@acme.example")
	if text := w.sink.Messages()[2].Body; strings.Contains(text, "second") || !strings.Contains(text, "third") {
		t.Errorf("unexpected body of the second email:\n%s", text)
	}
	if sent := counterValue(t, f.Metrics.emails.WithLabelValues(kindSyncFailures, outcomeSent)); sent != 3 {
		t.Errorf("%v emails counted as sent, want 3", sent)
	}
	w.Advance(3 * time.Hour)
	w.runNotifier(f)
	w.checkRecipients("with nothing new", "bo@beta.example", "rosa@acme.example", "rosa@acme.example")
	if len(f.pending) != 0 {
		t.Errorf("%d organizations are still tracked with nothing to report", len(f.pending))
	}
}

// If an email was sent but could not be recorded, the same leader does not send it again. The next leader sends it once
// more with the same Message-ID, so that email clients can detect the duplicate.
func TestFailureNotifier_newLeaderResendsWithSameMessageID(t *testing.T) {
	w := newTestEnv(t)
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	old, next := &failureNotifier{Deps: w.deps()}, &failureNotifier{Deps: w.deps()}
	w.addFailures("acme", directory.SyncRow{})
	w.runNotifier(old)
	w.Advance(time.Minute)
	w.BeforeApply(failUnavailable)
	for range 3 {
		if err := old.run(t.Context()); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("with the ledger unavailable, run returned %v", err)
		}
	}
	w.checkRecipients("without a ledger", "rosa@acme.example")
	w.BeforeApply(nil)
	w.runNotifier(next)
	w.Advance(time.Minute)
	w.runNotifier(next)
	w.checkRecipients("by the next leader", "rosa@acme.example", "rosa@acme.example")
	emails := w.sink.Messages()
	if a, b := emails[0].Header.Get("Message-Id"), emails[1].Header.Get("Message-Id"); a == "" || a != b {
		t.Errorf("Message-IDs are %q and %q, want them to be equal", a, b)
	}
	w.runNotifier(old)
	w.Advance(2 * time.Hour)
	w.runNotifier(old)
	w.runNotifier(next)
	w.checkRecipients("later", "rosa@acme.example", "rosa@acme.example")
}

func TestFailureNotifier_recordsLateWithoutResending(t *testing.T) {
	w := newTestEnv(t)
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	f := &failureNotifier{Deps: w.deps()}
	w.addFailures("acme", directory.SyncRow{})
	w.runNotifier(f)
	w.Advance(time.Minute)
	w.BeforeApply(failUnavailable)
	_ = f.run(t.Context())
	w.BeforeApply(nil)
	w.addFailures("acme", directory.SyncRow{})
	w.runNotifier(f)
	w.checkRecipients("after recording the notification", "rosa@acme.example")
	if c := w.syncCounts("acme"); c.Failures != 2 || c.Notified != 1 {
		t.Errorf("counts are %+v, want 1 of 2 notified", c)
	}
}

func TestFailureNotifier_backsOffWhileMailServerIsDown(t *testing.T) {
	w := newTestEnv(t)
	stop := w.startMailServer()
	w.createOrganization("acme", "rosa@acme.example")
	w.createOrganization("beta", "bo@beta.example")
	f := &failureNotifier{Deps: w.deps()}
	w.addFailures("acme", directory.SyncRow{})
	w.addFailures("beta", directory.SyncRow{})
	w.runNotifier(f)
	w.Advance(time.Minute)
	stop()
	tries := 0
	for range 60 * 6 { // one hour of polls
		if f.run(t.Context()) != nil {
			tries++
		}
		w.Advance(jobPollInterval)
	}
	// Attempts happen after 20, 40, 80, 160 and 320 seconds, and then every ten minutes.
	if tries < 8 || tries > 12 {
		t.Errorf("%d tries in an hour, want about 10", tries)
	}
	defer w.startMailServer()()
	w.Advance(maxServerBackoff)
	w.runNotifier(f)
	w.checkRecipients("when the server is back", "bo@beta.example", "rosa@acme.example")
	if f.wait != 0 {
		t.Errorf("backoff is %v after a success, want 0", f.wait)
	}
}

// A rejected address does not delay other emails and is retried with exponential backoff.
func TestFailureNotifier_retriesRejectedAddressWithBackoff(t *testing.T) {
	w := newTestEnv(t)
	refused := 0
	w.sink.Reject = func(to string) *smtp.SMTPError {
		if to != "gone@acme.example" {
			return nil
		}
		refused++
		return &smtp.SMTPError{Code: 550, Message: "no such person"}
	}
	defer w.startMailServer()()
	w.createOrganization("acme", "gone@acme.example")
	w.createOrganization("beta", "bo@beta.example")
	f := &failureNotifier{Deps: w.deps()}
	w.addFailures("acme", directory.SyncRow{})
	w.addFailures("beta", directory.SyncRow{})
	w.runNotifier(f)
	w.Advance(time.Minute)
	w.runNotifier(f)
	w.checkRecipients("with one rejected address", "bo@beta.example")
	for range 72 * 6 { // three days in steps of ten minutes
		w.Advance(10 * time.Minute)
		w.runNotifier(f)
	}
	if refused < 6 || refused > 8 { // immediately, after 1, 2, 4, 8 and 16 hours, and then daily
		t.Errorf("%d tries in three days, want about 7", refused)
	}
	if c := w.syncCounts("acme"); c.Notified != 0 {
		t.Errorf("counts are %+v, want none notified", c)
	}
	w.MustApply("acme", &command.DeleteOrganization{})
	w.runNotifier(f)
	if len(f.pending) != 0 {
		t.Error("a deleted organization is still tracked")
	}
}

func TestFailureNotifier_stopsAfterLosingLeadership(t *testing.T) {
	w := newTestEnv(t)
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	f := &failureNotifier{Deps: w.deps()}
	w.addFailures("acme", directory.SyncRow{})
	w.runNotifier(f)
	w.Advance(time.Minute)
	w.isLeader.Store(false)
	w.runNotifier(f)
	w.checkRecipients("after losing leadership")
}

func TestFailureEmail_listsNewestFailures(t *testing.T) {
	w := newTestEnv(t)
	w.createOrganization("acme", "rosa@acme.example")
	rows := []directory.SyncRow{{Status: 409, ScimType: "uniqueness", Resource: "User", Name: "ana@acme.example",
		Detail:   "userName \"ana@acme.example\" is taken",
		SyncNote: directory.SyncNote{Method: directory.SyncPost, Request: "r-1"}}}
	for i := range 12 {
		rows = append(rows, directory.SyncRow{Status: 400, ScimType: "invalidValue", Resource: "Group", ID: "g1",
			Detail: fmt.Sprintf("value %d", i), SyncNote: directory.SyncNote{Method: directory.SyncPatch}})
	}
	rows = append(rows, directory.SyncRow{Status: 500})
	w.addFailures("acme", rows...)
	o, _ := w.FSM.View().Organization("acme")
	l := w.composer().failureEmail(o)
	if l.To != "rosa@acme.example" || l.Subject != "Directory sync of The acme: 14 requests failed" ||
		l.ID != "sync-failures.acme.14" {
		t.Errorf("unexpected email: %+v", l)
	}
	for _, want := range []string{
		"14 changes by your identity provider were refused", "The latest 10:",
		"Nov 22, 2026, 12:00 PM UTC · Change g1: value 11. Correct the value",
		"Nov 22, 2026, 12:00 PM UTC · Request: The request was refused. This is an error on our side",
		"\n    https://us.example.com/console/acme/directory-sync\n",
	} {
		if !strings.Contains(l.String(), want) {
			t.Errorf("the text lacks\n%s\nin\n%s", want, l.String())
		}
	}
	if strings.Contains(l.String(), "ana@acme") || strings.Contains(l.String(), "value 2.") {
		t.Errorf("the text has more than the newest ten:\n%s", l.String())
	}
	w.MustApply("acme", &command.MarkNotified{Failures: 14})
	w.addFailures("acme", rows[0])
	o, _ = w.FSM.View().Organization("acme")
	l = w.composer().failureEmail(o)
	if text := l.String(); !strings.Contains(text, "Add ana@acme.example: userName") ||
		!strings.Contains(text, "1 change by your identity provider was refused") ||
		strings.Contains(text, "latest") {
		t.Errorf("the text is\n%s", text)
	}
}

// The failures may have expired from the sync log before the email is sent.
func TestFailureEmail_countsExpiredFailures(t *testing.T) {
	w := newTestEnv(t)
	w.createOrganization("acme", "rosa@acme.example")
	w.addFailures("acme", directory.SyncRow{Detail: "gone"})
	w.Advance(31 * 24 * time.Hour)
	w.MustApply("acme", &command.AppendSyncLog{Rows: make([]directory.SyncRow, 1)})
	o, _ := w.FSM.View().Organization("acme")
	if l := w.composer().failureEmail(o); !strings.Contains(l.String(),
		"1 change by your identity provider was refused") || len(l.Text) != 1 {
		t.Errorf("the text is\n%s", l.String())
	}
}

func TestAdviceFor_matchesStatusAndType(t *testing.T) {
	for _, tc := range []struct {
		status   int
		scimType string
		want     string
	}{
		{409, "uniqueness", "same name"},
		{400, "invalidPath", "unknown attribute"},
		{400, "", "invalid request"},
		{404, "", "full sync"},
		{413, "", "too large"},
		{418, "", "for details"},
		{500, "", "on our side"},
		{503, "", "on our side"},
		{501, "", "not supported"},
	} {
		if got := adviceFor(&directory.SyncRow{Status: tc.status, ScimType: tc.scimType}); !strings.Contains(got, tc.want) {
			t.Errorf("%d %s: %q, want %q", tc.status, tc.scimType, got, tc.want)
		}
	}
}

// The email lists failed deactivations first, once per user, regardless of how often the identity provider retries or
// what else fails.
func TestFailureNotifier_listsUsersWhoAreStillActive(t *testing.T) {
	w := newTestEnv(t)
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	for name, active := range map[string]bool{"leaver": true, "fixed": false} {
		w.MustApply("acme", &command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			UserFields: command.UserFields{
				Active: active, UserName: name, UserNameKey: name, Attributes: "{}",
			},
		})
	}
	retry := func(name string) {
		w.addFailures("acme", directory.SyncRow{
			ID: directory.ResourceID(name), Name: name, Detail: directory.NotDeactivated + "unknown path",
		})
	}
	f := &failureNotifier{Deps: w.deps()}
	retry("leaver")
	retry("leaver")
	retry("fixed")
	w.addFailures("acme", make([]directory.SyncRow, 3*maxListedFailures)...)
	w.runNotifier(f)
	w.Advance(batchWindow)
	w.runNotifier(f)
	for range 50 {
		retry("leaver")
		w.Advance(time.Minute)
		w.runNotifier(f)
	}
	emails := w.sink.Messages()
	if len(emails) != 1 {
		t.Fatalf("%d emails within an hour", len(emails))
	}
	if l := emails[0]; !strings.Contains(l.Subject, "deactivation failed") || strings.Count(l.Body, "leaver") != 1 ||
		strings.Contains(l.Body, "fixed") {
		t.Errorf("%s\n%s", l.Subject, l.Body)
	}
}
