package httpapi_test

import (
	"context"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/mail"
	"domicile/oidc/local/localtest"
	"domicile/oidc/oidctest"
)

// fakeMailbox records the emails that the nodes send to users who sign in without an identity provider.
type fakeMailbox struct {
	mu     sync.Mutex
	emails []mail.Message
}

func (m *fakeMailbox) deliver(_ context.Context, email mail.Message) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.emails = append(m.emails, email)
	return nil
}

// takeEmails returns the emails that were sent since the last call.
func (e *testEnv) takeEmails() []mail.Message {
	e.waitForEmails()
	e.fakeMailbox.mu.Lock()
	defer e.fakeMailbox.mu.Unlock()
	emails := e.emails
	e.emails = nil
	return emails
}

// waitForEmails waits until the nodes have sent all queued emails.
func (e *testEnv) waitForEmails() {
	for _, n := range e.nodes {
		n.services().Local.DrainEmails(e.t.Context())
	}
}

const (
	rootEmail       = "root@acme.example"
	breakGlassEmail = "spare@acme.example"
	invitedEmail    = "guest@contractor.org"
)

// localEnv is a test region with one organization that has no identity provider. The sign-in page is served from a
// domain name, because passkeys require one.
type localEnv struct {
	*testEnv
	*tenant
}

func newLocalEnv(t *testing.T) *localEnv {
	t.Helper()
	e := newTestEnv(t, true)
	server, err := url.Parse(e.server.URL)
	if err != nil {
		t.Fatal(err)
	}
	e.setPublicURLs(e.server.URL, "http://localhost:"+server.Port())
	e.replaceNodes(2)
	env := &localEnv{e, &tenant{env: e, id: "acme", slug: "acme"}}
	env.createOrg("Acme <Works>", "acme.example")
	env.setBreakGlassAddresses(breakGlassEmail)
	env.addUser(directory.SourceInvited, invitedEmail, invitedEmail)
	return env
}

// signInURL returns the absolute URL for a path on the sign-in host.
func (env *localEnv) signInURL(path string) string { return env.origin() + path }

func (env *localEnv) getPage(b *oidctest.Browser, path string) reply {
	env.testEnv.t.Helper()
	env.activeNode.Add(1) // alternate between the two nodes
	env.activeNode.Store(env.activeNode.Load() % 2)
	return env.get(b, env.signInURL(path))
}

func (env *localEnv) post(b *oidctest.Browser, path string, form url.Values, header ...string) reply {
	env.testEnv.t.Helper()
	env.activeNode.Add(1)
	env.activeNode.Store(env.activeNode.Load() % 2)
	return env.do(b, http.MethodPost, env.signInURL(path), form, header...)
}

func (env *localEnv) newAuthenticator() *localtest.Authenticator {
	return &localtest.Authenticator{Origin: env.origin(), Domain: "localhost"}
}

var (
	passkeyOptionsPattern = regexp.MustCompile(`data-options="([^"]*)"`)
	recoveryCodePattern   = regexp.MustCompile(`<code>([A-Z2-7]{5}(?:-[A-Z2-7]{5}){3})</code>`)
	emailCodePattern      = regexp.MustCompile(`(?m)^ +(\d{4} \d{4})$`)
	enrollmentLinkPattern = regexp.MustCompile(`(?m)^ +http\S+(/login/setup/\S+)$`)
)

// extractPasskeyOptions returns the WebAuthn options that are embedded in the page.
func (env *localEnv) extractPasskeyOptions(page reply) []byte {
	env.testEnv.t.Helper()
	match := passkeyOptionsPattern.FindStringSubmatch(page.body)
	if page.status != http.StatusOK || match == nil {
		env.testEnv.t.Fatalf("the page has no passkey options: %d\n%s", page.status, page.body)
	}
	return []byte(html.UnescapeString(match[1]))
}

// extractFromEmail checks that exactly one email was sent, and that it went to the given recipient. It returns the
// pattern's first submatch in that email.
func (env *localEnv) extractFromEmail(to string, pattern *regexp.Regexp) string {
	env.testEnv.t.Helper()
	emails := env.takeEmails()
	if len(emails) != 1 || emails[0].To != to {
		env.testEnv.t.Fatalf("got emails %v, want one to %s", emails, to)
	}
	match := pattern.FindStringSubmatch(emails[0].String())
	if match == nil {
		env.testEnv.t.Fatalf("the pattern does not match the email:\n%s", emails[0].String())
	}
	return match[1]
}

