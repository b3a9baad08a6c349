package console_test

import (
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// If the receiving application has stopped a webhook, the webhook's page says so and offers a restart button.
func TestConsole_canRestartStoppedWebhook(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	id := f.CreateResource("/webhooks", `{"name":"Shop","url":"https://shop.example/events"}`)
	webhook := func() *directory.Webhook {
		for w := range env.Ledger.FSM.View().Webhooks() {
			if string(w.ID) == id {
				return w
			}
		}
		t.Fatal("webhook not found")
		return nil
	}
	w := webhook()
	delivery := directory.Delivery{Type: "user.created", Status: 410, At: w.Created}
	env.Ledger.MustApply(w.Organization, &command.AckWebhook{
		ID: w.ID, Before: w.Cursor, Cursor: w.Cursor, Failing: w.Created, Attempts: []directory.Delivery{delivery},
	})
	page := f.OpenPage("/webhooks/" + id).Body
	for _, want := range []string{"responded with 410 Gone", "Start again", "Stopped by the application"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q\n%s", want, page)
		}
	}
	if strings.Contains(page, "Skip this event") {
		t.Error("the page offers to skip an event, which would not restart the webhook")
	}
	if overview := f.OpenPage("").Body; !strings.Contains(overview, "A webhook is failing.") {
		t.Error("the overview does not mention the failing webhook")
	}
	f.SubmitAsOwner("/webhooks/"+id, url.Values{"do": {"start"}})
	if w := webhook(); w.Paused || w.Gone != 0 {
		t.Errorf("webhook after the restart = %+v", w)
	}
}
