package local

import (
	"context"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/mail"
	"domicile/oidc/local/localtest"
)

const (
	acme   directory.OrganizationID = "acme"
	globex directory.OrganizationID = "globex"

	rootAddress       = "root@acme.example"
	breakGlassAddress = "spare@acme.example"
	guestAddress      = "guest@contractor.org" // invited, outside the organization's domains
	staffAddress      = "staff@acme.example"   // invited, in the organization's domain
	origin            = "https://eu.example.com"
)

func testIdentity() state.Identity { return state.Identity{Region: "eu", Cluster: "cluster-1"} }

// harness is a Service backed by a test ledger. The ledger has two organizations and a stopped clock. The harness
// captures all outgoing emails.
type harness struct {
	*testing.T
	*Service
	*fsmtest.Ledger
	ring *seal.Keyring

	mu     sync.Mutex
	emails []mail.Message
}

func newHarness(t *testing.T) *harness {
	t.Helper()
	h := &harness{T: t, Ledger: fsmtest.New(t, testIdentity(), levels.Max), ring: seal.GenerateKeyring()}
	h.Stop(time.Now())
	h.MustApply(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, RootEmail: rootAddress,
		Profile:    directory.ProfileInterop,
		BreakGlass: []string{breakGlassAddress},
	}})
	h.MustApply(globex, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "globex", Name: "Globex", Domains: []string{"globex.example"}, RootEmail: "root@globex.example",
		Profile: directory.ProfileInterop,
	}})
	h.inviteUser(acme, guestAddress)
	h.inviteUser(acme, staffAddress)
	h.Service = h.newService("eu", "https://EU.example.com/login")
	return h
}

// newService returns a Service for the given region. The Service shares the harness's ledger and keyring.
func (h *harness) newService(region, loginURL string) *Service {
	h.Helper()
	s, err := New(Deps{
		Proposer: h, Viewer: h, Keyring: h.ring, Identity: state.Identity{Region: region, Cluster: "cluster-1"},
		Region:        directory.Region{ID: region, Name: "European Union", LoginURL: loginURL},
		SessionPrefix: "dom_eu_session_", Mail: h.captureEmail, Now: h.Now,
	})
	if err != nil {
		h.Fatal(err)
	}
	return s
}

func (h *harness) captureEmail(_ context.Context, msg mail.Message) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.emails = append(h.emails, msg)
	return nil
}

// takeEmails waits for pending emails and returns those that were sent since the last call.
func (h *harness) takeEmails() []mail.Message {
	h.DrainEmails(h.Context())
	h.mu.Lock()
	defer h.mu.Unlock()
	emails := h.emails
	h.emails = nil
	return emails
}

var emailCodePattern = regexp.MustCompile(`(?m)^ +(\d{4} \d{4})$`)

// takeCode returns the code that was emailed to the given recipient. It fails the test unless exactly one email was
// sent.
func (h *harness) takeCode(to string) string {
	h.Helper()
	emails := h.takeEmails()
	if len(emails) != 1 || emails[0].To != to {
		h.Fatalf("got emails %v, want one to %s", emails, to)
	}
	found := emailCodePattern.FindStringSubmatch(emails[0].String())
	if found == nil {
		h.Fatalf("no code in\n%s", emails[0].String())
	}
	return found[1]
}

func (h *harness) inviteUser(org directory.OrganizationID, email string) {
	h.Helper()
	h.MustApply(org, &command.CreateUser{
		ID: directory.ResourceID(email), Source: directory.SourceInvited,
		UserFields: command.UserFields{
			Active: true, UserName: email, UserNameKey: directory.Fold(email), DisplayName: email, Emails: []string{email},
			Attributes: "{}",
		},
	})
}

// updateAcme applies edit to the settings of the acme organization.
func (h *harness) updateAcme(edit func(*command.OrganizationFields)) {
	h.Helper()
	o, _ := h.FSM.View().Organization(acme)
	org := o.Record()
	fields := command.OrganizationFields{
		Slug: org.Slug, Name: org.Name, Domains: org.Domains, RootEmail: org.RootEmail, Profile: org.Profile,
		BreakGlass: org.BreakGlass, SignIn: org.SignIn,
	}
	edit(&fields)
	h.MustApply(acme, &command.UpdateOrganization{ExpectVersion: org.Version, OrganizationFields: fields})
}

