package api_test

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
	"domicile/test/product/regiontest"
)

const (
	oauthSecret   = "a secret+with/odd characters"
	oauthCallback = "https://idp.example/callback"
)

// oauthEnv is a test region with one organization and an OAuth client for SCIM.
type oauthEnv struct {
	*regiontest.Env
	service *oauth.Service
	org     directory.OrganizationID
	client  directory.SCIMClientID
}

func newOAuthEnv(t *testing.T) *oauthEnv {
	env := &oauthEnv{
		Env: regiontest.NewEnv(t, false), org: directory.OrganizationID(seal.NewID()),
		client: directory.SCIMClientID(seal.NewID()),
	}
	env.service = env.Nodes[0].Services().HTTP.OAuth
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
	env.T.Helper()
	env.Ledger.MustApply(env.org, p)
}

func (env *oauthEnv) createApprovalCode() string {
	env.T.Helper()
	approval, err := env.service.IssueApprovalCode(env.T.Context(), api.Call{
		Organization: string(env.org), ID: string(env.client),
	}, api.None{})
	if err != nil {
		env.T.Fatal(err)
	}
	return string(approval.Code)
}

// oauth2Context returns a context that makes the oauth2 package trust the test server's certificate.
func (env *oauthEnv) oauth2Context() context.Context {
	return context.WithValue(env.T.Context(), oauth2.HTTPClient, env.Server.Client())
}

// oauth2Config returns the client's configuration for the oauth2 package.
func (env *oauthEnv) oauth2Config() *oauth2.Config {
	return &oauth2.Config{
		ClientID: string(env.client), ClientSecret: oauthSecret, RedirectURL: oauthCallback, Scopes: []string{"scim"},
		Endpoint: oauth2.Endpoint{AuthURL: env.Server.URL + "/oauth/authorize", TokenURL: env.Server.URL + "/oauth/token"},
	}
}

// fetchUserListStatus requests the organization's SCIM users with an authenticated client and returns the status code.
func (env *oauthEnv) fetchUserListStatus(client *http.Client) int {
	env.T.Helper()
	return env.RoundTrip(client.Do, env.NewRequest(http.MethodGet, "/scim/v2/"+string(env.org)+"/Users", "")).Status
}

// post submits a form directly, without the oauth2 package.
func (env *oauthEnv) post(path string, form url.Values, header ...string) regiontest.Reply {
	env.T.Helper()
	return env.Do(env.NewBrowser(), http.MethodPost, path, form, header...)
}

// wantOAuthError checks that the response is an error as defined in RFC 6749 §5.2.
func wantOAuthError(t *testing.T, r regiontest.Reply, status int, code authserver.Code) {
	t.Helper()
	regiontest.WantJSONError(t, r, status, string(code))
	if r.Header.Get("Pragma") != "no-cache" {
		t.Errorf("headers %v", r.Header)
	}
	if challenge := r.Header.Get("WWW-Authenticate"); (challenge != "") != (status == http.StatusUnauthorized) ||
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
				ClientID: string(env.client), ClientSecret: oauthSecret, TokenURL: env.Server.URL + "/oauth/token",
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
		ClientID: string(env.client), ClientSecret: "no", TokenURL: env.Server.URL + "/oauth/token",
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
	browser := env.NewBrowser()
	page := env.Get(browser, config.AuthCodeURL("state &<>", oauth2.S256ChallengeOption(verifier)))
	if page.Status != http.StatusOK || !strings.Contains(page.Body, "Connect Okta &lt;i&gt;?") ||
		!strings.Contains(page.Body, "Acme &amp; &lt;Sons&gt;") {
		t.Fatalf("%d\n%s", page.Status, page.Body)
	}
	if policy := page.Header.Get("Content-Security-Policy"); !strings.Contains(policy, "frame-ancestors 'none'") {
		t.Errorf("policy %q", policy)
	}
	form := regiontest.ExtractHiddenFields(page.Body)
	form.Set(oauth.FieldApproval, "wrong")
	rejected := env.Do(browser, http.MethodPost, "/oauth/authorize", form)
	if rejected.Status != http.StatusForbidden || !strings.Contains(rejected.Body, "approval code is not valid") {
		t.Errorf("a wrong approval: %d\n%s", rejected.Status, rejected.Body)
	}
	form = regiontest.ExtractHiddenFields(rejected.Body)
	form.Set(oauth.FieldApproval, env.createApprovalCode())
	if foreign := env.Do(browser, http.MethodPost, "/oauth/authorize", form, "Sec-Fetch-Site",
		"cross-site"); foreign.Status != http.StatusForbidden {
		t.Errorf("another site's form: %d", foreign.Status)
	}
	sent := env.Do(browser, http.MethodPost, "/oauth/authorize", form)
	location, err := url.Parse(sent.Header.Get("Location"))
	if err != nil || sent.Status != http.StatusSeeOther || !strings.HasPrefix(location.String(), oauthCallback+"?") {
		t.Fatalf("%d to %q\n%s", sent.Status, location, sent.Body)
	}
	query := location.Query()
	if query.Get("state") != "state &<>" || query.Get("iss") != env.Server.URL {
		t.Errorf("redirected to %s", location)
	}

	env.ActiveNode.Store(1)
	token, err := config.Exchange(env.oauth2Context(), query.Get("code"), oauth2.VerifierOption(verifier))
	if err != nil {
		t.Fatal(err)
	}
	if status := env.fetchUserListStatus(config.Client(env.oauth2Context(), token)); status != http.StatusOK {
		t.Errorf("SCIM request: status %d", status)
	}
	env.Ledger.Advance(oauth.AccessTokenTTL)
	old := env.fetchUserListStatus(oauth2.NewClient(env.oauth2Context(), oauth2.StaticTokenSource(token)))
	token.Expiry = time.Now()
	fresh := config.Client(env.oauth2Context(), token)
	if status := env.fetchUserListStatus(fresh); status != http.StatusOK || old != http.StatusUnauthorized {
		t.Errorf("after an hour, SCIM returned %d for the old token and %d for the refreshed one", old, status)
	}
	revoked := env.post("/oauth/revoke", url.Values{
		"token": {token.RefreshToken}, "client_id": {string(env.client)}, "client_secret": {oauthSecret},
	})
	if status := env.fetchUserListStatus(fresh); revoked.Status != http.StatusOK || revoked.Body != "" ||
		status != http.StatusUnauthorized {
		t.Errorf("the revocation returned %d %q, and SCIM then returned %d", revoked.Status, revoked.Body, status)
	}
}

