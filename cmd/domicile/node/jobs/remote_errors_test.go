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

// When an organization's webhook is stopped, the owner gets an email. When a region webhook is stopped, the operators
// get the email.
func TestEmails_reportStoppedWebhook(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	for organization, want := range map[directory.OrganizationID]struct{ to, link string }{
		"acme": {"rosa@acme.example", "/console/acme/webhooks/hook-1"}, "": {"review@saas.example", "/region/webhooks/hook-1"},
	} {
		emails := env.newComposer("review@saas.example").composeEmails(env.FSM.View(), &directory.Message{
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
	env := newTestEnv(t)
	tomorrow := env.Now().Add(20 * time.Hour)
	env.sink.Reject = func(string) *smtp.SMTPError {
		if env.Now().Before(tomorrow) {
			return &smtp.SMTPError{
				Code: 550, EnhancedCode: smtp.EnhancedCode{5, 4, 5}, Message: "Daily SMTP relay limit exceeded for customer",
			}
		}
		return nil
	}
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example") // queues an email with an enrollment link
	deps := env.deps()
	o := env.newOutbox(func(d *Deps) {
		d.Setup = func(ctx context.Context, _ directory.OrganizationID, address string) error {
			return deps.Mailer.Send(ctx, mail.Message{
				ID: "setup", To: address, Language: deps.Language, Subject: "Set up", Text: []string{"Here."},
			})
		}
	})
	env.setBreakGlassEmails("acme", "rosa@acme.example", "ana@acme.example")
	for range 19 * 60 {
		env.Advance(time.Minute)
		env.runOutbox(o)
	}
	env.checkRecipients("while the quota is used up")
	for range 90 {
		env.Advance(time.Minute)
		env.runOutbox(o)
	}
	env.checkRecipients("the next day", "ana@acme.example", "ana@acme.example", "rosa@acme.example", "rosa@acme.example")
	if env.countPendingMessages() != 0 {
		t.Errorf("%d messages are still pending", env.countPendingMessages())
	}
}
