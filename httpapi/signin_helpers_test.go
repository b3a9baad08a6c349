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
func (w *testEnv) origin() string { return strings.TrimSuffix(w.parts.Region.LoginURL, "/login") }

// tenant is an organization with its identity provider.
type tenant struct {
	env        *testEnv
	id         directory.OrganizationID
	slug       string
	connection directory.ConnectionID
	provider   *oidctest.Provider
	settings   directory.ConnectionSettings
	domains    []string // domains of the connection, not of the organization
}

const password = "correct horse"

func (w *testEnv) addTenant(slug string, domains ...string) *tenant {
	w.t.Helper()
	x := &tenant{
		env: w, id: directory.OrganizationID(seal.NewID()), slug: slug, connection: directory.ConnectionID(seal.NewID()),
	}
	x.settings.AuthMethod = directory.AuthBasic
	x.startProvider()
	x.createOrg("Org "+slug, domains...)
	x.putConnection(true)
	return x
}

// startProvider starts the identity provider, with the region registered as a client.
func (x *tenant) startProvider() {
	w := x.env
	w.t.Helper()
	var err error
	x.provider, err = oidctest.New(oidctest.Config{
		TLS: w.tls, Now: w.ledger.Now, Outbound: w.parts.Providers.HTTP(),
		Clients: []oidctest.Client{{
			ID: "client-" + x.slug, Secret: "client secret of " + x.slug,
			RedirectURIs: []string{w.origin() + "/signin-oidc/" + string(x.connection)},
		}},
	})
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(x.provider.Close)
}

func (x *tenant) propose(p command.Payload) {
	x.env.t.Helper()
	x.env.ledger.MustApply(x.id, p)
}

func (x *tenant) record() *directory.Organization {
	o, _ := x.env.ledger.FSM.View().Organization(x.id)
	return o.Record()
}

// createOrg creates the organization. The root user's email address is in the first domain.
func (x *tenant) createOrg(name string, domains ...string) {
	x.env.t.Helper()
	x.propose(&command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: x.slug, Name: name, Domains: domains, RootEmail: "root@" + domains[0], Profile: directory.ProfileInterop,
	}})
}

// updateOrg applies edit to the organization's current fields and stores the result.
func (x *tenant) updateOrg(edit func(*command.OrganizationFields)) {
	x.env.t.Helper()
	o := x.record()
	fields := command.OrganizationFields{
		Slug: o.Slug, Name: o.Name, Domains: o.Domains, RootEmail: o.RootEmail, Profile: o.Profile, SCIM: o.SCIM,
		BreakGlass: o.BreakGlass,
		Phone:      o.Phone, Suspended: o.Suspended,
	}
	edit(&fields)
	x.propose(&command.UpdateOrganization{ExpectVersion: o.Version, OrganizationFields: fields})
}

// setBreakGlass sets the break-glass addresses, which can sign in when the identity provider fails.
func (x *tenant) setBreakGlass(addresses ...string) {
	x.env.t.Helper()
	x.updateOrg(func(f *command.OrganizationFields) { f.BreakGlass = addresses })
}

// putConnection creates or replaces the connection, which gives it a new version.
func (x *tenant) putConnection(enabled bool) {
	x.env.t.Helper()
	secret, err := x.env.parts.Keyring.Seal(oidc.SecretPlace(testIdentity, x.id, x.connection),
		seal.NewSecret("client secret of "+x.slug))
	if err != nil {
		x.env.t.Fatal(err)
	}
	x.propose(&command.PutConnection{
		ID: x.connection, Issuer: x.provider.Issuer(), ClientID: "client-" + x.slug, ClientSecret: secret, Enabled: enabled,
		Domains: x.domains, ConnectionSettings: x.settings,
	})
}

// addUser creates an active user in the ledger and returns the user's ID.
func (x *tenant) addUser(source directory.Source, name string, emails ...string) directory.ResourceID {
	x.env.t.Helper()
	id := directory.ResourceID(seal.NewID())
	x.propose(&command.CreateUser{ID: id, Source: source, UserFields: newUserFields(name, true, emails...)})
	return id
}

func newUserFields(name string, active bool, emails ...string) command.UserFields {
	return command.UserFields{
		Active: active, UserName: name, UserNameKey: directory.Fold(name), DisplayName: "Person <" + name + ">",
		Emails: emails, Attributes: "{}",
	}
}

// addIdPUser creates an account at the identity provider.
func (x *tenant) addIdPUser(subject, email string, claims map[string]any) {
	x.provider.AddUser(oidctest.User{
		Subject: subject, Email: email, EmailVerified: true, Name: "Name of " + subject, Password: password, Claims: claims,
	})
}

// addProvisionedUser creates an account at the identity provider and a SCIM user with the same email address. It
// returns the user's ID.
func (x *tenant) addProvisionedUser(subject, email string) directory.ResourceID {
	x.env.t.Helper()
	x.addIdPUser(subject, email, nil)
	return x.addUser(directory.SourceSCIM, email, email)
}

func (w *testEnv) browser() *oidctest.Browser {
	return oidctest.NewBrowser(&http.Transport{TLSClientConfig: w.clientTLSConfig()})
}

func (w *testEnv) clientTLSConfig() *tls.Config { return &tls.Config{RootCAs: w.roots} }

// do sends a request from the browser. A POST is sent as a same-origin form submission.
func (w *testEnv) do(b *oidctest.Browser, method, target string, form url.Values, header ...string) reply {
	w.t.Helper()
	if method == http.MethodPost {
		header = append([]string{"Content-Type", formType, "Sec-Fetch-Site", "same-origin"}, header...)
	}
	return w.roundTrip(b.Do, w.newRequest(method, target, form.Encode(), header...))
}