// An invalid redirect URI is reported to the user on a page. Other errors are sent to the client's redirect URI.
func TestOAuth_redirectsErrorsOnlyToRegisteredURI(t *testing.T) {
	env := newOAuthEnv(t)
	config := env.oauth2Config()
	config.RedirectURL = "https://evil.example/"
	page := env.Get(env.NewBrowser(), config.AuthCodeURL("x"))
	if page.Status != http.StatusBadRequest || page.Header.Get("Location") != "" ||
		strings.Contains(page.Body, "evil.example") {
		t.Errorf("a foreign redirect URI: %d\n%s", page.Status, page.Body)
	}
	regiontest.WantTexts(t, page.Body, "/guides/idp/index.html#oauth-20-instead-of-a-token")
	redirect := env.Get(env.NewBrowser(), env.oauth2Config().AuthCodeURL("x", oauth2.SetAuthURLParam("response_type", "token")))
	if location := redirect.Header.Get("Location"); redirect.Status != http.StatusSeeOther ||
		!strings.Contains(location, "error=unsupported_response_type") {
		t.Errorf("%d to %q", redirect.Status, location)
	}
	form := url.Values{"client_id": {string(env.client)}, "response_type": {"code"}, oauth.FieldDeny: {"1"}, "state": {"s"}}
	denied := env.Do(env.NewBrowser(), http.MethodPost, "/oauth/authorize", form)
	if location := denied.Header.Get("Location"); !strings.Contains(location, "error=access_denied") ||
		!strings.Contains(location, "state=s") {
		t.Errorf("%d to %q", denied.Status, location)
	}
}

func TestOAuth_tokenEndpointReturnsStandardErrors(t *testing.T) {
	env := newOAuthEnv(t)
	good := url.Values{"grant_type": {"client_credentials"}, "client_id": {string(env.client)}, "client_secret": {oauthSecret}}
	wrong := url.Values{"grant_type": {"client_credentials"}, "client_id": {string(env.client)}, "client_secret": {"x"}}
	for name, c := range map[string]struct {
		resp   regiontest.Reply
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
	env.Ledger.SetUnavailable(true)
	cut := env.post("/oauth/token", good)
	if cut.Header.Get("Retry-After") == "" {
		t.Error("the response of a node that is cut off has no Retry-After header")
	}
	wantOAuthError(t, cut, http.StatusServiceUnavailable, "temporarily_unavailable")
	if got := env.Do(env.NewBrowser(), http.MethodGet, "/oauth/token", nil); got.Status != http.StatusMethodNotAllowed {
		t.Errorf("GET: status %d, want 405", got.Status)
	}
}

// Every endpoint in the metadata document must exist.
func TestOAuth_advertisedEndpointsExist(t *testing.T) {
	env := newOAuthEnv(t)
	resp := env.Get(env.NewBrowser(), "/.well-known/oauth-authorization-server")
	var doc oauth.Metadata
	if err := json.Unmarshal([]byte(resp.Body), &doc); err != nil || resp.Status != http.StatusOK ||
		doc.Issuer != env.Server.URL {
		t.Fatalf("%d %s", resp.Status, resp.Body)
	}
	for _, endpoint := range []string{doc.AuthorizationEndpoint, doc.TokenEndpoint, doc.RevocationEndpoint} {
		if got := env.Do(env.NewBrowser(), http.MethodPost, endpoint, nil); got.Status == http.StatusNotFound ||
			got.Status == http.StatusMethodNotAllowed {
			t.Errorf("%s: status %d", endpoint, got.Status)
		}
	}
}
