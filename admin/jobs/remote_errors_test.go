package jobs

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"domicile/fsm/directory"
	"domicile/mail"
)

// When a webhook is stopped, the organization's owner gets an email. For a region webhook, the operators do.
func TestEmails_reportStoppedWebhook(t *testing.T) {
	w := newTestEnv(t)
	w.createOrganization("acme", "rosa@acme.example")
	for organization, want := range map[directory.OrganizationID]struct{ to, link string }{
		"acme": {"rosa@acme.example", "/console/acme/webhooks/hook-1"}, "": {"review@saas.example", "/region/webhooks/hook-1"},
	} {
		emails := w.composer("review@saas.example").emails(w.FSM.View(), &directory.Message{
			Seq: 7, Organization: organization, Kind: directory.MessageWebhook, Subject: "hook-1", Detail: directory.DetailGone,
		})
		if len(emails) != 1 || emails[0].To != want.to || !strings.HasSuffix(emails[0].Button.URL, want.link) ||
			!strings.Contains(emails[0].String(), "410") {
			t.Errorf("emails for organization %q: %+v", organization, emails)
		}
	}
}

// While the mail server's daily quota is exhausted, all emails wait, including invitations. They are all delivered once
// the quota resets.
func TestOutbox_retriesUntilMailQuotaResets(t *testing.T) {
	w := newTestEnv(t)
	tomorrow := w.Now().Add(20 * time.Hour)
	w.sink.Reject = func(string) *smtp.SMTPError {
		if w.Now().Before(tomorrow) {
			return &smtp.SMTPError{
				Code: 550, EnhancedCode: smtp.EnhancedCode{5, 4, 5}, Message: "Daily SMTP relay limit exceeded for customer",
			}
		}
		return nil
	}
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example") // queues an email with an enrollment link
	deps := w.deps()
	o := w.newOutbox(func(d *Deps) {
		d.Setup = func(ctx context.Context, _ directory.OrganizationID, address string) error {
			return deps.Mailer.Send(ctx, mail.Message{
				ID: "setup", To: address, Language: deps.Language, Subject: "Set up", Text: []string{"Here."},
			})
		}
	})
	w.setBreakGlass("acme", "rosa@acme.example", "ana@acme.example")
	for range 19 * 60 {
		w.Advance(time.Minute)
		w.runOutbox(o)
	}
	w.checkRecipients("while the quota is used up")
	for range 90 {
		w.Advance(time.Minute)
		w.runOutbox(o)
	}
	w.checkRecipients("the next day", "ana@acme.example", "ana@acme.example", "rosa@acme.example", "rosa@acme.example")
	if w.pendingMessages() != 0 {
		t.Errorf("%d messages are still pending", w.pendingMessages())
	}
}
