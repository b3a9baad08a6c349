package httpapi_test

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// origin returns the origin of the sign-in page.
func (e *testEnv) origin() string { return strings.TrimSuffix(e.parts.Region.LoginURL, "/login") }

// tenant is an organization with its identity provider.
type tenant struct {
	env        *testEnv
	id         directory.OrganizationID
	slug       string
	connection directory.ConnectionID
	provider   *oidctest.Provider
	settings   directory.ConnectionSettings
	domains    []string // the connection's domains, not the organization's
}

const password = "correct horse"

func (e *testEnv) addTenant(slug string, domains ...string) *tenant {
	e.t.Helper()
	tn := &tenant{
		env: e, id: directory.OrganizationID(seal.NewID()), slug: slug, connection: directory.ConnectionID(seal.NewID()),
	}
	tn.settings.AuthMethod = directory.AuthBasic
	tn.startProvider()
	tn.createOrg("Org "+slug, domains...)
	tn.putConnection(true)
	return tn
}

// startProvider starts the identity provider, with the region registered as a client.
func (tn *tenant) startProvider() {
	e := tn.env
	e.t.Helper()
	var err error
	tn.provider, err = oidctest.New(oidctest.Config{
		TLS: e.tls, Now: e.ledger.Now, Outbound: e.parts.Providers.HTTPClient(),
		Clients: []oidctest.Client{{
			ID: "client-" + tn.slug, Secret: "client secret of " + tn.slug,
			RedirectURIs: []string{e.origin() + "/signin-oidc/" + string(tn.connection)},
		}},
	})
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(tn.provider.Close)
}

func (tn *tenant) propose(p command.Payload) {
	tn.env.t.Helper()
	tn.env.ledger.MustApply(tn.id, p)
}

func (tn *tenant) storedOrganization() *directory.Organization {
	o, _ := tn.env.ledger.FSM.View().Organization(tn.id)
	return o.Record()
}

// createOrg creates the organization. The root user's email address is in the first domain.
func (tn *tenant) createOrg(name string, domains ...string) {
	tn.env.t.Helper()
	tn.propose(&command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: tn.slug, Name: name, Domains: domains, RootEmail: "root@" + domains[0], Profile: directory.ProfileInterop,
	}})
}

// updateOrg calls the edit function with the organization's current fields and stores the result.
func (tn *tenant) updateOrg(edit func(*command.OrganizationFields)) {
	tn.env.t.Helper()
	o := tn.storedOrganization()
	fields := command.OrganizationFields{
		Slug: o.Slug, Name: o.Name, Domains: o.Domains, RootEmail: o.RootEmail, Profile: o.Profile, SCIM: o.SCIM,
		BreakGlass: o.BreakGlass,
		Phone:      o.Phone, Suspended: o.Suspended,
	}
	edit(&fields)
	tn.propose(&command.UpdateOrganization{ExpectVersion: o.Version, OrganizationFields: fields})
}

// setBreakGlassAddresses sets the break-glass addresses, which can be used to sign in if the identity provider fails.
func (tn *tenant) setBreakGlassAddresses(addresses ...string) {
	tn.env.t.Helper()
	tn.updateOrg(func(f *command.OrganizationFields) { f.BreakGlass = addresses })
}

// putConnection creates or replaces the connection, which gives it a new version.
func (tn *tenant) putConnection(enabled bool) {
	tn.env.t.Helper()
	secret, err := tn.env.parts.Keyring.Seal(oidc.ClientSecretScope(testIdentity, tn.id, tn.connection),
		seal.NewSecret("client secret of "+tn.slug))
	if err != nil {
		tn.env.t.Fatal(err)
	}
	tn.propose(&command.PutConnection{
		ID: tn.connection, Issuer: tn.provider.Issuer(), ClientID: "client-" + tn.slug, ClientSecret: secret,
		Enabled: enabled,
		Domains: tn.domains, ConnectionSettings: tn.settings,
	})
}

// addUser creates an active user in the ledger and returns the user's ID.
func (tn *tenant) addUser(source directory.Source, name string, emails ...string) directory.ResourceID {
	tn.env.t.Helper()
	id := directory.ResourceID(seal.NewID())
	tn.propose(&command.CreateUser{ID: id, Source: source, UserFields: newUserFields(name, true, emails...)})
	return id
}

func newUserFields(name string, active bool, emails ...string) command.UserFields {
	return command.UserFields{
		Active: active, UserName: name, UserNameKey: directory.Fold(name), DisplayName: "Person <" + name + ">",
		Emails: emails, Attributes: "{}",
	}
}

// addIdPUser creates an account at the identity provider.
func (tn *tenant) addIdPUser(subject, email string, claims map[string]any) {
	tn.provider.AddUser(oidctest.User{
		Subject: subject, Email: email, EmailVerified: true, Name: "Name of " + subject, Password: password, Claims: claims,
	})
}

// addProvisionedUser creates an account at the identity provider and a SCIM user with the same email address. It
// returns the user's ID.
func (tn *tenant) addProvisionedUser(subject, email string) directory.ResourceID {
	tn.env.t.Helper()
	tn.addIdPUser(subject, email, nil)
	return tn.addUser(directory.SourceSCIM, email, email)
}

func (e *testEnv) newBrowser() *oidctest.Browser {
	return oidctest.NewBrowser(&http.Transport{TLSClientConfig: e.clientTLSConfig()})
}

func (e *testEnv) clientTLSConfig() *tls.Config { return &tls.Config{RootCAs: e.roots} }

