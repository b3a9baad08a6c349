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

// Origin returns the origin of the sign-in page.
func (e *Env) Origin() string { return strings.TrimSuffix(e.Parts.Region.LoginURL, "/login") }

// Tenant is an organization with its identity provider.
type Tenant struct {
	Env        *Env
	ID         directory.OrganizationID
	Slug       string
	Connection directory.ConnectionID
	Provider   *oidctest.Provider
	Settings   directory.ConnectionSettings
	domains    []string // the connection's domains, not the organization's
}

const Password = "correct horse"

func (e *Env) AddTenant(slug string, domains ...string) *Tenant {
	e.T.Helper()
	tn := &Tenant{
		Env: e, ID: directory.OrganizationID(seal.NewID()), Slug: slug, Connection: directory.ConnectionID(seal.NewID()),
	}
	tn.Settings.AuthMethod = directory.AuthBasic
	tn.StartProvider()
	tn.CreateOrg("Org "+slug, domains...)
	tn.PutConnection(true)
	return tn
}

// StartProvider starts the identity provider, with the region registered as a client.
func (tn *Tenant) StartProvider() {
	e := tn.Env
	e.T.Helper()
	var err error
	tn.Provider, err = oidctest.New(oidctest.Config{
		TLS: e.TLS, Now: e.Ledger.Now, Outbound: e.Parts.Providers.HTTPClient(),
		Clients: []oidctest.Client{{
			ID: "client-" + tn.Slug, Secret: "client secret of " + tn.Slug,
			RedirectURIs: []string{e.Origin() + "/signin-oidc/" + string(tn.Connection)},
		}},
	})
	if err != nil {
		e.T.Fatal(err)
	}
	e.T.Cleanup(tn.Provider.Close)
}

func (tn *Tenant) Propose(p command.Payload) {
	tn.Env.T.Helper()
	tn.Env.Ledger.MustApply(tn.ID, p)
}

func (tn *Tenant) StoredOrganization() *directory.Organization {
	o, _ := tn.Env.Ledger.FSM.View().Organization(tn.ID)
	return o.Record()
}

// CreateOrg creates the organization. The root user's email address is in the first domain.
func (tn *Tenant) CreateOrg(name string, domains ...string) {
	tn.Env.T.Helper()
	tn.Propose(&command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: tn.Slug, Name: name, Domains: domains, RootEmail: "root@" + domains[0], Profile: directory.ProfileInterop,
	}})
}

// UpdateOrg calls the edit function with the organization's current fields and stores the result.
func (tn *Tenant) UpdateOrg(edit func(*command.OrganizationFields)) {
	tn.Env.T.Helper()
	o := tn.StoredOrganization()
	fields := command.OrganizationFields{
		Slug: o.Slug, Name: o.Name, Domains: o.Domains, RootEmail: o.RootEmail, Profile: o.Profile, SCIM: o.SCIM,
		BreakGlass: o.BreakGlass,
		Phone:      o.Phone, Suspended: o.Suspended,
	}
	edit(&fields)
	tn.Propose(&command.UpdateOrganization{ExpectVersion: o.Version, OrganizationFields: fields})
}

// SetBreakGlassAddresses sets the break-glass addresses, which can be used to sign in if the identity provider fails.
func (tn *Tenant) SetBreakGlassAddresses(addresses ...string) {
	tn.Env.T.Helper()
	tn.UpdateOrg(func(f *command.OrganizationFields) { f.BreakGlass = addresses })
}

// PutConnection creates or replaces the connection, which gives it a new version.
func (tn *Tenant) PutConnection(enabled bool) {
	tn.Env.T.Helper()
	secret, err := tn.Env.Parts.Keyring.Seal(oidc.ClientSecretScope(Identity, tn.ID, tn.Connection),
		seal.NewSecret("client secret of "+tn.Slug))
	if err != nil {
		tn.Env.T.Fatal(err)
	}
	tn.Propose(&command.PutConnection{
		ID: tn.Connection, Issuer: tn.Provider.Issuer(), ClientID: "client-" + tn.Slug, ClientSecret: secret,
		Enabled: enabled,
		Domains: tn.domains, ConnectionSettings: tn.Settings,
	})
}

