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

// TakeEmails returns the emails that were sent since the last call.
func (e *Env) TakeEmails() []mail.Message {
	e.WaitForEmails()
	e.fakeMailbox.mu.Lock()
	defer e.fakeMailbox.mu.Unlock()
	emails := e.emails
	e.emails = nil
	return emails
}

// WaitForEmails waits until the nodes have sent all queued emails.
func (e *Env) WaitForEmails() {
	for _, n := range e.Nodes {
		n.Services().Local.DrainEmails(e.T.Context())
	}
}

const (
	RootEmail       = "root@acme.example"
	BreakGlassEmail = "spare@acme.example"
	InvitedEmail    = "guest@contractor.org"
)

// LocalEnv is a test region with one organization that has no identity provider. The sign-in page is served from a
// domain name, because passkeys require one.
type LocalEnv struct {
	*Env
	*Tenant
}

func NewLocalEnv(t *testing.T) *LocalEnv {
	t.Helper()
	e := NewEnv(t, true)
	server, err := url.Parse(e.Server.URL)
	if err != nil {
		t.Fatal(err)
	}
	e.setPublicURLs(e.Server.URL, "http://localhost:"+server.Port())
	e.ReplaceNodes(2)
	env := &LocalEnv{e, &Tenant{Env: e, ID: "acme", Slug: "acme"}}
	env.CreateOrg("Acme <Works>", "acme.example")
	env.SetBreakGlassAddresses(BreakGlassEmail)
	env.AddUser(directory.SourceInvited, InvitedEmail, InvitedEmail)
	return env
}

// SignInURL returns the absolute URL for a path on the sign-in host.
func (env *LocalEnv) SignInURL(path string) string { return env.Origin() + path }

func (env *LocalEnv) GetPage(b *oidctest.Browser, path string) Reply {
	env.Env.T.Helper()
	env.ActiveNode.Add(1) // alternate between the two nodes
	env.ActiveNode.Store(env.ActiveNode.Load() % 2)
	return env.Get(b, env.SignInURL(path))
}

func (env *LocalEnv) Post(b *oidctest.Browser, path string, form url.Values, header ...string) Reply {
	env.Env.T.Helper()
	env.ActiveNode.Add(1)
	env.ActiveNode.Store(env.ActiveNode.Load() % 2)
	return env.Do(b, http.MethodPost, env.SignInURL(path), form, header...)
}

func (env *LocalEnv) NewAuthenticator() *localtest.Authenticator {
	return &localtest.Authenticator{Origin: env.Origin(), Domain: "localhost"}
}

var (
	passkeyOptionsPattern = regexp.MustCompile(`data-options="([^"]*)"`)
	recoveryCodePattern   = regexp.MustCompile(`<code>([A-Z2-7]{5}(?:-[A-Z2-7]{5}){3})</code>`)
	EmailCodePattern      = regexp.MustCompile(`(?m)^ +(\d{4} \d{4})$`)
	enrollmentLinkPattern = regexp.MustCompile(`(?m)^ +http\S+(/login/setup/\S+)$`)
)

// ExtractPasskeyOptions returns the WebAuthn options that are embedded in the page.
func (env *LocalEnv) ExtractPasskeyOptions(page Reply) []byte {
	env.Env.T.Helper()
	match := passkeyOptionsPattern.FindStringSubmatch(page.Body)
	if page.Status != http.StatusOK || match == nil {
		env.Env.T.Fatalf("the page has no passkey options: %d\n%s", page.Status, page.Body)
	}
	return []byte(html.UnescapeString(match[1]))
}

// ExtractFromEmail checks that exactly one email was sent, and that it went to the given recipient. It returns the
// pattern's first submatch in that email.
func (env *LocalEnv) ExtractFromEmail(to string, pattern *regexp.Regexp) string {
	env.Env.T.Helper()
	emails := env.TakeEmails()
	if len(emails) != 1 || emails[0].To != to {
		env.Env.T.Fatalf("got emails %v, want one to %s", emails, to)
	}
	match := pattern.FindStringSubmatch(emails[0].String())
	if match == nil {
		env.Env.T.Fatalf("the pattern does not match the email:\n%s", emails[0].String())
	}
	return match[1]
}

