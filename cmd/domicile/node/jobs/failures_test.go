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
func (env *testEnv) runNotifier(f *failureNotifier) {
	env.Helper()
	if err := f.run(env.Context()); err != nil {
		env.Errorf("the job failed: %v", err)
	}
}

// checkRecipients checks the sorted recipients of all emails sent so far.
func (env *testEnv) checkRecipients(when string, want ...string) {
	env.Helper()
	var to []string
	for _, l := range env.sink.Messages() {
		to = append(to, l.To...)
	}
	slices.Sort(to)
	if !slices.Equal(to, want) {
		env.Errorf("%s: emails were sent to %v, want %v", when, to, want)
	}
}

func TestFailureNotifier_sendsAtMostHourly(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	env.createOrganization("beta", "bo@beta.example")
	env.createOrganization("mute", "") // has no owner to notify
	f := &failureNotifier{Deps: env.deps()}
	env.runNotifier(f)
	env.addFailures("acme", directory.SyncRow{Detail: "first"})
	env.addFailures("mute", directory.SyncRow{})
	env.runNotifier(f)
	env.checkRecipients("at once")
	env.Advance(59 * time.Second)
	env.addFailures("acme", directory.SyncRow{Detail: "second"})
	env.runNotifier(f)
	env.checkRecipients("before a minute")
	env.Advance(time.Second)
	env.runNotifier(f)
	env.checkRecipients("after a minute", "rosa@acme.example")
	if text := env.sink.Messages()[0].Body; !strings.Contains(text, "first") || !strings.Contains(text, "second") {
		t.Errorf("unexpected email body:\n%s", text)
	}
	if c := env.syncCounts("acme"); c.Notified != 2 {
		t.Errorf("counts are %+v, want 2 notified", c)
	}
	env.Advance(time.Minute)
	env.addFailures("acme", directory.SyncRow{Detail: "third"})
	env.addFailures("beta", directory.SyncRow{})
	env.runNotifier(f)
	env.Advance(58 * time.Minute)
	env.runNotifier(f)
	env.checkRecipients("before an hour", "bo@beta.example", "rosa@acme.example")
	env.Advance(time.Minute)
	env.runNotifier(f)
	env.runNotifier(f)
	env.checkRecipients("after an hour", "bo@beta.example", "rosa@acme.example", "rosa@acme.example")
	if text := env.sink.Messages()[2].Body; strings.Contains(text, "second") || !strings.Contains(text, "third") {
		t.Errorf("unexpected body of the second email:\n%s", text)
	}
	if sent := counterValue(t, f.Metrics.emails.WithLabelValues(kindSyncFailures, outcomeSent)); sent != 3 {
		t.Errorf("%v emails counted as sent, want 3", sent)
	}
	env.Advance(3 * time.Hour)
	env.runNotifier(f)
	env.checkRecipients("with nothing new", "bo@beta.example", "rosa@acme.example", "rosa@acme.example")
	if len(f.pending) != 0 {
		t.Errorf("%d organizations are still tracked with nothing to report", len(f.pending))
	}
}

// If a leader sends an email but cannot record it in the ledger, that leader does not resend it. The next leader
// resends it once with the same Message-ID, so that email clients can detect the duplicate.
func TestFailureNotifier_newLeaderReusesMessageID(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	old, next := &failureNotifier{Deps: env.deps()}, &failureNotifier{Deps: env.deps()}
	env.addFailures("acme", directory.SyncRow{})
	env.runNotifier(old)
	env.Advance(time.Minute)
	env.SetBeforeApplyHook(returnUnavailableError)
	for range 3 {
		if err := old.run(t.Context()); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("with the ledger unavailable, run returned %v", err)
		}
	}
	env.checkRecipients("without a ledger", "rosa@acme.example")
	env.SetBeforeApplyHook(nil)
	env.runNotifier(next)
	env.Advance(time.Minute)
	env.runNotifier(next)
	env.checkRecipients("by the next leader", "rosa@acme.example", "rosa@acme.example")
	emails := env.sink.Messages()
	if a, b := emails[0].Header.Get("Message-Id"), emails[1].Header.Get("Message-Id"); a == "" || a != b {
		t.Errorf("Message-IDs are %q and %q, want them to be equal", a, b)
	}
	env.runNotifier(old)
	env.Advance(2 * time.Hour)
	env.runNotifier(old)
	env.runNotifier(next)
	env.checkRecipients("later", "rosa@acme.example", "rosa@acme.example")
}

