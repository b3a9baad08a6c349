package regiontest

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/oidc/local/localtest"
	"domicile/oidc/oidctest"
)

// These are the people of a LocalEnv.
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

// NewLocalEnv returns a LocalEnv whose organization has a root user, a break-glass address and an invited user.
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

// GetPage opens a path on the sign-in host. Successive requests alternate between the two nodes.
func (env *LocalEnv) GetPage(b *oidctest.Browser, path string) Reply {
	env.Env.T.Helper()
	env.ActiveNode.Add(1) // alternate between the two nodes
	env.ActiveNode.Store(env.ActiveNode.Load() % 2)
	return env.Get(b, env.SignInURL(path))
}

// Post submits a form to a path on the sign-in host. Successive requests alternate between the two nodes.
func (env *LocalEnv) Post(b *oidctest.Browser, path string, form url.Values, header ...string) Reply {
	env.Env.T.Helper()
	env.ActiveNode.Add(1)
	env.ActiveNode.Store(env.ActiveNode.Load() % 2)
	return env.Do(b, http.MethodPost, env.SignInURL(path), form, header...)
}

// NewAuthenticator returns a passkey authenticator for the sign-in host.
func (env *LocalEnv) NewAuthenticator() *localtest.Authenticator {
	return &localtest.Authenticator{Origin: env.Origin(), Domain: "localhost"}
}

var (
	passkeyOptionsPattern = regexp.MustCompile(`data-options="([^"]*)"`)
	enrollmentLinkPattern = regexp.MustCompile(`(?m)^ +http\S+(/login/setup/\S+)$`)
)

// EmailCodePattern matches the sign-in code in an email.
var EmailCodePattern = regexp.MustCompile(`(?m)^ +(\d{4} \d{4})$`)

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

// EnterEmailCode requests a code, enters it, and returns the response. The organization may be empty.
func (env *LocalEnv) EnterEmailCode(b *oidctest.Browser, email, organization, returnTo string) Reply {
	env.Env.T.Helper()
	env.Post(b, "/login/local/mail", url.Values{"email": {email}, "organization": {organization}, "return_to": {returnTo}})
	return env.Post(b, "/login/local/code",
		url.Values{"code": {env.ExtractFromEmail(email, EmailCodePattern)}, "return_to": {returnTo}})
}
