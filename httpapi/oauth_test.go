package httpapi_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/scim/oauth"
)

const (
	oauthSecret   = "a secret+with/odd characters"
	oauthCallback = "https://idp.example/callback"
)

// oauthEnv is a test region with one organization and an OAuth client for SCIM.
type oauthEnv struct {
	*testEnv
	service *oauth.Service
	org     directory.OrganizationID
	client  directory.SCIMClientID
}

func newOAuthEnv(t *testing.T) *oauthEnv {
	env := &oauthEnv{
		testEnv: newTestEnv(t, false), org: directory.OrganizationID(seal.NewID()),
		client: directory.SCIMClientID(seal.NewID()),
	}
	env.service = env.nodes[0].services().HTTP.OAuth
	env.propose(&command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme & <Sons>", RootEmail: "root@acme.example", Profile: directory.ProfileInterop,
		SCIM: directory.SCIMActive,
	}})
	env.propose(&command.CreateSCIMClient{
		ID: env.client, Name: "Okta <i>", SecretHash: seal.HashToken(oauthSecret), RedirectURIs: []string{oauthCallback},
	})
	return env
}

func (env *oauthEnv) propose(p command.Payload) {
	env.t.Helper()
	env.ledger.MustApply(env.org, p)
}

func (env *oauthEnv) createApprovalCode() string {
	env.t.Helper()
	approval, err := env.service.IssueApprovalCode(env.t.Context(), api.Call{
		Organization: string(env.org), ID: string(env.client),
	}, api.None{})
	if err != nil {
		env.t.Fatal(err)
	}
	return string(approval.Code)
}

// oauth2Context returns a context that makes the oauth2 package trust the test server's certificate.
func (env *oauthEnv) oauth2Context() context.Context {
	return context.WithValue(env.t.Context(), oauth2.HTTPClient, env.server.Client())
}

// oauth2Config returns the client's configuration for the oauth2 package.
func (env *oauthEnv) oauth2Config() *oauth2.Config {
	return &oauth2.Config{
		ClientID: string(env.client), ClientSecret: oauthSecret, RedirectURL: oauthCallback, Scopes: []string{"scim"},
		Endpoint: oauth2.Endpoint{AuthURL: env.server.URL + "/oauth/authorize", TokenURL: env.server.URL + "/oauth/token"},
	}
}

// fetchUserListStatus requests the organization's SCIM users with an authenticated client and returns the status code.
func (env *oauthEnv) fetchUserListStatus(client *http.Client) int {
	env.t.Helper()
	return env.roundTrip(client.Do, env.newRequest(http.MethodGet, "/scim/v2/"+string(env.org)+"/Users", "")).status
}

// post submits a form directly, without the oauth2 package.
func (env *oauthEnv) post(path string, form url.Values, header ...string) reply {
	env.t.Helper()
	return env.do(env.newBrowser(), http.MethodPost, path, form, header...)
}

// wantOAuthError checks that the response is an error as defined in RFC 6749 §5.2.
func wantOAuthError(t *testing.T, r reply, status int, code authserver.Code) {
	t.Helper()
	wantJSONError(t, r, status, string(code))
	if r.header.Get("Pragma") != "no-cache" {
		t.Errorf("headers %v", r.header)
	}
	if challenge := r.header.Get("WWW-Authenticate"); (challenge != "") != (status == http.StatusUnauthorized) ||
		challenge != "" && !strings.HasPrefix(challenge, "Basic ") {
		t.Errorf("challenge %q", challenge)
	}
}

// A standard OAuth client can get a token with either authentication style and use it for SCIM requests.
func TestOAuth_supportsClientCredentialsGrant(t *testing.T) {
	env := newOAuthEnv(t)
	for name, style := range map[string]oauth2.AuthStyle{"basic": oauth2.AuthStyleInHeader, "post": oauth2.AuthStyleInParams} {
		t.Run(name, func(t *testing.T) {
			config := clientcredentials.Config{
				ClientID: string(env.client), ClientSecret: oauthSecret, TokenURL: env.server.URL + "/oauth/token",
				AuthStyle: style,
			}
			token, err := config.Token(env.oauth2Context())
			if err != nil {
				t.Fatal(err)
			}
			if left := time.Until(token.Expiry); token.Type() != "Bearer" || token.RefreshToken != "" ||
				left < 59*time.Minute || left > time.Hour {
				t.Errorf("a %s token for %s", token.Type(), left)
			}
			if status := env.fetchUserListStatus(config.Client(env.oauth2Context())); status != http.StatusOK {
				t.Errorf("SCIM request: status %d", status)
			}
		})
	}
	_, err := (&clientcredentials.Config{
		ClientID: string(env.client), ClientSecret: "no", TokenURL: env.server.URL + "/oauth/token",
	}).Token(env.oauth2Context())
	if retrieveErr, ok := errors.AsType[*oauth2.RetrieveError](err); !ok || retrieveErr.ErrorCode != "invalid_client" {
		t.Errorf("a wrong secret: %v", err)
	}
}