func TestFailureNotifier_retriesLedgerWriteWithoutResending(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	f := &failureNotifier{Deps: env.deps()}
	env.addFailures("acme", directory.SyncRow{})
	env.runNotifier(f)
	env.Advance(time.Minute)
	env.SetBeforeApplyHook(returnUnavailableError)
	_ = f.run(t.Context())
	env.SetBeforeApplyHook(nil)
	env.addFailures("acme", directory.SyncRow{})
	env.runNotifier(f)
	env.checkRecipients("after recording the notification", "rosa@acme.example")
	if c := env.syncCounts("acme"); c.Failures != 2 || c.Notified != 1 {
		t.Errorf("counts are %+v, want 1 of 2 notified", c)
	}
}

func TestFailureNotifier_backsOffWhileMailServerIsDown(t *testing.T) {
	env := newTestEnv(t)
	stop := env.startMailServer()
	env.createOrganization("acme", "rosa@acme.example")
	env.createOrganization("beta", "bo@beta.example")
	f := &failureNotifier{Deps: env.deps()}
	env.addFailures("acme", directory.SyncRow{})
	env.addFailures("beta", directory.SyncRow{})
	env.runNotifier(f)
	env.Advance(time.Minute)
	stop()
	tries := 0
	for range 60 * 6 { // one hour of polls
		if f.run(t.Context()) != nil {
			tries++
		}
		env.Advance(jobPollInterval)
	}
	// Attempts happen after 20, 40, 80, 160 and 320 seconds, and then every ten minutes.
	if tries < 8 || tries > 12 {
		t.Errorf("%d tries in an hour, want about 10", tries)
	}
	defer env.startMailServer()()
	env.Advance(maxServerBackoff * 11 / 10) // with jitter
	env.runNotifier(f)
	env.checkRecipients("when the server is back", "bo@beta.example", "rosa@acme.example")
	if f.server.wait != 0 {
		t.Errorf("backoff is %v after a success, want 0", f.server.wait)
	}
}

// If the mail server rejects a recipient, that email is retried with exponential backoff and does not delay other
// emails.
func TestFailureNotifier_retriesRejectedAddressWithBackoff(t *testing.T) {
	env := newTestEnv(t)
	refused := 0
	env.sink.Reject = func(to string) *smtp.SMTPError {
		if to != "gone@acme.example" {
			return nil
		}
		refused++
		return &smtp.SMTPError{Code: 550, Message: "no such person"}
	}
	defer env.startMailServer()()
	env.createOrganization("acme", "gone@acme.example")
	env.createOrganization("beta", "bo@beta.example")
	f := &failureNotifier{Deps: env.deps()}
	env.addFailures("acme", directory.SyncRow{})
	env.addFailures("beta", directory.SyncRow{})
	env.runNotifier(f)
	env.Advance(time.Minute)
	env.runNotifier(f)
	env.checkRecipients("with one rejected address", "bo@beta.example")
	for range 72 * 6 { // three days in steps of ten minutes
		env.Advance(10 * time.Minute)
		env.runNotifier(f)
	}
	if refused < 6 || refused > 8 { // attempts happen immediately, after 1, 2, 4, 8 and 16 hours, and then daily
		t.Errorf("%d tries in three days, want about 7", refused)
	}
	if c := env.syncCounts("acme"); c.Notified != 0 {
		t.Errorf("counts are %+v, want none notified", c)
	}
	env.MustApply("acme", &command.DeleteOrganization{})
	env.runNotifier(f)
	if len(f.pending) != 0 {
		t.Error("a deleted organization is still tracked")
	}
}

func TestFailureNotifier_stopsAfterLosingLeadership(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	f := &failureNotifier{Deps: env.deps()}
	env.addFailures("acme", directory.SyncRow{})
	env.runNotifier(f)
	env.Advance(time.Minute)
	env.isLeader.Store(false)
	env.runNotifier(f)
	env.checkRecipients("after losing leadership")
}

