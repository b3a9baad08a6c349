package regiontest

import (
	"net/http"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// The application "shop" of an AppEnv has these settings, and uses this PKCE pair.
const (
	ShopSecret    = "a secret+with/odd characters"
	ShopCallback  = "https://shop.example/callback"
	ShopLogoutURI = "https://shop.example/bye?x=1"

	ShopVerifier  = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk" // RFC 7636 appendix B
	ShopChallenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

// AppEnv is a test region with one organization, one user, and a registered application with the client ID "shop".
type AppEnv struct {
	*Env
	*Tenant
	AppUserID directory.ResourceID
	App       directory.ApplicationID
}

// AppUserEmail is the email address of the user of an AppEnv.
const AppUserEmail = "rosa@acme.example"

// NewAppEnv returns an AppEnv in a new region. If dev is true, the region runs in development mode.
func NewAppEnv(t *testing.T, dev bool) *AppEnv {
	t.Helper()
	return NewAppEnvFrom(NewEnv(t, dev))
}

// NewAppEnvFrom adds the organization, the user and the application of an AppEnv to an existing region.
func NewAppEnvFrom(e *Env) *AppEnv {
	e.T.Helper()
	env := &AppEnv{Env: e, App: "shop"}
	env.Tenant = env.Env.AddTenant("acme", "acme.example")
	env.AppUserID = env.AddProvisionedUser("rosa", AppUserEmail)
	env.AddSigningKey()
	env.RegisterApp("shop", ShopSecret, "", ShopCallback)
	return env
}

// ProposeForRegion proposes a command that applies to the region rather than to an organization.
func (env *AppEnv) ProposeForRegion(p command.Payload) {
	env.Env.T.Helper()
	env.Ledger.MustApply("", p)
}

// AddSigningKey adds an ID token signing key, as the leader's background job does.
func (env *AppEnv) AddSigningKey() {
	env.Env.T.Helper()
	expect := ""
	if keys := env.Ledger.FSM.View().SigningKeys(directory.KeyIDToken); len(keys) > 0 {
		expect = keys[len(keys)-1].ID
	}
	key, err := oidc.NewSigningKey(env.Parts.Keyring, Identity, env.Ledger.Now(), directory.KeyIDToken, expect)
	if err != nil {
		env.Env.T.Fatal(err)
	}
	env.ProposeForRegion(&key)
}

// RegisterApp creates or replaces an application. If the secret is empty, the application is a public client. The
// application's home page is registered as a post-logout redirect URI.
func (env *AppEnv) RegisterApp(id directory.ApplicationID, secret, backChannel string, redirects ...string) {
	env.Env.T.Helper()
	p := &command.PutApplication{
		ID: id,
		ApplicationFields: directory.ApplicationFields{
			Name: "The <shop>", RedirectURIs: redirects, BackChannelURI: backChannel,
			LogoutURIs: []string{ShopLogoutURI, strings.TrimSuffix(redirects[0], "callback")},
		},
	}
	if secret != "" {
		p.SecretHash = seal.HashToken(secret)
	}
	if old, ok := env.Ledger.FSM.View().Application(id); ok {
		p.ExpectVersion = old.Version
	}
	env.ProposeForRegion(p)
}

// NewSignedInBrowser returns a new browser in which the given user is signed in.
func (env *AppEnv) NewSignedInBrowser(email string) *oidctest.Browser {
	env.Env.T.Helper()
	b := env.NewBrowser()
	if a := env.SignIn(b, email); a.Status != http.StatusSeeOther {
		env.Env.T.Fatalf("the sign-in ended with %d\n%s", a.Status, a.Body)
	}
	return b
}

// UpdateApp calls change with the application's current fields and stores the result.
func (env *AppEnv) UpdateApp(change func(*directory.ApplicationFields)) {
	a, _ := env.Ledger.FSM.View().Application(env.App)
	p := &command.PutApplication{
		ID: a.ID, ExpectVersion: a.Version, SecretHash: a.SecretHash, ApplicationFields: a.ApplicationFields,
	}
	change(&p.ApplicationFields)
	env.ProposeForRegion(p)
}

// NewBreakGlassBrowser returns a browser that is signed in with the given break-glass address.
func (env *AppEnv) NewBreakGlassBrowser(address string) *oidctest.Browser {
	env.Env.T.Helper()
	token, _ := env.OpenLocalSession(env.Tenant.ID, address, "root")
	b := env.NewBrowser()
	b.SetCookies(env.ServerURL(), []*http.Cookie{{Name: "__Host-domicile_session", Value: token, Path: "/", Secure: true}})
	return b
}