// A standard OAuth client can get an authorization code from one node through the owner's browser, and exchange the
// code for tokens on another node. The client can then refresh and revoke the tokens.
func TestOAuth_supportsAuthorizationCodeGrant(t *testing.T) {
	env := newOAuthEnv(t)
	config := env.oauth2Config()
	verifier := oauth2.GenerateVerifier()
	browser := env.newBrowser()
	page := env.get(browser, config.AuthCodeURL("state &<>", oauth2.S256ChallengeOption(verifier)))
	if page.status != http.StatusOK || !strings.Contains(page.body, "Connect Okta &lt;i&gt;?") ||
		!strings.Contains(page.body, "Acme &amp; &lt;Sons&gt;") {
		t.Fatalf("%d\n%s", page.status, page.body)
	}
	if policy := page.header.Get("Content-Security-Policy"); !strings.Contains(policy, "frame-ancestors 'none'") {
		t.Errorf("policy %q", policy)
	}
	form := extractHiddenFields(page.body)
	form.Set(oauth.FieldApproval, "wrong")
	rejected := env.do(browser, http.MethodPost, "/oauth/authorize", form)
	if rejected.status != http.StatusForbidden || !strings.Contains(rejected.body, "approval code is not valid") {
		t.Errorf("a wrong approval: %d\n%s", rejected.status, rejected.body)
	}
	form = extractHiddenFields(rejected.body)
	form.Set(oauth.FieldApproval, env.createApprovalCode())
	if foreign := env.do(browser, http.MethodPost, "/oauth/authorize", form, "Sec-Fetch-Site",
		"cross-site"); foreign.status != http.StatusForbidden {
		t.Errorf("another site's form: %d", foreign.status)
	}
	sent := env.do(browser, http.MethodPost, "/oauth/authorize", form)
	location, err := url.Parse(sent.header.Get("Location"))
	if err != nil || sent.status != http.StatusSeeOther || !strings.HasPrefix(location.String(), oauthCallback+"?") {
		t.Fatalf("%d to %q\n%s", sent.status, location, sent.body)
	}
	query := location.Query()
	if query.Get("state") != "state &<>" || query.Get("iss") != env.server.URL {
		t.Errorf("redirected to %s", location)
	}

	env.activeNode.Store(1)
	token, err := config.Exchange(env.oauth2Context(), query.Get("code"), oauth2.VerifierOption(verifier))
	if err != nil {
		t.Fatal(err)
	}
	if status := env.fetchUserListStatus(config.Client(env.oauth2Context(), token)); status != http.StatusOK {
		t.Errorf("SCIM request: status %d", status)
	}
	env.ledger.Advance(oauth.AccessTokenTTL)
	old := env.fetchUserListStatus(oauth2.NewClient(env.oauth2Context(), oauth2.StaticTokenSource(token)))
	token.Expiry = time.Now()
	fresh := config.Client(env.oauth2Context(), token)
	if status := env.fetchUserListStatus(fresh); status != http.StatusOK || old != http.StatusUnauthorized {
		t.Errorf("after an hour, SCIM returned %d for the old token and %d for the refreshed one", old, status)
	}
	revoked := env.post("/oauth/revoke", url.Values{
		"token": {token.RefreshToken}, "client_id": {string(env.client)}, "client_secret": {oauthSecret},
	})
	if status := env.fetchUserListStatus(fresh); revoked.status != http.StatusOK || revoked.body != "" ||
		status != http.StatusUnauthorized {
		t.Errorf("the revocation returned %d %q, and SCIM then returned %d", revoked.status, revoked.body, status)
	}
}