// SendEnrollmentLink emails an enrollment link and returns its path.
func (env *LocalEnv) SendEnrollmentLink(to string) string {
	env.Env.T.Helper()
	if _, err := env.Nodes[0].Services().Local.MailSetup(env.Env.T.Context(), api.Call{Organization: string(env.ID)},
		api.SetupMail{Email: to}); err != nil {
		env.Env.T.Fatal(err)
	}
	return env.ExtractFromEmail(to, enrollmentLinkPattern)
}

// enroll follows an enrollment link, adds a passkey and returns the recovery codes.
func enroll(env *LocalEnv, to string, key *localtest.Authenticator) []string {
	env.Env.T.Helper()
	b, link := env.NewBrowser(), env.SendEnrollmentLink(to)
	response, err := key.Create(env.ExtractPasskeyOptions(env.GetPage(b, link)))
	if err != nil {
		env.Env.T.Fatal(err)
	}
	page := env.Post(b, link+"/passkey", url.Values{"response": {string(response)}, "name": {"Blue <key>"}})
	if page.Status != http.StatusOK || !strings.Contains(page.Body, "Your passkey is ready") ||
		!strings.Contains(page.Body, "Blue &lt;key&gt;") {
		env.Env.T.Fatalf("the passkey was not added: %d\n%s", page.Status, page.Body)
	}
	var codes []string
	for _, match := range recoveryCodePattern.FindAllStringSubmatch(page.Body, -1) {
		codes = append(codes, match[1])
	}
	return codes
}

// signInWithPasskey opens the sign-in page at path, signs its challenge with the passkey and submits the response.
func signInWithPasskey(env *LocalEnv, b *oidctest.Browser, path string, key *localtest.Authenticator) Reply {
	env.Env.T.Helper()
	response, err := key.Get(env.ExtractPasskeyOptions(env.GetPage(b, path)))
	if err != nil {
		env.Env.T.Fatal(err)
	}
	address := MustParseURL(env.Env.T, path)
	return env.Post(b, address.Path+"/passkey", url.Values{
		"response": {string(response)}, "return_to": {address.Query().Get("return_to")},
	})
}

// wantRedirect checks that the response is a 303 redirect to the given location.
func wantRedirect(env *LocalEnv, a Reply, to string) {
	env.Env.T.Helper()
	if a.Status != http.StatusSeeOther || a.Header.Get("Location") != to {
		env.Env.T.Fatalf("status %d to %q, want %q\n%s", a.Status, a.Header.Get("Location"), to, a.Body)
	}
}

// wantPage checks that the response has the given status and contains the given text.
func wantPage(env *LocalEnv, a Reply, status int, text string) {
	env.Env.T.Helper()
	if a.Status != status || !strings.Contains(a.Body, text) {
		env.Env.T.Errorf("status %d, want %d with %q:\n%s", a.Status, status, text, a.Body)
	}
}

// storedSession returns the ledger's record of the browser's session.
func storedSession(env *LocalEnv, b *oidctest.Browser) *directory.Session {
	env.Env.T.Helper()
	u, _ := url.Parse(env.Origin())
	for _, cookie := range b.Cookies(u) {
		if cookie.Name == "domicile_session" {
			session, _ := env.Ledger.FSM.View().Session(TokenHash(cookie.Value))
			return session
		}
	}
	return nil
}

func wantSignedOut(env *LocalEnv, b *oidctest.Browser) {
	env.Env.T.Helper()
	if session := storedSession(env, b); session != nil {
		env.Env.T.Errorf("a session is open: %s", session.ID)
	}
	if page := env.GetPage(b, "/api/v1/session"); page.Status != http.StatusUnauthorized {
		env.Env.T.Errorf("session endpoint: status %d, want 401", page.Status)
	}
}

// findSetCookie returns the named cookie from the response, or nil if the response does not set it.
func findSetCookie(a Reply, name string) *http.Cookie {
	cookies := (&http.Response{Header: a.Header}).Cookies()
	if i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == name }); i >= 0 {
		return cookies[i]
	}
	return nil
}