func (h *harness) addConnection() {
	h.Helper()
	h.MustApply(acme, &command.PutConnection{
		ID: "connection", Issuer: "https://idp.example", ClientID: "client",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic}, Enabled: true,
	})
}

func (h *harness) sendEnrollmentEmail(ctx context.Context, org directory.OrganizationID, address, actor string) error {
	_, err := h.MailSetup(ctx, api.Call{Caller: api.Caller{Actor: actor}, Organization: string(org)},
		api.SetupMail{Email: address})
	return err
}

// requestEnrollmentToken sends an enrollment link to the given email address and returns the link's token.
func (h *harness) requestEnrollmentToken(address string) string {
	h.Helper()
	if err := h.sendEnrollmentEmail(h.Context(), acme, address, "operator"); err != nil {
		h.Fatal(err)
	}
	emails := h.takeEmails()
	if len(emails) != 1 || emails[0].To != address {
		h.Fatalf("unexpected emails: %v", emails)
	}
	_, token, ok := strings.Cut(emails[0].String(), origin+EnrollmentPath)
	if !ok {
		h.Fatalf("no link in\n%s", emails[0].String())
	}
	token, _, _ = strings.Cut(token, "\n")
	return token
}

func newAuthenticator() *localtest.Authenticator {
	return &localtest.Authenticator{Origin: origin, Domain: "eu.example.com"}
}

// enroll registers a passkey for the given email address through an enrollment link.
func (h *harness) enroll(address string, key *localtest.Authenticator) EnrollResult {
	h.Helper()
	token := h.requestEnrollmentToken(address)
	page, err := h.BeginEnrollment(h.Context(), token)
	if err != nil {
		h.Fatal(err)
	}
	result, err := h.EnrollPasskey(h.Context(), token, newBrowser(page.Prompt.Cookie),
		Registration{Response: h.createPasskey(key, page.Prompt)})
	if err != nil {
		h.Fatal(err)
	}
	return result
}

func (h *harness) createPasskey(key *localtest.Authenticator, prompt PasskeyPrompt) []byte {
	h.Helper()
	response, err := key.Create(prompt.Options)
	if err != nil {
		h.Fatal(err)
	}
	return response
}

// signChallenge starts a passkey sign-in and signs the challenge. It returns a browser that holds the challenge cookie.
// The second result is the authenticator's assertion.
func (h *harness) signChallenge(key *localtest.Authenticator) (Browser, []byte) {
	h.Helper()
	prompt, err := h.BeginPasskeySignIn(h.Context())
	if err != nil {
		h.Fatal(err)
	}
	response, err := key.Get(prompt.Options)
	if err != nil {
		h.Fatal(err)
	}
	return newBrowser(prompt.Cookie), response
}

func newBrowser(cookies ...Cookie) Browser {
	b := Browser{Agent: "Firefox on Linux", Address: "192.0.2.1"}
	for _, c := range cookies {
		b.Cookies = append(b.Cookies, &http.Cookie{Name: c.Name, Value: c.Value})
	}
	return b
}

// sessionForSignIn returns the session that a sign-in opened.
func (h *harness) sessionForSignIn(result *SignInResult) *directory.Session {
	h.Helper()
	session, ok := h.FSM.View().Session(seal.HashToken(result.Token.Reveal()))
	if !ok {
		h.Fatal("no session")
	}
	return session
}

// assertRefusal checks that err is a *Refusal with the given reason and a reference code.
func (h *harness) assertRefusal(err error, want Reason) {
	h.Helper()
	refusal, ok := err.(*Refusal)
	if !ok || refusal.Reason != want {
		h.Errorf("%v (%T), want %s", err, err, want)
		return
	}
	if len(refusal.Reference) != 8 {
		h.Errorf("reference %q", refusal.Reference)
	}
}