// An invalid redirect URI is reported to the user on a page. Other errors are sent to the client's redirect URI.
func TestOAuth_redirectsErrorsOnlyToRegisteredURI(t *testing.T) {
	env := newOAuthEnv(t)
	config := env.oauth2Config()
	config.RedirectURL = "https://evil.example/"
	page := env.get(env.newBrowser(), config.AuthCodeURL("x"))
	if page.status != http.StatusBadRequest || page.header.Get("Location") != "" ||
		strings.Contains(page.body, "evil.example") {
		t.Errorf("a foreign redirect URI: %d\n%s", page.status, page.body)
	}
	redirect := env.get(env.newBrowser(), env.oauth2Config().AuthCodeURL("x", oauth2.SetAuthURLParam("response_type", "token")))
	if location := redirect.header.Get("Location"); redirect.status != http.StatusSeeOther ||
		!strings.Contains(location, "error=unsupported_response_type") {
		t.Errorf("%d to %q", redirect.status, location)
	}
	form := url.Values{"client_id": {string(env.client)}, "response_type": {"code"}, oauth.FieldDeny: {"1"}, "state": {"s"}}
	denied := env.do(env.newBrowser(), http.MethodPost, "/oauth/authorize", form)
	if location := denied.header.Get("Location"); !strings.Contains(location, "error=access_denied") ||
		!strings.Contains(location, "state=s") {
		t.Errorf("%d to %q", denied.status, location)
	}
}

func TestOAuth_tokenEndpointReturnsStandardErrors(t *testing.T) {
	env := newOAuthEnv(t)
	good := url.Values{"grant_type": {"client_credentials"}, "client_id": {string(env.client)}, "client_secret": {oauthSecret}}
	wrong := url.Values{"grant_type": {"client_credentials"}, "client_id": {string(env.client)}, "client_secret": {"x"}}
	for name, c := range map[string]struct {
		resp   reply
		status int
		code   authserver.Code
	}{
		"empty form":   {env.post("/oauth/token", nil), http.StatusUnauthorized, authserver.CodeInvalidClient},
		"wrong secret": {env.post("/oauth/token", wrong), http.StatusUnauthorized, authserver.CodeInvalidClient},
		"credentials in the URL": {
			env.post("/oauth/token?"+good.Encode(), nil), http.StatusUnauthorized, authserver.CodeInvalidClient,
		},
		"json": {
			env.post("/oauth/token", good, "Content-Type", "application/json"),
			http.StatusBadRequest,
			authserver.CodeInvalidRequest,
		},
		"malformed query": {env.post("/oauth/token?%zz", good), http.StatusBadRequest, authserver.CodeInvalidRequest},
		"oversized": {
			env.post("/oauth/token", url.Values{"x": {strings.Repeat("x", 70<<10)}}),
			http.StatusRequestEntityTooLarge,
			authserver.CodeInvalidRequest,
		},
		"a bad code": {
			env.post("/oauth/token", url.Values{
				"grant_type": {"authorization_code"}, "code": {"x"}, "client_id": good["client_id"],
				"client_secret": good["client_secret"],
			}), http.StatusBadRequest, authserver.CodeInvalidGrant,
		},
		"revoke without client": {
			env.post("/oauth/revoke", url.Values{"token": {"x"}}), http.StatusUnauthorized, authserver.CodeInvalidClient,
		},
		"revoke without token": {env.post("/oauth/revoke", good), http.StatusBadRequest, authserver.CodeInvalidRequest},
	} {
		t.Run(name, func(t *testing.T) { wantOAuthError(t, c.resp, c.status, c.code) })
	}
	env.ledger.SetUnavailable(true)
	cut := env.post("/oauth/token", good)
	if cut.header.Get("Retry-After") == "" {
		t.Error("the response of a node that is cut off has no Retry-After header")
	}
	wantOAuthError(t, cut, http.StatusServiceUnavailable, "temporarily_unavailable")
	if got := env.do(env.newBrowser(), http.MethodGet, "/oauth/token", nil); got.status != http.StatusMethodNotAllowed {
		t.Errorf("GET: status %d, want 405", got.status)
	}
}

// Every endpoint in the metadata document must exist.
func TestOAuth_advertisedEndpointsExist(t *testing.T) {
	env := newOAuthEnv(t)
	resp := env.get(env.newBrowser(), "/.well-known/oauth-authorization-server")
	var doc oauth.Metadata
	if err := json.Unmarshal([]byte(resp.body), &doc); err != nil || resp.status != http.StatusOK ||
		doc.Issuer != env.server.URL {
		t.Fatalf("%d %s", resp.status, resp.body)
	}
	for _, endpoint := range []string{doc.AuthorizationEndpoint, doc.TokenEndpoint, doc.RevocationEndpoint} {
		if got := env.do(env.newBrowser(), http.MethodPost, endpoint, nil); got.status == http.StatusNotFound ||
			got.status == http.StatusMethodNotAllowed {
			t.Errorf("%s: status %d", endpoint, got.status)
		}
	}
}
