package attacks_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// oidfModule is one of the OpenID Foundation's relying-party test modules. It defines the identity provider's behavior
// and the expected result.
type oidfModule struct {
	name      string
	algorithm jose.SignatureAlgorithm
	faults    []oidctest.Fault
	want      oidc.Reason // expected refusal reason; empty if the sign-in should succeed
	check     func(*testing.T, *oidfEnv)
}

// oidfEnv is the test environment for one module. It has one organization with one user, and records the requests sent
// to the identity provider.
type oidfEnv struct {
	*regiontest.Env
	*regiontest.Tenant

	mu          sync.Mutex
	idpRequests []*http.Request // requests sent to the identity provider; use GetBody to read their bodies
}

func newOIDFEnv(t *testing.T, mode directory.ResponseMode) *oidfEnv {
	t.Helper()
	env := &oidfEnv{Env: regiontest.NewEnv(t, false)}
	env.UseHostRewriter(&regiontest.HostRewriter{OnRequest: func(r *http.Request) {
		env.mu.Lock()
		defer env.mu.Unlock()
		env.idpRequests = append(env.idpRequests, r.Clone(r.Context()))
	}})
	env.Tenant = env.Env.AddTenant("acme", "acme.example")
	env.Settings.ResponseMode = mode
	env.PutConnection(true)
	env.AddProvisionedUser("sub-alice", "alice@acme.example")
	return env
}

// wantSingleRequestTo checks that the identity provider received exactly one request for path, and returns that request.
func (env *oidfEnv) wantSingleRequestTo(path string) *http.Request {
	env.Env.T.Helper()
	env.mu.Lock()
	defer env.mu.Unlock()
	var found []*http.Request
	for _, r := range env.idpRequests {
		if r.URL.Path == path {
			found = append(found, r)
		}
	}
	if len(found) != 1 {
		env.Env.T.Fatalf("the identity provider received %d requests for %s, want 1", len(found), path)
	}
	return found[0]
}

func (env *oidfEnv) fetchAuthorizationURL(b *oidctest.Browser) string {
	env.Env.T.Helper()
	idpURL, _ := env.StartOrgSignIn(b, env.Slug)
	return idpURL.String()
}

func (m *oidfModule) run(t *testing.T, mode directory.ResponseMode) {
	env := newOIDFEnv(t, mode)
	env.ConfigureIdP(m.algorithm)
	b := env.NewBrowser()
	idpURL := env.fetchAuthorizationURL(b)
	env.ConfigureIdP(m.algorithm, m.faults...)
	page := env.CompleteSignIn(b, idpURL, "alice@acme.example")
	if m.want != "" {
		env.WantRefusal(b, page, m.want)
		return
	}
	if status, who := env.FetchSession(b); page.Status != http.StatusOK || status != http.StatusOK {
		t.Fatalf("the sign-in ended with %d, and the session endpoint returned %d %v: %v", page.Status, status, who,
			env.Logs.LastEntry("sign-in refused"))
	}
	if m.check != nil {
		m.check(t, env)
	}
}

