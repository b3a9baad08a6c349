package local

import (
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/ui"
	"domicile/internal/ui/uitest"
)

func TestTexts_areTranslated(t *testing.T) { uitest.Translated(t, "mail.go") }

// A person who must use the identity provider is invited to do so.
func TestSetupLetter_provider(t *testing.T) {
	h := newHarness(t)
	h.connect()
	h.change(func(f *command.OrganizationFields) { f.SignIn.RequireSSO = true })
	h.invite(acme, "ina@acme.example")
	if err := h.mailSetup(t.Context(), acme, "ina@acme.example", "operator"); err != nil {
		t.Fatal(err)
	}
	letters := h.mail()
	if len(letters) != 1 || letters[0].Button.URL != h.deps.Region.LoginURL+"/acme" || letters[0].Subject != "You are invited to Acme" {
		t.Errorf("mailed %+v", letters)
	}
}

// An invitation says who invites, and to what; the words of others stay theirs.
func TestSetupLetter_invites(t *testing.T) {
	h := newHarness(t)
	const ada, rogue = "ada@acme.example", "Mallory\r\nBcc: x@evil.example <b>"
	h.Must(acme, &command.CreateUser{ID: "ada", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: ada, UserNameKey: ada, DisplayName: "Ada Byron", Emails: []string{ada}, Attributes: "{}",
	}})
	h.Must(acme, &command.PutTeam{ID: "t1", TeamFields: directory.TeamFields{Name: "Engines"}, NameKey: "engines"})
	end := directory.Time(h.Now().Add(100 * time.Hour).UnixMicro())
	for _, c := range []struct{ actor, name, subject, text string }{
		{"user:ada", "Grace Hopper", "Ada Byron invites you to Acme", "Ada Byron (ada@acme.example) invites you to join Acme."},
		{"user:gone", rogue, "You are invited to Acme", "You are invited to join Acme."},
		{"operator", "grace@partner.example", "You are invited to Acme", "You are invited to join Acme."},
	} {
		address := strings.ReplaceAll(c.actor, ":", ".") + "@partner.example"
		_, err := h.Propose(t.Context(), command.Command{Organization: acme, Actor: c.actor, Payload: &command.CreateUser{
			ID: directory.ResourceID(address), Source: directory.SourceInvited,
			UserFields: command.UserFields{Active: true, UserName: address, UserNameKey: address, DisplayName: c.name, Emails: []string{address}, Attributes: "{}"},
			Invitation: command.Invitation{Expires: end, Grants: []command.Grant{{Team: "t1", Role: directory.RoleAdministrator}, {Role: directory.RoleOwner}}},
		}})
		if err != nil {
			t.Fatal(err)
		}
		if err := h.mailSetup(t.Context(), acme, address, c.actor); err != nil {
			t.Fatal(err)
		}
		l := h.mail()[0]
		said := l.String()
		for _, want := range []string{c.text, "Role: Owner\n", "Teams: Engines (Administrator)\n", "Valid until: " + end.UTC().Format("Jan 2, 2006, 3:04 PM UTC"), "Accept the invitation:\n    " + origin + SetupPath} {
			if !strings.Contains(said, want) {
				t.Errorf("%s: no %q in\n%s", c.actor, want, said)
			}
		}
		if l.Subject != c.subject || strings.Contains(said, "\nBcc") {
			t.Errorf("%s: %s\n%s", c.actor, l.Subject, said)
		}
	}
	h.link(guestAddress)
}

// A code comes in the language of the browser that asked for it, and is in the subject.
func TestCodeLetter_language(t *testing.T) {
	h := newHarness(t)
	for accept, want := range map[string]string{"de": " ist Ihr Code für Acme", "en": " is your code for Acme", "": " is your code for Acme"} {
		v := visit()
		if accept != "" {
			v.Language = ui.New().LanguageFor(accept, "")
		}
		if _, err := h.MailCode(t.Context(), MailRequest{Email: guestAddress, Organization: "acme", Visit: v}); err != nil {
			t.Fatal(err)
		}
		if l := h.mail()[0]; l.Subject != l.Code+want || len(l.Code) != 9 {
			t.Errorf("%q: %s", accept, l.Subject)
		}
	}
}
