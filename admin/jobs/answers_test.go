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

// That a webhook is stopped its owner hears by mail: the organization's, or of the region's own those who look after it.
func TestField_surroundings02_goneIsTold(t *testing.T) {
	w := newWorld(t)
	w.organization("acme", "rosa@acme.example")
	for organization, want := range map[directory.OrganizationID]struct{ to, link string }{
		"acme": {"rosa@acme.example", "/console/acme/webhooks/hook-1"}, "": {"review@saas.example", "/region/webhooks/hook-1"},
	} {
		letters := w.teller("review@saas.example").letters(w.FSM.View(), &directory.Message{
			Seq: 7, Organization: organization, Kind: directory.MessageWebhook, Subject: "hook-1", Detail: directory.DetailGone,
		})
		if len(letters) != 1 || letters[0].To != want.to || !strings.HasSuffix(letters[0].Button.URL, want.link) || !strings.Contains(letters[0].String(), "410") {
			t.Errorf("of %q: %+v", organization, letters)
		}
	}
}

// While the day's quota of the mail server is used up letters wait, invitations too; none is lost, and all come when there is a new one.
func TestField_surroundings07_usedUpQuota(t *testing.T) {
	w := newWorld(t)
	tomorrow := w.Now().Add(20 * time.Hour)
	w.sink.Refuse = func(string) *smtp.SMTPError {
		if w.Now().Before(tomorrow) {
			return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 4, 5}, Message: "Daily SMTP relay limit exceeded for customer"}
		}
		return nil
	}
	defer w.serveMail()()
	w.organization("acme", "rosa@acme.example") // is sent a link to set up its sign-in
	deps := w.deps()
	o := w.outboxWith(func(d *Deps) {
		d.Setup = func(ctx context.Context, _ directory.OrganizationID, address string) error {
			return deps.Post.Send(ctx, mail.Letter{ID: "setup", To: address, Language: deps.Language, Subject: "Set up", Text: []string{"Here."}})
		}
	})
	w.breakGlass("acme", "rosa@acme.example", "ana@acme.example")
	for range 19 * 60 {
		w.Advance(time.Minute)
		w.round(o)
	}
	w.mailed("while the quota is used up")
	for range 90 {
		w.Advance(time.Minute)
		w.round(o)
	}
	w.mailed("the next day", "ana@acme.example", "ana@acme.example", "rosa@acme.example", "rosa@acme.example")
	if w.waiting() != 0 {
		t.Errorf("%d messages wait", w.waiting())
	}
}