// basicModules returns the modules of the Basic RP plan, which are also part of the Form Post RP plan.
func basicModules() []oidfModule {
	return []oidfModule{
		{name: "oidcc-client-test", faults: []oidctest.Fault{oidctest.ThinToken}, check: func(t *testing.T, env *oidfEnv) {
			if env.Provider.CountRequests(oidctest.EndpointToken) != 1 ||
				env.Provider.CountRequests(oidctest.EndpointUserinfo) != 1 {
				t.Errorf("the identity provider received %v", env.Provider.Requests())
			}
		}},
		{name: "oidcc-client-test-invalid-iss", faults: []oidctest.Fault{oidctest.IssWrong}, want: oidc.ReasonTokenIssuer},
		{name: "oidcc-client-test-missing-sub", faults: []oidctest.Fault{oidctest.SubMissing}, want: oidc.ReasonTokenSubject},
		{name: "oidcc-client-test-invalid-aud", faults: []oidctest.Fault{oidctest.AudOther}, want: oidc.ReasonTokenAudience},
		{name: "oidcc-client-test-missing-iat", faults: []oidctest.Fault{oidctest.IatMissing}, want: oidc.ReasonTokenTime},
		{name: "oidcc-client-test-kid-absent-single-jwks", faults: []oidctest.Fault{oidctest.KidMissing}},
		{
			name:   "oidcc-client-test-kid-absent-multiple-jwks",
			faults: []oidctest.Fault{oidctest.KidMissing, oidctest.KeysDecoys},
		},
		{name: "oidcc-client-test-idtoken-sig-rs256", algorithm: jose.RS256},
		{
			name: "oidcc-client-test-idtoken-sig-none", faults: []oidctest.Fault{oidctest.AlgNone},
			want: oidc.ReasonTokenAlgorithm,
		},
		{
			name: "oidcc-client-test-invalid-sig-rs256", algorithm: jose.RS256,
			faults: []oidctest.Fault{oidctest.SigBad}, want: oidc.ReasonTokenSignature,
		},
		{
			name:   "oidcc-client-test-userinfo-invalid-sub",
			faults: []oidctest.Fault{oidctest.ThinToken, oidctest.UserinfoOtherSub}, want: oidc.ReasonUserinfoSubject,
		},
		{name: "oidcc-client-test-nonce-invalid", faults: []oidctest.Fault{oidctest.NonceOther}, want: oidc.ReasonTokenNonce},
		{name: "oidcc-client-test-scope-userinfo-claims", faults: []oidctest.Fault{oidctest.ThinToken}, check: checkScopes},
		{name: "oidcc-client-test-client-secret-basic", check: checkBasicAuth},
	}
}

// checkScopes checks that the required scopes are requested, and that the user was linked based on the userinfo claims
// alone.
func checkScopes(t *testing.T, env *oidfEnv) {
	query := regiontest.MustParseURL(t, env.fetchAuthorizationURL(env.NewBrowser())).Query()
	scopes := strings.Fields(query.Get("scope"))
	for _, scope := range []string{"openid", "profile", "email"} {
		if !slices.Contains(scopes, scope) {
			t.Errorf("scopes %q", scopes)
		}
	}
	o, _ := env.Ledger.FSM.View().Organization(env.Tenant.ID)
	user, _ := o.UserByName("alice@acme.example")
	links := 0
	for link := range o.LinksOf(user.ID) {
		if link.Subject == "sub-alice" {
			links++
		}
	}
	if links != 1 {
		t.Errorf("%d links", links)
	}
}

// checkBasicAuth checks that the client secret is sent only in the Authorization header.
func checkBasicAuth(t *testing.T, env *oidfEnv) {
	request := env.wantSingleRequestTo("/token")
	body, err := request.GetBody()
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(body)
	if err != nil {
		t.Fatal(err)
	}
	form, err := url.ParseQuery(string(text))
	if id, secret, ok := request.BasicAuth(); err != nil || !ok || id != "client-acme" ||
		secret != url.QueryEscape("client secret of acme") {
		t.Errorf("authenticated as %q: %v, %v", id, ok, err)
	}
	if form.Has("client_secret") || form.Has("client_assertion") || request.URL.RawQuery != "" {
		t.Errorf("the request has %v", form)
	}
}

