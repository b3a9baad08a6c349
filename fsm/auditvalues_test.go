package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// mustApplyChangeAs applies a command as the given actor, and fails the test unless the command changes something.
func (l *ledger) mustApplyChangeAs(actor string, organization directory.OrganizationID, p command.Payload) {
	l.Helper()
	c := l.newCommand(organization, p)
	c.Actor = actor
	if r := l.send(c)[0]; r.Error != nil || !r.Changed {
		l.Fatalf("%s: %+v", p.Kind(), r)
	}
}

// formatAuditRow formats a row's actor, event and subject, and the old and new value of each changed field.
func formatAuditRow(row *directory.AuditRow) string {
	parts := []string{row.Actor, row.Event, row.Subject}
	for _, c := range row.Changes {
		parts = append(parts, fmt.Sprintf("%s[%s>%s]", c.Field, c.Old, c.New))
	}
	return strings.Join(parts, " ")
}

// Manual changes are audited with the actor and the old and new values. Changes by the identity provider are not
// audited.
func TestAudit_recordsOldAndNewValues(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.Max})
	l.withAcme(1)
	person := func(name string) command.UserFields {
		f := testUserFields(7, true)
		f.UserName = "eve@acme.example"
		f.UserNameKey = "eve@acme.example"
		f.DisplayName = name
		f.Emails = []string{"eve@acme.example"}
		return f
	}
	l.mustApplyChangeAs("user:1", "acme", &command.CreateUser{
		ID: "eve", Source: directory.SourceInvited, UserFields: person("Eve"),
	})
	l.mustApplyChangeAs("user:1", "acme", &command.ReplaceUser{ID: "eve", UserFields: person("Eve Adams")})
	l.mustApplyChangeAs("token:1", "acme", &command.ReplaceUser{ID: userID(0), UserFields: testUserFields(0, false)})
	l.mustApplyChangeAs("operator", "acme", &command.PutWebhook{
		ID: "hook", Secret: []byte("sealed-1"),
		WebhookFields: directory.WebhookFields{Name: "Chat", URL: "https://chat.example/hidden/path"},
	})
	l.mustApplyChangeAs("user:1", "acme", &command.DeleteUser{ID: "eve"})
	rows := slices.Collect(l.organization("acme").AuditRows())
	for i, want := range []string{
		"user:1 user.deleted eve user_name[eve@acme.example>] display_name[Eve Adams>] emails[eve@acme.example>] active[true>]",
		"operator webhook.changed hook name[>Chat] url[>https://chat.example/…] secret[>]",
		"user:1 user.changed eve display_name[Eve>Eve Adams]",
		"user:1 user.invited eve user_name[>eve@acme.example] display_name[>Eve] emails[>eve@acme.example] active[>true]",
	} {
		if got := formatAuditRow(rows[i]); got != want {
			t.Errorf("row %d is\n%s, want\n%s", i, got, want)
		}
	}
	l.mustApplyChangeAs("user:1", "acme", &command.EraseUser{ID: "eve"})
	for row := range l.organization("acme").AuditRows() {
		if text := fmt.Sprint(*row); strings.Contains(text, "eve@") || strings.Contains(text, "Adams") ||
			strings.Contains(text, "sealed") {
			t.Errorf("a row still has personal or secret data after the erasure: %s", text)
		}
	}
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

func TestAudit_recordsOrganizationSettingChanges(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.Max})
	l.withAcme(0)
	l.mustApplyChangeAs("user:1", "acme", &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme Corporation", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
		Plan:   "gold",
		SignIn: directory.SignInPolicy{SessionIdle: 3600_000_000},
	}})
	for row := range l.organization("acme").AuditRows() {
		const want = "user:1 organization.changed acme name[Acme>Acme Corporation] plan[>gold] sign_in.session_idle[0>3600]"
		if got := formatAuditRow(row); got != want || row.Detail != "name, plan, sign_in" {
			t.Errorf("%s (%s), want %s", got, row.Detail, want)
		}
		break
	}
}

// The parts of a URL that may contain a password or token are left out of the audit log.
func TestURLOriginValue_omitsSecrets(t *testing.T) {
	for address, want := range map[string]string{
		"": "", "https://chat.example": "https://chat.example", "https://chat.example/": "https://chat.example",
		"https://chat.example:8443/hidden":     "https://chat.example:8443/…",
		"https://chat.example?token=hidden":    "https://chat.example/…",
		"https://hook:hidden@chat.example/a@b": "https://chat.example/…",
		"https://chat.example#hidden":          "https://chat.example/…",
	} {
		if got := strings.Join(urlOriginValue("url", address).items, ""); got != want {
			t.Errorf("%s is logged as %s, want %s", address, got, want)
		}
	}
}

func TestAudit_saysThatAURLChangedWithoutShowingItsPath(t *testing.T) {
	for level, want := range map[uint64]string{levels.V0_43: "", levels.V0_44: " url[>]"} {
		l := newLedgerAt(t, level)
		put := &command.PutWebhook{ID: "hook", Secret: []byte("sealed"), WebhookFields: directory.WebhookFields{Name: "Chat"}}
		for _, put.URL = range []string{"https://chat.example/hook", "https://chat.example/elsewhere"} {
			l.mustApplyChangeAs("operator", "acme", put)
			put.ExpectVersion = l.fsm.View().Seq()
		}
		got := formatAuditRow(slices.Collect(l.organization("acme").AuditRows())[0])
		if strings.TrimSpace(got) != "operator webhook.changed hook"+want {
			t.Errorf("level %d: the entry is %q", level, got)
		}
	}
}
