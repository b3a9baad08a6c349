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

func TestEmails_areTranslated(t *testing.T) { uitest.CheckTranslated(t, "mail.go") }

// A user who must use the identity provider gets an invitation that links to the organization's sign-in page.
func TestEnrollmentEmail_linksToSSOWhenRequired(t *testing.T) {
	h := newHarness(t)
	h.addConnection()
	h.updateAcme(func(f *command.OrganizationFields) { f.SignIn.RequireSSO = true })
	h.inviteUser(acme, "ina@acme.example")
	if err := h.sendEnrollmentEmail(t.Context(), acme, "ina@acme.example", "operator"); err != nil {
		t.Fatal(err)
	}
	emails := h.takeEmails()
	if len(emails) != 1 || emails[0].Button.URL != h.deps.Region.LoginURL+"/acme" ||
		emails[0].Subject != "You are invited to Acme" {
		t.Errorf("unexpected emails: %+v", emails)
	}
}

func TestEnrollmentEmail_selectsConnectionOfInvitedDomain(t *testing.T) {
	h := newHarness(t)
	h.addConnection()
	h.updateAcme(func(f *command.OrganizationFields) {
		f.SignIn.RequireSSO, f.Domains = true, []string{"acme.example", "branch.example"}
	})
	h.Advance(time.Minute)
	h.MustApply(acme, &command.PutConnection{
		ID: "branch", Issuer: "https://idp.branch.example", ClientID: "client", Domains: []string{"branch.example"},
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic}, Enabled: true,
	})
	h.inviteUser(acme, "ina@branch.example")
	if err := h.sendEnrollmentEmail(t.Context(), acme, "ina@branch.example", "operator"); err != nil {
		t.Fatal(err)
	}
	want := h.deps.Region.LoginURL + "/acme?login_hint=ina%40branch.example"
	if emails := h.takeEmails(); len(emails) != 1 || emails[0].Button.URL != want {
		t.Errorf("got the emails %+v, want a link to %s", emails, want)
	}
}

// An invitation names the inviter, the role and the teams. A user-supplied name cannot inject lines into the email.
func TestEnrollmentEmail_describesInvitation(t *testing.T) {
	h := newHarness(t)
	const ada, maliciousName = "ada@acme.example", "Mallory\r\nBcc: x@evil.example <b>"
	h.MustApply(acme, &command.CreateUser{ID: "ada", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: ada, UserNameKey: ada, DisplayName: "Ada Byron", Emails: []string{ada}, Attributes: "{}",
	}})
	h.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{{User: "ada", Role: directory.RoleOwner}}})
	h.MustApply(acme, &command.PutTeam{ID: "t1", TeamFields: directory.TeamFields{Name: "Engines"}, NameKey: "engines"})
	end := directory.Time(h.Now().Add(100 * time.Hour).UnixMicro())
	for _, c := range []struct{ actor, name, subject, text string }{
		{"user:ada", "Grace Hopper", "Ada Byron invited you to Acme", "Ada Byron (ada@acme.example) invited you to join Acme."},
		{"token:unknown", maliciousName, "You are invited to Acme", "You are invited to join Acme."},
		{"operator", "grace@partner.example", "You are invited to Acme", "You are invited to join Acme."},
	} {
		address := strings.ReplaceAll(c.actor, ":", ".") + "@partner.example"
		_, err := h.Propose(t.Context(), command.Command{Organization: acme, Actor: c.actor, Payload: &command.CreateUser{
			ID: directory.ResourceID(address), Source: directory.SourceInvited,
			UserFields: command.UserFields{
				Active: true, UserName: address, UserNameKey: address, DisplayName: c.name, Emails: []string{address},
				Attributes: "{}",
			},
			Invitation: command.Invitation{
				Expires: end,
				Grants:  []command.Grant{{Team: "t1", Role: directory.RoleAdministrator}, {Role: directory.RoleOwner}},
			},
		}})
		if err != nil {
			t.Fatal(err)
		}
		if err := h.sendEnrollmentEmail(t.Context(), acme, address, c.actor); err != nil {
			t.Fatal(err)
		}
		msg := h.takeEmails()[0]
		body := msg.String()
		for _, want := range []string{
			c.text, "Role: Owner\n", "Teams: Engines (Administrator)\n",
			"Valid until: " + end.UTC().Format("Jan 2, 2006, 3:04 PM UTC"),
			"Accept the invitation:\n    " + origin + EnrollmentPath,
		} {
			if !strings.Contains(body, want) {
				t.Errorf("%s: no %q in\n%s", c.actor, want, body)
			}
		}
		if msg.Subject != c.subject || strings.Contains(body, "\nBcc") {
			t.Errorf("%s: %s\n%s", c.actor, msg.Subject, body)
		}
	}
	h.requestEnrollmentToken(guestAddress)
}

// The email is in the language of the browser that requested the code. The subject contains the code.
func TestCodeEmail_usesBrowserLanguage(t *testing.T) {
	h := newHarness(t)
	for accept, want := range map[string]string{
		"de": " ist Ihr Code für Acme", "en": " is your code for Acme", "": " is your code for Acme",
	} {
		v := newBrowser()
		if accept != "" {
			v.Language = ui.New().LanguageFor(accept, "")
		}
		if _, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{
			Email: guestAddress, Organization: "acme", Browser: v,
		}); err != nil {
			t.Fatal(err)
		}
		if msg := h.takeEmails()[0]; msg.Subject != msg.Code+want || len(msg.Code) != 9 {
			t.Errorf("%q: %s", accept, msg.Subject)
		}
	}
}