// do sends a request from the browser. A POST is sent as a same-origin form submission.
func (e *testEnv) do(b *oidctest.Browser, method, target string, form url.Values, header ...string) reply {
	e.t.Helper()
	if method == http.MethodPost {
		header = append([]string{"Content-Type", formType, "Sec-Fetch-Site", "same-origin"}, header...)
	}
	return e.roundTrip(b.Do, e.newRequest(method, target, form.Encode(), header...))
}

// doJSON sends a same-origin JSON request from the browser, as a script on one of our pages would.
func (e *testEnv) doJSON(b *oidctest.Browser, method, target, body string, header ...string) reply {
	e.t.Helper()
	return e.roundTrip(b.Do, e.newRequest(method, target, body, append([]string{
		"Content-Type", "application/json", "Sec-Fetch-Site", "same-origin",
	}, header...)...))
}

func (e *testEnv) get(b *oidctest.Browser, target string) reply {
	e.t.Helper()
	return e.do(b, http.MethodGet, target, nil)
}

// startSignIn submits the sign-in form. It returns the identity provider's authorization URL and the response. The URL
// is "" if the response is not a redirect.
func (e *testEnv) startSignIn(b *oidctest.Browser, form url.Values) (string, reply) {
	e.t.Helper()
	page := e.do(b, http.MethodPost, "/login/start", form)
	return page.header.Get("Location"), page
}

// obtainCallbackURL starts a sign-in and authenticates at the identity provider. It returns the callback URL without
// requesting it.
func (e *testEnv) obtainCallbackURL(b *oidctest.Browser, email, returnTo string) string {
	e.t.Helper()
	authURL, page := e.startSignIn(b, url.Values{"email": {email}, "return_to": {returnTo}})
	if authURL == "" {
		e.t.Fatalf("sign-in of %s did not start: %d\n%s", email, page.status, page.body)
	}
	return e.authenticateAtIdP(b, authURL, email)
}

func (e *testEnv) authenticateAtIdP(b *oidctest.Browser, authURL, email string) string {
	e.t.Helper()
	b.StopAt = func(u *url.URL) bool { return strings.HasPrefix(u.Path, "/signin-oidc") }
	defer func() { b.StopAt = nil }()
	resp, _, err := b.SignIn(e.t.Context(), authURL, email, password)
	if err != nil {
		e.t.Fatal(err)
	}
	location := resp.Header.Get("Location")
	if location == "" {
		body, _ := io.ReadAll(resp.Body)
		e.t.Fatalf("the provider did not send the browser back: %d\n%s", resp.StatusCode, body)
	}
	return location
}

// completeSignIn signs a user in, starting at the identity provider's authorization URL, and returns the final page. It
// works with every response mode.
func (e *testEnv) completeSignIn(b *oidctest.Browser, authURL, login string) reply {
	e.t.Helper()
	return e.roundTrip(func(r *http.Request) (*http.Response, error) {
		resp, _, err := b.SignIn(r.Context(), authURL, login, password)
		return resp, err
	}, e.newRequest(http.MethodGet, authURL, ""))
}

// signIn performs a complete sign-in and returns the response to the callback request.
func (e *testEnv) signIn(b *oidctest.Browser, email string) reply {
	e.t.Helper()
	return e.get(b, e.obtainCallbackURL(b, email, "/"))
}

// fetchSession returns the status and the decoded body of GET /api/v1/session.
func (e *testEnv) fetchSession(b *oidctest.Browser) (int, map[string]any) {
	e.t.Helper()
	a := e.get(b, "/api/v1/session")
	var doc map[string]any
	if err := json.Unmarshal([]byte(a.body), &doc); err != nil {
		e.t.Fatalf("%v in %q", err, a.body)
	}
	return a.status, doc
}

// wantRefusal checks that a callback was refused for the given reason and did not open a session. The response must
// either start a new sign-in attempt or show an error page. An error page must show the same reference ID as the log
// entry.
func (e *testEnv) wantRefusal(b *oidctest.Browser, a reply, want oidc.Reason) {
	e.t.Helper()
	line := e.logs.lastEntry("sign-in refused")
	if got, _ := line["reason"].(string); got != string(want) {
		e.t.Errorf("reason %q, want %q (status %d)", got, want, a.status)
	}
	reference, _ := line["reference"].(string)
	if reference == "" || !isSignInRetryRedirect(a) && (a.status < 400 || !strings.Contains(a.body, reference)) {
		e.t.Errorf("status %d, and the page does not show reference %q:\n%s", a.status, reference, a.body)
	}
	if status, _ := e.fetchSession(b); status != http.StatusUnauthorized {
		e.t.Errorf("after the refusal, the session endpoint returned %d, want 401", status)
	}
}

// isSignInRetryRedirect reports whether the response redirects to the identity provider for a new sign-in attempt.
func isSignInRetryRedirect(a reply) bool {
	return a.status == http.StatusSeeOther && strings.Contains(a.header.Get("Location"), "code_challenge=")
}

func (e *testEnv) serverURL() *url.URL {
	u, err := url.Parse(e.server.URL)
	if err != nil {
		e.t.Fatal(err)
	}
	return u
}

// cookiesMatching returns the browser's cookies whose names contain the given substring.
func (e *testEnv) cookiesMatching(b *oidctest.Browser, part string) []*http.Cookie {
	return slices.DeleteFunc(b.Cookies(e.serverURL()), func(c *http.Cookie) bool { return !strings.Contains(c.Name, part) })
}

func (tn *tenant) configureIdP(algorithm jose.SignatureAlgorithm, faults ...oidctest.Fault) {
	tn.env.t.Helper()
	if algorithm == "" {
		algorithm = jose.ES256
	}
	if err := tn.provider.SetAlgorithm(algorithm); err != nil {
		tn.env.t.Fatal(err)
	}
	tn.provider.SetFaults(oidctest.Faults{Lasting: faults})
}
