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
	shopSecret    = "a secret+with/odd characters"
	shopCallback  = "https://shop.example/callback"
	shopLogoutURI = "https://shop.example/bye?x=1"

	shopVerifier  = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk" // RFC 7636 appendix B
	shopChallenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

// appEnv is a test region with one organization, one user, and a registered application with the client ID "shop".
type appEnv struct {
	*testEnv
	*tenant
	appUserID directory.ResourceID
	app       directory.ApplicationID
}

const appUserEmail = "rosa@acme.example"

func newAppEnv(t *testing.T, dev bool) *appEnv {
	t.Helper()
	return newAppEnvFrom(newTestEnv(t, dev))
}

func newAppEnvFrom(e *testEnv) *appEnv {
	e.t.Helper()
	env := &appEnv{testEnv: e, app: "shop"}
	env.tenant = env.testEnv.addTenant("acme", "acme.example")
	env.appUserID = env.addProvisionedUser("rosa", appUserEmail)
	env.addSigningKey()
	env.registerApp("shop", shopSecret, "", shopCallback)
	return env
}

// proposeForRegion proposes a command that applies to the region rather than to an organization.
func (env *appEnv) proposeForRegion(p command.Payload) {
	env.testEnv.t.Helper()
	env.ledger.MustApply("", p)
}

// addSigningKey adds an ID token signing key, as the leader's background job does.
func (env *appEnv) addSigningKey() {
	env.testEnv.t.Helper()
	expect := ""
	if keys := env.ledger.FSM.View().SigningKeys(directory.KeyIDToken); len(keys) > 0 {
		expect = keys[len(keys)-1].ID
	}
	key, err := oidc.NewSigningKey(env.parts.Keyring, testIdentity, env.ledger.Now(), directory.KeyIDToken, expect)
	if err != nil {
		env.testEnv.t.Fatal(err)
	}
	env.proposeForRegion(&key)
}

// registerApp creates or replaces an application. If the secret is empty, the application is a public client. The
// application's home page is registered as a post-logout redirect URI.
func (env *appEnv) registerApp(id directory.ApplicationID, secret, backChannel string, redirects ...string) {
	env.testEnv.t.Helper()
	p := &command.PutApplication{
		ID: id,
		ApplicationFields: directory.ApplicationFields{
			Name: "The <shop>", RedirectURIs: redirects, BackChannelURI: backChannel,
			LogoutURIs: []string{shopLogoutURI, strings.TrimSuffix(redirects[0], "callback")},
		},
	}
	if secret != "" {
		p.SecretHash = seal.HashToken(secret)
	}
	if old, ok := env.ledger.FSM.View().Application(id); ok {
		p.ExpectVersion = old.Version
	}
	env.proposeForRegion(p)
}

// newSignedInBrowser returns a new browser in which the given user is signed in.
func (env *appEnv) newSignedInBrowser(email string) *oidctest.Browser {
	env.testEnv.t.Helper()
	b := env.newBrowser()
	if a := env.signIn(b, email); a.status != http.StatusSeeOther {
		env.testEnv.t.Fatalf("the sign-in ended with %d\n%s", a.status, a.body)
	}
	return b
}

// authorizePath returns the path of a valid authorization request. The name-value pairs override its parameters, and an
// empty value removes a parameter.
func (env *appEnv) authorizePath(pairs ...string) string {
	return apps.PathAuthorize + "?" + withOverrides(url.Values{
		"response_type": {"code"}, "client_id": {string(env.app)}, "redirect_uri": {shopCallback},
		"scope": {"openid profile email"},
		"state": {"the state"}, "nonce": {"the nonce"}, "code_challenge": {shopChallenge}, "code_challenge_method": {"S256"},
	}, pairs...).Encode()
}

func withOverrides(values url.Values, pairs ...string) url.Values {
	for i := 0; i < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
		if pairs[i+1] == "" {
			values.Del(pairs[i])
		}
	}
	return values
}

// appCallbackParams checks that the response redirects to the application's callback, and returns the query parameters
// of the redirect.
func (env *appEnv) appCallbackParams(a reply) url.Values {
	env.testEnv.t.Helper()
	redirectURI, query, _ := strings.Cut(a.header.Get("Location"), "?")
	values, err := url.ParseQuery(query)
	if a.status != http.StatusSeeOther || redirectURI != shopCallback || err != nil {
		env.testEnv.t.Fatalf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
	if values.Get("iss") != env.server.URL+"/oidc" || values.Get("state") != "the state" {
		env.testEnv.t.Errorf("the application received %v", values)
	}
	return values
}

func (env *appEnv) obtainCode(b *oidctest.Browser, pairs ...string) string {
	env.testEnv.t.Helper()
	code := env.appCallbackParams(env.get(b, env.authorizePath(pairs...))).Get("code")
	if code == "" {
		env.testEnv.t.Fatal("no code")
	}
	return code
}

// tokenRequestForm returns the form values for a valid token request. The name-value pairs override individual values.
func tokenRequestForm(code string, pairs ...string) url.Values {
	return withOverrides(url.Values{
		"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {shopCallback}, "code_verifier": {shopVerifier},
		"client_id": {"shop"}, "client_secret": {shopSecret},
	}, pairs...)
}

// sendBackendRequest sends a request without cookies, as the application's server does.
func (env *appEnv) sendBackendRequest(method, path string, form url.Values, header ...string) reply {
	env.testEnv.t.Helper()
	return env.do(env.newBrowser(), method, path, form, header...)
}

// deactivateAppUser deactivates the test user, as SCIM does when an employee leaves.
func (env *appEnv) deactivateAppUser() {
	env.testEnv.t.Helper()
	o, _ := env.ledger.FSM.View().Organization(env.tenant.id)
	user, _ := o.User(env.appUserID)
	env.propose(&command.ReplaceUser{
		ID: env.appUserID, ExpectVersion: user.Version, UserFields: newUserFields(appUserEmail, false, appUserEmail),
	})
}