func TestFailureEmail_listsNewestFailures(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	rows := []directory.SyncRow{{Status: 409, ScimType: "uniqueness", Resource: "User", Name: "ana@acme.example",
		Detail:   "userName \"ana@acme.example\" is taken",
		SyncNote: directory.SyncNote{Method: directory.SyncPost, Request: "r-1"}}}
	for i := range 12 {
		rows = append(rows, directory.SyncRow{Status: 400, ScimType: "invalidValue", Resource: "Group", ID: "g1",
			Detail: fmt.Sprintf("value %d", i), SyncNote: directory.SyncNote{Method: directory.SyncPatch}})
	}
	rows = append(rows, directory.SyncRow{Status: 500})
	env.addFailures("acme", rows...)
	o, _ := env.FSM.View().Organization("acme")
	l := env.newComposer().composeFailureEmail(o)
	if l.To != "rosa@acme.example" || l.Subject != "Directory sync for The acme: 14 requests failed" ||
		l.ID != "sync-failures.acme.14" {
		t.Errorf("unexpected email: %+v", l)
	}
	for _, want := range []string{
		"14 changes from your identity provider were rejected", "The latest 10:",
		"Nov 22, 2026, 12:00 PM UTC · Change g1: value 11. Correct the value",
		"Nov 22, 2026, 12:00 PM UTC · Request: The request was rejected. This is an error on our side",
		"\n    https://us.example.com/console/acme/directory-sync\n",
	} {
		if !strings.Contains(l.String(), want) {
			t.Errorf("the text lacks\n%s\nin\n%s", want, l.String())
		}
	}
	if strings.Contains(l.String(), "ana@acme") || strings.Contains(l.String(), "value 2.") {
		t.Errorf("the text has more than the newest ten:\n%s", l.String())
	}
	env.MustApply("acme", &command.MarkNotified{Failures: 14})
	env.addFailures("acme", rows[0])
	o, _ = env.FSM.View().Organization("acme")
	l = env.newComposer().composeFailureEmail(o)
	if text := l.String(); !strings.Contains(text, "Add ana@acme.example: userName") ||
		!strings.Contains(text, "1 change from your identity provider was rejected") ||
		strings.Contains(text, "latest") {
		t.Errorf("the text is\n%s", text)
	}
}

// The email's total includes failures that expired from the sync log before the email was sent.
func TestFailureEmail_countsExpiredFailures(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	env.addFailures("acme", directory.SyncRow{Detail: "gone"})
	env.Advance(31 * 24 * time.Hour)
	env.MustApply("acme", &command.AppendSyncLog{Rows: make([]directory.SyncRow, 1)})
	o, _ := env.FSM.View().Organization("acme")
	if l := env.newComposer().composeFailureEmail(o); !strings.Contains(l.String(),
		"1 change from your identity provider was rejected") || len(l.Text) != 1 {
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

// The email lists failed deactivations first, once per user, even if the identity provider retried them or other
// requests also failed.
func TestFailureNotifier_listsFailedDeactivations(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	for name, active := range map[string]bool{"leaver": true, "fixed": false} {
		env.MustApply("acme", &command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			UserFields: command.UserFields{
				Active: active, UserName: name, UserNameKey: name, Attributes: "{}",
			},
		})
	}
	retry := func(name string) {
		env.addFailures("acme", directory.SyncRow{
			ID: directory.ResourceID(name), Name: name, Detail: directory.NotDeactivated + "unknown path",
		})
	}
	f := &failureNotifier{Deps: env.deps()}
	retry("leaver")
	retry("leaver")
	retry("fixed")
	env.addFailures("acme", make([]directory.SyncRow, 3*maxListedFailures)...)
	env.runNotifier(f)
	env.Advance(batchWindow)
	env.runNotifier(f)
	for range 50 {
		retry("leaver")
		env.Advance(time.Minute)
		env.runNotifier(f)
	}
	emails := env.sink.Messages()
	if len(emails) != 1 {
		t.Fatalf("%d emails within an hour", len(emails))
	}
	if l := emails[0]; !strings.Contains(l.Subject, "deactivation failed") || strings.Count(l.Body, "leaver") != 1 ||
		strings.Contains(l.Body, "fixed") {
		t.Errorf("%s\n%s", l.Subject, l.Body)
	}
}

func TestFailureNotifier_namesCredential(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	env.MustApply("acme", &command.CreateSCIMClient{ID: "ping", Name: "Subsidiary", SecretHash: directory.Hash{1}})
	env.addFailures("acme", directory.SyncRow{Actor: "client:ping"})
	f := &failureNotifier{Deps: env.deps()}
	env.runNotifier(f)
	env.Advance(time.Minute)
	env.runNotifier(f)
	if emails := env.sink.Messages(); len(emails) != 1 || !strings.Contains(emails[0].Body, "Subsidiary") {
		t.Errorf("the emails do not name the credential: %v", emails)
	}
}
