package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
)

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

const AppUserEmail = "rosa@acme.example"

func NewAppEnv(t *testing.T, dev bool) *AppEnv {
	t.Helper()
	return NewAppEnvFrom(NewEnv(t, dev))
}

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

// AuthorizePath returns the path of a valid authorization request. The name-value pairs override its parameters, and an
// empty value removes a parameter.
func (env *AppEnv) AuthorizePath(pairs ...string) string {
	return apps.PathAuthorize + "?" + WithOverrides(url.Values{
		"response_type": {"code"}, "client_id": {string(env.App)}, "redirect_uri": {ShopCallback},
		"scope": {"openid profile email"},
		"state": {"the state"}, "nonce": {"the nonce"}, "code_challenge": {ShopChallenge}, "code_challenge_method": {"S256"},
	}, pairs...).Encode()
}

func WithOverrides(values url.Values, pairs ...string) url.Values {
	for i := 0; i < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
		if pairs[i+1] == "" {
			values.Del(pairs[i])
		}
	}
	return values
}

// AppCallbackParams checks that the response redirects to the application's callback, and returns the query parameters
// of the redirect.
func (env *AppEnv) AppCallbackParams(a Reply) url.Values {
	env.Env.T.Helper()
	redirectURI, query, _ := strings.Cut(a.Header.Get("Location"), "?")
	values, err := url.ParseQuery(query)
	if a.Status != http.StatusSeeOther || redirectURI != ShopCallback || err != nil {
		env.Env.T.Fatalf("%d to %q\n%s", a.Status, a.Header.Get("Location"), a.Body)
	}
	if values.Get("iss") != env.Server.URL+"/oidc" || values.Get("state") != "the state" {
		env.Env.T.Errorf("the application received %v", values)
	}
	return values
}

func (env *AppEnv) ObtainCode(b *oidctest.Browser, pairs ...string) string {
	env.Env.T.Helper()
	code := env.AppCallbackParams(env.Get(b, env.AuthorizePath(pairs...))).Get("code")
	if code == "" {
		env.Env.T.Fatal("no code")
	}
	return code
}

// TokenRequestForm returns the form values for a valid token request. The name-value pairs override individual values.
func TokenRequestForm(code string, pairs ...string) url.Values {
	return WithOverrides(url.Values{
		"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {ShopCallback}, "code_verifier": {ShopVerifier},
		"client_id": {"shop"}, "client_secret": {ShopSecret},
	}, pairs...)
}

// SendBackendRequest sends a request without cookies, as the application's server does.
func (env *AppEnv) SendBackendRequest(method, path string, form url.Values, header ...string) Reply {
	env.Env.T.Helper()
	return env.Do(env.NewBrowser(), method, path, form, header...)
}

// deactivateAppUser deactivates the test user, as SCIM does when an employee leaves.
func deactivateAppUser(env *AppEnv) {
	env.Env.T.Helper()
	o, _ := env.Ledger.FSM.View().Organization(env.Tenant.ID)
	user, _ := o.User(env.AppUserID)
	env.Propose(&command.ReplaceUser{
		ID: env.AppUserID, ExpectVersion: user.Version, UserFields: NewUserFields(AppUserEmail, false, AppUserEmail),
	})
}