// sendEnrollmentLink emails an enrollment link and returns its path.
func (env *localEnv) sendEnrollmentLink(to string) string {
	env.testEnv.t.Helper()
	if _, err := env.nodes[0].services().Local.MailSetup(env.testEnv.t.Context(), api.Call{Organization: string(env.id)},
		api.SetupMail{Email: to}); err != nil {
		env.testEnv.t.Fatal(err)
	}
	return env.extractFromEmail(to, enrollmentLinkPattern)
}

// enroll follows an enrollment link, adds a passkey and returns the recovery codes.
func (env *localEnv) enroll(to string, key *localtest.Authenticator) []string {
	env.testEnv.t.Helper()
	b, link := env.newBrowser(), env.sendEnrollmentLink(to)
	response, err := key.Create(env.extractPasskeyOptions(env.getPage(b, link)))
	if err != nil {
		env.testEnv.t.Fatal(err)
	}
	page := env.post(b, link+"/passkey", url.Values{"response": {string(response)}, "name": {"Blue <key>"}})
	if page.status != http.StatusOK || !strings.Contains(page.body, "Your passkey is ready") ||
		!strings.Contains(page.body, "Blue &lt;key&gt;") {
		env.testEnv.t.Fatalf("the passkey was not added: %d\n%s", page.status, page.body)
	}
	var codes []string
	for _, match := range recoveryCodePattern.FindAllStringSubmatch(page.body, -1) {
		codes = append(codes, match[1])
	}
	return codes
}

// signInWithPasskey opens the sign-in page at path, signs its challenge with the passkey and submits the response.
func (env *localEnv) signInWithPasskey(b *oidctest.Browser, path string, key *localtest.Authenticator) reply {
	env.testEnv.t.Helper()
	response, err := key.Get(env.extractPasskeyOptions(env.getPage(b, path)))
	if err != nil {
		env.testEnv.t.Fatal(err)
	}
	address := mustParseURL(env.testEnv.t, path)
	return env.post(b, address.Path+"/passkey", url.Values{
		"response": {string(response)}, "return_to": {address.Query().Get("return_to")},
	})
}

// wantRedirect checks that the response is a 303 redirect to the given location.
func (env *localEnv) wantRedirect(a reply, to string) {
	env.testEnv.t.Helper()
	if a.status != http.StatusSeeOther || a.header.Get("Location") != to {
		env.testEnv.t.Fatalf("status %d to %q, want %q\n%s", a.status, a.header.Get("Location"), to, a.body)
	}
}

// wantPage checks that the response has the given status and contains the given text.
func (env *localEnv) wantPage(a reply, status int, text string) {
	env.testEnv.t.Helper()
	if a.status != status || !strings.Contains(a.body, text) {
		env.testEnv.t.Errorf("status %d, want %d with %q:\n%s", a.status, status, text, a.body)
	}
}

// storedSession returns the ledger's record of the browser's session.
func (env *localEnv) storedSession(b *oidctest.Browser) *directory.Session {
	env.testEnv.t.Helper()
	u, _ := url.Parse(env.origin())
	for _, cookie := range b.Cookies(u) {
		if cookie.Name == "domicile_session" {
			session, _ := env.ledger.FSM.View().Session(tokenHash(cookie.Value))
			return session
		}
	}
	return nil
}

func (env *localEnv) wantSignedOut(b *oidctest.Browser) {
	env.testEnv.t.Helper()
	if session := env.storedSession(b); session != nil {
		env.testEnv.t.Errorf("a session is open: %s", session.ID)
	}
	if page := env.getPage(b, "/api/v1/session"); page.status != http.StatusUnauthorized {
		env.testEnv.t.Errorf("session endpoint: status %d, want 401", page.status)
	}
}

// findSetCookie returns the named cookie from the response, or nil if the response does not set it.
func findSetCookie(a reply, name string) *http.Cookie {
	cookies := (&http.Response{Header: a.header}).Cookies()
	if i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == name }); i >= 0 {
		return cookies[i]
	}
	return nil
}