// doJSON sends a same-origin JSON request from the browser, as a script on one of our pages would.
func (w *testEnv) doJSON(b *oidctest.Browser, method, target, body string, header ...string) reply {
	w.t.Helper()
	return w.roundTrip(b.Do, w.newRequest(method, target, body, append([]string{
		"Content-Type", "application/json", "Sec-Fetch-Site", "same-origin",
	}, header...)...))
}

func (w *testEnv) get(b *oidctest.Browser, target string) reply {
	w.t.Helper()
	return w.do(b, http.MethodGet, target, nil)
}

// startSignIn submits the sign-in form. It returns the URL of the redirect to the identity provider, or "" if there is
// no redirect, and the response.
func (w *testEnv) startSignIn(b *oidctest.Browser, form url.Values) (string, reply) {
	w.t.Helper()
	page := w.do(b, http.MethodPost, "/login/start", form)
	return page.header.Get("Location"), page
}

// signInUntilCallback starts a sign-in and authenticates at the identity provider. It returns the callback URL without
// requesting it.
func (w *testEnv) signInUntilCallback(b *oidctest.Browser, email, returnTo string) string {
	w.t.Helper()
	authURL, page := w.startSignIn(b, url.Values{"email": {email}, "return_to": {returnTo}})
	if authURL == "" {
		w.t.Fatalf("sign-in of %s did not start: %d\n%s", email, page.status, page.body)
	}
	return w.authenticateAtIdP(b, authURL, email)
}

func (w *testEnv) authenticateAtIdP(b *oidctest.Browser, authURL, email string) string {
	w.t.Helper()
	b.StopAt = func(u *url.URL) bool { return strings.HasPrefix(u.Path, "/signin-oidc") }
	defer func() { b.StopAt = nil }()
	resp, _, err := b.SignIn(w.t.Context(), authURL, email, password)
	if err != nil {
		w.t.Fatal(err)
	}
	location := resp.Header.Get("Location")
	if location == "" {
		body, _ := io.ReadAll(resp.Body)
		w.t.Fatalf("the provider did not send the browser back: %d\n%s", resp.StatusCode, body)
	}
	return location
}

// completeSignIn signs a user in, starting at the identity provider's authorization URL, and returns the final page. It
// works with every response mode.
func (w *testEnv) completeSignIn(b *oidctest.Browser, authURL, login string) reply {
	w.t.Helper()
	return w.roundTrip(func(r *http.Request) (*http.Response, error) {
		resp, _, err := b.SignIn(r.Context(), authURL, login, password)
		return resp, err
	}, w.newRequest(http.MethodGet, authURL, ""))
}

// signIn performs a complete sign-in and returns the response to the callback request.
func (w *testEnv) signIn(b *oidctest.Browser, email string) reply {
	w.t.Helper()
	return w.get(b, w.signInUntilCallback(b, email, "/"))
}

// session returns the status and the decoded body of GET /api/v1/session.
func (w *testEnv) session(b *oidctest.Browser) (int, map[string]any) {
	w.t.Helper()
	a := w.get(b, "/api/v1/session")
	var doc map[string]any
	if err := json.Unmarshal([]byte(a.body), &doc); err != nil {
		w.t.Fatalf("%v in %q", err, a.body)
	}
	return a.status, doc
}

// wantRefusal checks that a callback was refused for the given reason and opened no session. The response must either
// start a new attempt at the identity provider or show the reference of the log entry.
func (w *testEnv) wantRefusal(b *oidctest.Browser, a reply, want oidc.Reason) {
	w.t.Helper()
	line := w.logs.last("sign-in refused")
	if got, _ := line["reason"].(string); got != string(want) {
		w.t.Errorf("reason %q, want %q (status %d)", got, want, a.status)
	}
	reference, _ := line["reference"].(string)
	if reference == "" || !startsNewAttempt(a) && (a.status < 400 || !strings.Contains(a.body, reference)) {
		w.t.Errorf("status %d, and the page does not show reference %q:\n%s", a.status, reference, a.body)
	}
	if status, _ := w.session(b); status != http.StatusUnauthorized {
		w.t.Errorf("after the refusal, the session endpoint returned %d, want 401", status)
	}
}

// startsNewAttempt reports whether the response redirects to the identity provider for a new sign-in attempt.
func startsNewAttempt(a reply) bool {
	return a.status == http.StatusSeeOther && strings.Contains(a.header.Get("Location"), "code_challenge=")
}

func (w *testEnv) serverURL() *url.URL {
	u, err := url.Parse(w.server.URL)
	if err != nil {
		w.t.Fatal(err)
	}
	return u
}

// cookies returns the browser's cookies whose name contains part.
func (w *testEnv) cookies(b *oidctest.Browser, part string) []*http.Cookie {
	return slices.DeleteFunc(b.Cookies(w.serverURL()), func(c *http.Cookie) bool { return !strings.Contains(c.Name, part) })
}

func (x *tenant) configureIdP(algorithm jose.SignatureAlgorithm, faults ...oidctest.Fault) {
	x.env.t.Helper()
	if algorithm == "" {
		algorithm = jose.ES256
	}
	if err := x.provider.SetAlgorithm(algorithm); err != nil {
		x.env.t.Fatal(err)
	}
	x.provider.Script(oidctest.Faults{Lasting: faults})
}
