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

func (l *fakeMailbox) deliver(_ context.Context, email mail.Message) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.emails = append(l.emails, email)
	return nil
}

// takeEmails returns the emails that were sent since the last call.
func (w *testEnv) takeEmails() []mail.Message {
	w.waitForEmails()
	w.fakeMailbox.mu.Lock()
	defer w.fakeMailbox.mu.Unlock()
	emails := w.emails
	w.emails = nil
	return emails
}

// waitForEmails waits until the nodes have sent all queued emails.
func (w *testEnv) waitForEmails() {
	for _, n := range w.nodes {
		n.services().Local.Wait(w.t.Context())
	}
}

const (
	rootEmail       = "root@acme.example"
	breakGlassEmail = "spare@acme.example"
	invitedEmail    = "guest@contractor.org"
)

// localEnv is a test region with one organization that has no identity provider. Its sign-in page is served from a
// domain name, which passkeys require.
type localEnv struct {
	*testEnv
	*tenant
}

func newLocalEnv(t *testing.T) *localEnv {
	t.Helper()
	w := newTestEnv(t, true)
	server, err := url.Parse(w.server.URL)
	if err != nil {
		t.Fatal(err)
	}
	w.setPublicURLs(w.server.URL, "http://localhost:"+server.Port())
	w.replaceNodes(2)
	p := &localEnv{w, &tenant{env: w, id: "acme", slug: "acme"}}
	p.createOrg("Acme <Works>", "acme.example")
	p.setBreakGlass(breakGlassEmail)
	p.addUser(directory.SourceInvited, invitedEmail, invitedEmail)
	return p
}

// signInURL returns the URL of path on the origin of the sign-in page.
func (p *localEnv) signInURL(path string) string { return p.origin() + path }

func (p *localEnv) getPage(b *oidctest.Browser, path string) reply {
	p.testEnv.t.Helper()
	p.activeNode.Add(1) // alternate between the two nodes
	p.activeNode.Store(p.activeNode.Load() % 2)
	return p.get(b, p.signInURL(path))
}

func (p *localEnv) post(b *oidctest.Browser, path string, form url.Values, header ...string) reply {
	p.testEnv.t.Helper()
	p.activeNode.Add(1)
	p.activeNode.Store(p.activeNode.Load() % 2)
	return p.do(b, http.MethodPost, p.signInURL(path), form, header...)
}

func (p *localEnv) newAuthenticator() *localtest.Authenticator {
	return &localtest.Authenticator{Origin: p.origin(), Domain: "localhost"}
}

var (
	passkeyOptionsPattern = regexp.MustCompile(`data-options="([^"]*)"`)
	recoveryCodePattern   = regexp.MustCompile(`<code>([A-Z2-7]{5}(?:-[A-Z2-7]{5}){3})</code>`)
	emailCodePattern      = regexp.MustCompile(`(?m)^ +(\d{4} \d{4})$`)
	enrollmentLinkPattern = regexp.MustCompile(`(?m)^ +http\S+(/login/setup/\S+)$`)
)

// passkeyOptions returns the WebAuthn options that are embedded in the page.
func (p *localEnv) passkeyOptions(page reply) []byte {
	p.testEnv.t.Helper()
	match := passkeyOptionsPattern.FindStringSubmatch(page.body)
	if page.status != http.StatusOK || match == nil {
		p.testEnv.t.Fatalf("the page has no passkey options: %d\n%s", page.status, page.body)
	}
	return []byte(html.UnescapeString(match[1]))
}

// extractFromEmail checks that exactly one email was sent and that it went to the given address. It returns the first
// submatch of pattern in that email.
func (p *localEnv) extractFromEmail(to string, pattern *regexp.Regexp) string {
	p.testEnv.t.Helper()
	emails := p.takeEmails()
	if len(emails) != 1 || emails[0].To != to {
		p.testEnv.t.Fatalf("got emails %v, want one to %s", emails, to)
	}
	match := pattern.FindStringSubmatch(emails[0].String())
	if match == nil {
		p.testEnv.t.Fatalf("the pattern does not match the email:\n%s", emails[0].String())
	}
	return match[1]
}