// AddUser creates an active user in the ledger and returns the user's ID.
func (tn *Tenant) AddUser(source directory.Source, name string, emails ...string) directory.ResourceID {
	tn.Env.T.Helper()
	id := directory.ResourceID(seal.NewID())
	tn.Propose(&command.CreateUser{ID: id, Source: source, UserFields: NewUserFields(name, true, emails...)})
	return id
}

func NewUserFields(name string, active bool, emails ...string) command.UserFields {
	return command.UserFields{
		Active: active, UserName: name, UserNameKey: directory.Fold(name), DisplayName: "Person <" + name + ">",
		Emails: emails, Attributes: "{}",
	}
}

// AddIdPUser creates an account at the identity provider.
func (tn *Tenant) AddIdPUser(subject, email string, claims map[string]any) {
	tn.Provider.AddUser(oidctest.User{
		Subject: subject, Email: email, EmailVerified: true, Name: "Name of " + subject, Password: Password, Claims: claims,
	})
}

// AddProvisionedUser creates an account at the identity provider and a SCIM user with the same email address. It
// returns the user's ID.
func (tn *Tenant) AddProvisionedUser(subject, email string) directory.ResourceID {
	tn.Env.T.Helper()
	tn.AddIdPUser(subject, email, nil)
	return tn.AddUser(directory.SourceSCIM, email, email)
}

func (e *Env) NewBrowser() *oidctest.Browser {
	return oidctest.NewBrowser(&http.Transport{TLSClientConfig: e.ClientTLSConfig()})
}

func (e *Env) ClientTLSConfig() *tls.Config { return &tls.Config{RootCAs: e.Roots} }

// Do sends a request from the browser. A POST is sent as a same-origin form submission.
func (e *Env) Do(b *oidctest.Browser, method, target string, form url.Values, header ...string) Reply {
	e.T.Helper()
	if method == http.MethodPost {
		header = append([]string{"Content-Type", FormType, "Sec-Fetch-Site", "same-origin"}, header...)
	}
	return e.RoundTrip(b.Do, e.NewRequest(method, target, form.Encode(), header...))
}

// doJSON sends a same-origin JSON request from the browser, as a script on one of our pages would.
func doJSON(e *Env, b *oidctest.Browser, method, target, body string, header ...string) Reply {
	e.T.Helper()
	return e.RoundTrip(b.Do, e.NewRequest(method, target, body, append([]string{
		"Content-Type", "application/json", "Sec-Fetch-Site", "same-origin",
	}, header...)...))
}

func (e *Env) Get(b *oidctest.Browser, target string) Reply {
	e.T.Helper()
	return e.Do(b, http.MethodGet, target, nil)
}

// StartSignIn submits the sign-in form. It returns the identity provider's authorization URL and the response. The URL
// is "" if the response is not a redirect.
func (e *Env) StartSignIn(b *oidctest.Browser, form url.Values) (string, Reply) {
	e.T.Helper()
	page := e.Do(b, http.MethodPost, "/login/start", form)
	return page.Header.Get("Location"), page
}

// ObtainCallbackURL starts a sign-in and authenticates at the identity provider. It returns the callback URL without
// requesting it.
func (e *Env) ObtainCallbackURL(b *oidctest.Browser, email, returnTo string) string {
	e.T.Helper()
	authURL, page := e.StartSignIn(b, url.Values{"email": {email}, "return_to": {returnTo}})
	if authURL == "" {
		e.T.Fatalf("sign-in of %s did not start: %d\n%s", email, page.Status, page.Body)
	}
	return e.AuthenticateAtIdP(b, authURL, email)
}