func TestOIDF_passesBasicPlan(t *testing.T) {
	t.Parallel()
	for _, m := range basicModules() {
		t.Run(m.name, func(t *testing.T) { m.run(t, directory.ResponseQuery) })
	}
	for _, m := range []oidfModule{ // additional modules that are not part of the certification
		{name: "oidcc-client-test-missing-aud", faults: []oidctest.Fault{oidctest.AudMissing}, want: oidc.ReasonTokenAudience},
		{
			name: "oidcc-client-test-invalid-sig-es256", algorithm: jose.ES256,
			faults: []oidctest.Fault{oidctest.SigBad}, want: oidc.ReasonTokenSignature,
		},
		{
			name: "oidcc-client-test-invalid-sig-hs256", algorithm: jose.RS256,
			faults: []oidctest.Fault{oidctest.AlgHS256Public}, want: oidc.ReasonTokenAlgorithm,
		},
		{name: "oidcc-client-test-invalid-athash", faults: []oidctest.Fault{oidctest.AtHashWrong}, want: oidc.ReasonTokenHash},
		{name: "oidcc-client-test-invalid-chash", faults: []oidctest.Fault{oidctest.CHashWrong}, want: oidc.ReasonTokenHash},
		{
			name: "oidcc-client-test-userinfo-bearer-header", faults: []oidctest.Fault{oidctest.ThinToken},
			check: func(t *testing.T, env *oidfEnv) {
				request := env.wantSingleRequestTo("/userinfo")
				if request.Method != http.MethodGet || request.URL.RawQuery != "" ||
					!strings.HasPrefix(request.Header.Get("Authorization"), "Bearer ") {
					t.Errorf("%s %s", request.Method, request.URL)
				}
			},
		},
	} {
		t.Run(m.name, func(t *testing.T) { m.run(t, directory.ResponseQuery) })
	}
	t.Run("oidcc-client-test-aggregated-claims", func(t *testing.T) {
		env := newOIDFEnv(t, directory.ResponseQuery)
		verified, err := env.Provider.IDToken("client-acme", "sub-alice", "")
		if err != nil {
			t.Fatal(err)
		}
		env.checkClaimSourcesIgnored(t, map[string]any{"JWT": verified})
	})
	t.Run("oidcc-client-test-distributed-claims", func(t *testing.T) {
		env := newOIDFEnv(t, directory.ResponseQuery)
		var hits atomic.Int32
		source := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { hits.Add(1) }))
		defer source.Close()
		env.checkClaimSourcesIgnored(t, map[string]any{"endpoint": source.URL, "access_token": "token"})
		if hits.Load() != 0 {
			t.Error("the node fetched a URL from a token")
		}
	})
}

// checkClaimSourcesIgnored checks that email claims from an external source (OpenID Connect Core §5.6.2) are ignored
// during sign-in. The identity provider's own claims must still apply.
func (env *oidfEnv) checkClaimSourcesIgnored(t *testing.T, source map[string]any) {
	t.Helper()
	claims := map[string]any{
		"_claim_names":   map[string]string{"email": "other", "email_verified": "other", "preferred_username": "other"},
		"_claim_sources": map[string]any{"other": source},
	}
	env.AddIdPUser("sub-alice", "alice@acme.example", claims)
	b := env.NewBrowser()
	if page := env.CompleteSignIn(b, env.fetchAuthorizationURL(b), "alice@acme.example"); page.Status != http.StatusOK {
		t.Errorf("the sign-in ended with %d: %v", page.Status, env.Logs.LastEntry("sign-in refused"))
	}
	env.AddProvisionedUser("sub-bob", "bob@acme.example")
	claims["email"], claims["preferred_username"] = nil, nil
	env.AddIdPUser("sub-mallory", "mallory@acme.example", claims)
	b = env.NewBrowser()
	env.WantRefusal(b, env.CompleteSignIn(b, env.fetchAuthorizationURL(b), "mallory@acme.example"), oidc.ReasonNotProvisioned)
}

// TestOIDF_passesFormPostPlan runs the basic modules with the form_post response mode, plus a module that returns an error in
// that mode.
func TestOIDF_passesFormPostPlan(t *testing.T) {
	t.Parallel()
	for _, m := range append(basicModules(), oidfModule{
		name: "oidcc-client-test-form-post-error", faults: []oidctest.Fault{oidctest.ResponseError},
		want: oidc.ReasonProviderRefused,
	}) {
		t.Run(m.name, func(t *testing.T) { m.run(t, directory.ResponseFormPost) })
	}
}