// sendEnrollmentLink emails an enrollment link and returns its path.
func (p *localEnv) sendEnrollmentLink(to string) string {
	p.testEnv.t.Helper()
	if _, err := p.nodes[0].services().Local.MailSetup(p.testEnv.t.Context(), api.Call{Organization: string(p.id)},
		api.SetupMail{Email: to}); err != nil {
		p.testEnv.t.Fatal(err)
	}
	return p.extractFromEmail(to, enrollmentLinkPattern)
}

// enroll follows an enrollment link, adds a passkey and returns the recovery codes.
func (p *localEnv) enroll(to string, key *localtest.Authenticator) []string {
	p.testEnv.t.Helper()
	b, link := p.browser(), p.sendEnrollmentLink(to)
	response, err := key.Create(p.passkeyOptions(p.getPage(b, link)))
	if err != nil {
		p.testEnv.t.Fatal(err)
	}
	page := p.post(b, link+"/passkey", url.Values{"response": {string(response)}, "name": {"Blue <key>"}})
	if page.status != http.StatusOK || !strings.Contains(page.body, "Your passkey is ready") ||
		!strings.Contains(page.body, "Blue &lt;key&gt;") {
		p.testEnv.t.Fatalf("the passkey was not added: %d\n%s", page.status, page.body)
	}
	var codes []string
	for _, match := range recoveryCodePattern.FindAllStringSubmatch(page.body, -1) {
		codes = append(codes, match[1])
	}
	return codes
}

// signInWithPasskey opens the sign-in page at path, signs its challenge with the passkey and submits the response.
func (p *localEnv) signInWithPasskey(b *oidctest.Browser, path string, key *localtest.Authenticator) reply {
	p.testEnv.t.Helper()
	response, err := key.Get(p.passkeyOptions(p.getPage(b, path)))
	if err != nil {
		p.testEnv.t.Fatal(err)
	}
	address := mustURL(p.testEnv.t, path)
	return p.post(b, address.Path+"/passkey", url.Values{
		"response": {string(response)}, "return_to": {address.Query().Get("return_to")},
	})
}

// wantRedirect checks that the response is a 303 redirect to the given location.
func (p *localEnv) wantRedirect(a reply, to string) {
	p.testEnv.t.Helper()
	if a.status != http.StatusSeeOther || a.header.Get("Location") != to {
		p.testEnv.t.Fatalf("status %d to %q, want %q\n%s", a.status, a.header.Get("Location"), to, a.body)
	}
}

// wantPage checks that the response has the given status and contains text.
func (p *localEnv) wantPage(a reply, status int, text string) {
	p.testEnv.t.Helper()
	if a.status != status || !strings.Contains(a.body, text) {
		p.testEnv.t.Errorf("status %d, want %d with %q:\n%s", a.status, status, text, a.body)
	}
}

// sessionOf returns the ledger's record of the browser's session.
func (p *localEnv) sessionOf(b *oidctest.Browser) *directory.Session {
	p.testEnv.t.Helper()
	u, _ := url.Parse(p.origin())
	for _, cookie := range b.Cookies(u) {
		if cookie.Name == "domicile_session" {
			session, _ := p.ledger.FSM.View().Session(tokenHash(cookie.Value))
			return session
		}
	}
	return nil
}

func (p *localEnv) wantSignedOut(b *oidctest.Browser) {
	p.testEnv.t.Helper()
	if session := p.sessionOf(b); session != nil {
		p.testEnv.t.Errorf("a session is open: %s", session.ID)
	}
	if page := p.getPage(b, "/api/v1/session"); page.status != http.StatusUnauthorized {
		p.testEnv.t.Errorf("session endpoint: status %d, want 401", page.status)
	}
}

// findSetCookie returns the cookie with the given name that the response sets, or nil if there is none.
func findSetCookie(a reply, name string) *http.Cookie {
	cookies := (&http.Response{Header: a.header}).Cookies()
	if i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == name }); i >= 0 {
		return cookies[i]
	}
	return nil
}
