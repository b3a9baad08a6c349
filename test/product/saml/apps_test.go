package saml_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/internal/seal"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// addLoopbackApp registers an application. The returned function signs in to it as ada, and returns the ID token's claims.
func addLoopbackApp(o *regiontest.SAMLOrg) func(b *oidctest.Browser, pairs ...string) map[string]any {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write([]byte(r.URL.RawQuery))
	}))
	o.T.Cleanup(server.Close)
	env, callback := &regiontest.AppEnv{Env: o.Env, App: "shop"}, server.URL+"/callback"
	env.AddSigningKey()
	env.ProposeForRegion(&command.PutApplication{
		ID: "shop", SecretHash: seal.HashToken(regiontest.ShopSecret),
		ApplicationFields: directory.ApplicationFields{Name: "Shop", RedirectURIs: []string{callback}},
	})
	return func(b *oidctest.Browser, pairs ...string) (claims map[string]any) {
		o.T.Helper()
		start := env.AuthorizePath(append(pairs, "redirect_uri", callback, "login_hint", "ada@acme.example")...)
		result := o.CompleteSignIn(b, o.Server.URL+start, "ada@acme.example").Body
		query, _ := url.ParseQuery(result)
		a := env.SendBackendRequest(http.MethodPost, apps.PathToken,
			regiontest.TokenRequestForm(query.Get("code"), "redirect_uri", callback))
		var tokens struct {
			ID string `json:"id_token"`
		}
		if _ = json.Unmarshal([]byte(a.Body), &tokens); tokens.ID == "" {
			o.T.Fatalf("no ID token for %s: %s", result, a.Body)
		}
		payload, _ := base64.RawURLEncoding.DecodeString(strings.Split(tokens.ID, ".")[1])
		if err := json.Unmarshal(payload, &claims); err != nil {
			o.T.Fatal(err)
		}
		return claims
	}
}

func TestSAML_applicationGetsAuthenticationTimeByOurClock(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	signInToApp := addLoopbackApp(o)
	for name, change := range map[string]func(*samltest.Response){
		"slow clock":             func(r *samltest.Response) { r.Issued = r.Issued.Add(-4 * time.Minute) },
		"fast clock":             func(r *samltest.Response) { r.Issued = r.Issued.Add(4 * time.Minute) },
		"authenticated tomorrow": func(r *samltest.Response) { r.Authenticated = r.Issued.AddDate(0, 0, 1) },
	} {
		run(o, name, func(t *testing.T) {
			o.Respond(change)
			for _, pairs := range [][]string{{"prompt", "login"}, {"max_age", "120"}} {
				authTime, _ := signInToApp(o.NewBrowser(), pairs...)["auth_time"].(float64)
				if age := o.Ledger.Now().Sub(time.Unix(int64(authTime), 0)); age.Abs() > time.Minute {
					t.Errorf("%v: auth_time is %s old", pairs, age)
				}
			}
		})
	}
}

// switchConnection changes the connection through a request, with a test sign-in by the root user.
func switchConnection(o *regiontest.SAMLOrg, settings string, stillWorks func()) {
	o.T.Helper()
	var request api.ConnectionRequest
	o.Call("POST", "/connection-requests", fmt.Sprintf(`{"connection":%q,%s}`, o.Connection.ID, settings), &request)
	b, _ := newFilteringBrowser(o, withCrossSiteCookies(o))
	token, _ := o.OpenLocalSession(o.ID, "root@acme.example", "")
	o.PlantCookie(b, "__Host-domicile_session", token)
	root, path := o.SessionUserID(b), "/connection-requests/"+request.ID
	started := o.Env.Do(b, http.MethodPost, "/console/acme/requests/"+request.ID, url.Values{"do": {"test"}})
	result := o.CompleteSignIn(b, started.Header.Get("Location"), "ada@acme.example")
	if o.Call("GET", path, "", &request); !strings.Contains(result.Body, "signed in as ada@acme.example") || request.Tested == nil {
		o.T.Fatalf("the test sign-in: %d\n%s", result.Status, result.Body)
	}
	if o.SessionUserID(b) != root {
		o.T.Error("the test sign-in replaced the tester's session")
	}
	stillWorks()
	for _, step := range []string{"/submit", "/approve", "/activate"} {
		o.Call("POST", path+step, fmt.Sprintf(`{"version":%d}`, request.Version), &request)
	}
}

func TestSAML_switchingProtocolsKeepsUsersAndIDTokens(t *testing.T) {
	t.Parallel()
	o := (&regiontest.AdminEnv{Env: regiontest.NewEnv(t, false)}).AddSAMLOrg("acme")
	tn := &regiontest.Tenant{Env: o.Env, ID: o.ID, Slug: "acme", Connection: directory.ConnectionID(seal.NewID())}
	tn.Settings = directory.ConnectionSettings{AuthMethod: directory.AuthBasic, JustInTime: true}
	tn.StartProvider()
	tn.PutConnection(true)
	tn.AddIdPUser("sub-ada", "ada@acme.example", nil)
	o.Connection.ID = string(tn.Connection)
	signInToApp := addLoopbackApp(o)
	// getClaims leaves out what differs between any two sessions.
	getClaims := func(b *oidctest.Browser) map[string]any {
		claims := signInToApp(b)
		for _, name := range []string{"iat", "exp", "auth_time", "sid", "jti", "at_hash", "amr", "acr", "session_expiry"} {
			delete(claims, name)
		}
		return claims
	}
	session := o.NewBrowser()
	want := getClaims(session)
	check := func() {
		t.Helper()
		if got := getClaims(o.NewBrowser()); !reflect.DeepEqual(got, want) || got["sub"] == nil {
			t.Errorf("the ID token has %v, want %v", got, want)
		}
	}
	for _, settings := range []string{
		fmt.Sprintf(`"saml":{"metadata_url":%q}`, o.IdP.Settings().URL+samltest.PathMetadata),
		fmt.Sprintf(`"protocol":"oidc","issuer":%q,"client_id":"client-acme","client_secret":"client secret of acme"`,
			tn.Provider.Issuer()),
	} {
		switchConnection(o, settings, check)
		o.WantSignedIn(session, false)
		if c, _ := o.State().Connection(tn.Connection); c.IsSAML() != strings.HasPrefix(settings, `"saml"`) {
			t.Fatalf("the protocol did not change with %s", settings)
		}
		check()
	}
}