// TestOIDF_passesConfigPlan runs the modules of the Config RP plan.
func TestOIDF_passesConfigPlan(t *testing.T) {
	for _, m := range []oidfModule{
		{name: "oidcc-client-test-discovery-openid-config", check: func(t *testing.T, env *oidfEnv) {
			if r := env.wantSingleRequestTo("/.well-known/openid-configuration"); r.Method != http.MethodGet {
				t.Errorf("%s %s", r.Method, r.URL)
			}
		}},
		{
			name:  "oidcc-client-test-discovery-jwks-uri-keys",
			check: func(t *testing.T, env *oidfEnv) { env.wantSingleRequestTo("/keys") },
		},
		{
			name: "oidcc-client-test-idtoken-sig-none", faults: []oidctest.Fault{oidctest.AlgNone},
			want: oidc.ReasonTokenAlgorithm,
		},
	} {
		t.Run(m.name, func(t *testing.T) { m.run(t, directory.ResponseQuery) })
	}
	t.Run("oidcc-client-test-discovery-issuer-mismatch", func(t *testing.T) {
		env := newOIDFEnv(t, directory.ResponseQuery)
		env.ConfigureIdP("", oidctest.DiscoveryWrongIssuer)
		idpURL, page := env.StartSignIn(env.NewBrowser(), url.Values{"organization": {"acme"}})
		if idpURL != "" || page.Status != http.StatusForbidden || env.Provider.CountRequests(oidctest.EndpointAuthorize) != 0 {
			t.Errorf("the sign-in started despite the issuer mismatch: %d %q", page.Status, idpURL)
		}
	})
	wantSignIn := func(t *testing.T, env *oidfEnv, beforeCallback func()) {
		t.Helper()
		b := env.NewBrowser()
		callback := env.ObtainCallbackURL(b, "alice@acme.example", "/")
		beforeCallback()
		if done := env.Get(b, callback); done.Status != http.StatusSeeOther {
			t.Errorf("callback: %d %v", done.Status, env.Logs.LastEntry("sign-in refused"))
		}
	}
	rotate := func(t *testing.T, env *oidfEnv) {
		t.Helper()
		if err := env.Provider.RotateKey(); err != nil {
			t.Fatal(err)
		}
	}
	t.Run("oidcc-client-test-signing-key-rotation-just-before-signing", func(t *testing.T) {
		env := newOIDFEnv(t, directory.ResponseQuery)
		wantSignIn(t, env, func() {})
		wantSignIn(t, env, func() { rotate(t, env) })
	})
	t.Run("oidcc-client-test-signing-key-rotation", func(t *testing.T) {
		env := newOIDFEnv(t, directory.ResponseQuery)
		wantSignIn(t, env, func() {})
		rotate(t, env)
		wantSignIn(t, env, func() {})
		wantSignIn(t, env, func() {})
	})
}

// The identity provider can initiate a sign-in with either GET or POST.
func TestOIDF_supportsThirdPartyInitiatedSignIn(t *testing.T) {
	t.Run("oidcc-client-test-3rd-party-init-login", func(t *testing.T) {
		env := newOIDFEnv(t, directory.ResponseQuery)
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			for _, path := range []string{"/login/initiate/" + string(env.Connection), "/login"} {
				b := env.NewBrowser()
				idpURL := env.SendCrossSiteRequest(b, method, path, url.Values{
					"iss": {env.Provider.Issuer()}, "login_hint": {"alice@acme.example"},
					"target_link_uri": {env.Server.URL + "/deep"},
				}).Header.Get("Location")
				if hint := regiontest.MustParseURL(t, idpURL).Query().Get("login_hint"); hint != "alice@acme.example" {
					t.Errorf("%s %s: login_hint %q", method, path, hint)
				}
				done := env.Get(b, env.AuthenticateAtIdP(b, idpURL, "alice@acme.example"))
				if done.Status != http.StatusSeeOther || done.Header.Get("Location") != "/deep" {
					t.Errorf("%s %s: %d to %q", method, path, done.Status, done.Header.Get("Location"))
				}
			}
		}
	})
}