func (e *Env) AuthenticateAtIdP(b *oidctest.Browser, authURL, email string) string {
	e.T.Helper()
	b.StopAt = func(u *url.URL) bool { return strings.HasPrefix(u.Path, "/signin-oidc") }
	defer func() { b.StopAt = nil }()
	resp, _, err := b.SignIn(e.T.Context(), authURL, email, Password)
	if err != nil {
		e.T.Fatal(err)
	}
	location := resp.Header.Get("Location")
	if location == "" {
		body, _ := io.ReadAll(resp.Body)
		e.T.Fatalf("the provider did not send the browser back: %d\n%s", resp.StatusCode, body)
	}
	return location
}

// CompleteSignIn signs a user in, starting at the identity provider's authorization URL, and returns the final page. It
// works with every response mode.
func (e *Env) CompleteSignIn(b *oidctest.Browser, authURL, login string) Reply {
	e.T.Helper()
	return e.RoundTrip(func(r *http.Request) (*http.Response, error) {
		resp, _, err := b.SignIn(r.Context(), authURL, login, Password)
		return resp, err
	}, e.NewRequest(http.MethodGet, authURL, ""))
}

// SignIn performs a complete sign-in and returns the response to the callback request.
func (e *Env) SignIn(b *oidctest.Browser, email string) Reply {
	e.T.Helper()
	return e.Get(b, e.ObtainCallbackURL(b, email, "/"))
}

// FetchSession returns the status and the decoded body of GET /api/v1/session.
func (e *Env) FetchSession(b *oidctest.Browser) (int, map[string]any) {
	e.T.Helper()
	a := e.Get(b, "/api/v1/session")
	var doc map[string]any
	if err := json.Unmarshal([]byte(a.Body), &doc); err != nil {
		e.T.Fatalf("%v in %q", err, a.Body)
	}
	return a.Status, doc
}

// WantRefusal checks that a callback was refused for the given reason and did not open a session. The response must
// either start a new sign-in attempt or show an error page. An error page must show the same reference ID as the log
// entry.
func (e *Env) WantRefusal(b *oidctest.Browser, a Reply, want oidc.Reason) {
	e.T.Helper()
	line := e.Logs.LastEntry("sign-in refused")
	if got, _ := line["reason"].(string); got != string(want) {
		e.T.Errorf("reason %q, want %q (status %d)", got, want, a.Status)
	}
	reference, _ := line["reference"].(string)
	if reference == "" || !IsSignInRetryRedirect(a) && (a.Status < 400 || !strings.Contains(a.Body, reference)) {
		e.T.Errorf("status %d, and the page does not show reference %q:\n%s", a.Status, reference, a.Body)
	}
	if status, _ := e.FetchSession(b); status != http.StatusUnauthorized {
		e.T.Errorf("after the refusal, the session endpoint returned %d, want 401", status)
	}
}

// IsSignInRetryRedirect reports whether the response redirects to the identity provider for a new sign-in attempt.
func IsSignInRetryRedirect(a Reply) bool {
	return a.Status == http.StatusSeeOther && strings.Contains(a.Header.Get("Location"), "code_challenge=")
}

func (e *Env) ServerURL() *url.URL {
	u, err := url.Parse(e.Server.URL)
	if err != nil {
		e.T.Fatal(err)
	}
	return u
}

// CookiesMatching returns the browser's cookies whose names contain the given substring.
func (e *Env) CookiesMatching(b *oidctest.Browser, part string) []*http.Cookie {
	return slices.DeleteFunc(b.Cookies(e.ServerURL()), func(c *http.Cookie) bool { return !strings.Contains(c.Name, part) })
}

func (tn *Tenant) ConfigureIdP(algorithm jose.SignatureAlgorithm, faults ...oidctest.Fault) {
	tn.Env.T.Helper()
	if algorithm == "" {
		algorithm = jose.ES256
	}
	if err := tn.Provider.SetAlgorithm(algorithm); err != nil {
		tn.Env.T.Fatal(err)
	}
	tn.Provider.SetFaults(oidctest.Faults{Lasting: faults})
}
