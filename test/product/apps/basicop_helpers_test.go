package apps_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// relyingParty is the client of the Basic OP plan, with one browser. It sends no PKCE challenge, authenticates with
// client_secret_basic, and takes the endpoints from the discovery document.
type relyingParty struct {
	*regiontest.AppEnv
	t        *testing.T
	ctx      context.Context
	provider *oidc.Provider
	metadata apps.Metadata
	browser  *oidctest.Browser
}

// opTokens is a successful token response, with the verified claims of its ID token.
type opTokens struct {
	Access  string `json:"access_token"`
	Type    string `json:"token_type"`
	Expires int    `json:"expires_in"`
	ID      string `json:"id_token"`
	Refresh string `json:"refresh_token"`
	Scope   string `json:"scope"`
	claims  map[string]any
}

func newRelyingParty(t *testing.T) *relyingParty {
	t.Helper()
	rp := &relyingParty{AppEnv: regiontest.NewPhoneEnv(t, directory.PhonePolicy{}), t: t}
	rp.registerClient("basic")
	rp.browser = rp.NewBrowser()
	rp.ctx, rp.provider, _ = newStandardClient(rp.AppEnv, oauth2.AuthStyleInHeader)
	if err := rp.provider.Claims(&rp.metadata); err != nil {
		t.Fatal(err)
	}
	return rp
}

// registerClient registers an application and uses it for the following requests.
func (rp *relyingParty) registerClient(id directory.ApplicationID) {
	rp.t.Helper()
	rp.App = id
	rp.ProposeForRegion(&command.PutApplication{ID: id, ApplicationFields: directory.ApplicationFields{
		Name: string(id), RedirectURIs: []string{regiontest.ShopCallback}, PKCEOptional: true, RefreshTokens: true,
	}, SecretHash: seal.HashToken(regiontest.ShopSecret)})
}

// params returns the parameters of an authorization request, with overrides as in WithOverrides.
func (rp *relyingParty) params(pairs ...string) url.Values {
	return regiontest.WithOverrides(url.Values{
		"response_type": {"code"}, "client_id": {string(rp.App)}, "redirect_uri": {regiontest.ShopCallback}, "scope": {"openid"},
		"state": {"the state"}, "nonce": {"the nonce"},
	}, pairs...)
}

// authorize sends an authorization request from the browser, and does not follow redirects.
func (rp *relyingParty) authorize(pairs ...string) regiontest.Reply {
	rp.t.Helper()
	return rp.authorizeWithQuery(rp.params(pairs...).Encode())
}

func (rp *relyingParty) authorizeWithQuery(query string) regiontest.Reply {
	rp.t.Helper()
	return rp.Get(rp.browser, rp.metadata.AuthorizationEndpoint+"?"+query)
}

// authenticate requires the response to start a sign-in, completes the sign-in, and returns the authorization code.
func (rp *relyingParty) authenticate(a regiontest.Reply) string {
	rp.t.Helper()
	returnTo := rp.WantSignInRedirect(a)
	next := rp.FollowLocalRedirects(rp.browser, a)
	if next.Status == http.StatusOK { // the sign-in page asks for the email address
		_, next = rp.StartSignIn(rp.browser, url.Values{"email": {regiontest.AppUserEmail}, "return_to": {returnTo}})
	}
	wantIdPRedirect(rp.Tenant, next)
	return rp.wantCode(signInAndFollowRedirects(rp.AppEnv, rp.browser, next, regiontest.AppUserEmail))
}

func (rp *relyingParty) wantCode(a regiontest.Reply) string {
	rp.t.Helper()
	params := rp.AppCallbackParams(a)
	if params.Get("code") == "" || params.Has("error") {
		rp.t.Fatalf("want a code, got %v", params)
	}
	return params.Get("code")
}

func (rp *relyingParty) wantAuthorizationError(a regiontest.Reply, want string) {
	rp.t.Helper()
	if params := rp.AppCallbackParams(a); params.Get("error") != want || params.Has("code") {
		rp.t.Errorf("want the error %s, got %v", want, params)
	}
}

// wantRedirectURIErrorPage checks that the user sees an error and is not redirected.
func (rp *relyingParty) wantRedirectURIErrorPage(a regiontest.Reply) {
	rp.t.Helper()
	if a.Status != http.StatusBadRequest || a.Header.Get("Location") != "" || !strings.Contains(a.Body, "redirect_uri") {
		rp.t.Errorf("want an error page, got %d to %q\n%s", a.Status, a.Header.Get("Location"), a.Body)
	}
}

// signInWith runs the code flow with a sign-in, and checks the tokens.
func (rp *relyingParty) signInWith(pairs ...string) opTokens {
	rp.t.Helper()
	return rp.redeem(rp.authenticate(rp.authorize(pairs...)))
}

func codeGrant(code string, pairs ...string) url.Values {
	return regiontest.WithOverrides(url.Values{
		"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {regiontest.ShopCallback},
	},
		pairs...)
}

// redeem exchanges a code from a request with the default nonce.
func (rp *relyingParty) redeem(code string, pairs ...string) opTokens {
	rp.t.Helper()
	tokens := rp.wantTokens(rp.postToken(codeGrant(code, pairs...)))
	if tokens.claims["nonce"] != "the nonce" {
		rp.t.Errorf("the ID token has the nonce %v", tokens.claims["nonce"])
	}
	return tokens
}

func (rp *relyingParty) postToken(form url.Values) regiontest.Reply {
	rp.t.Helper()
	credentials := base64.StdEncoding.EncodeToString([]byte(string(rp.App) + ":" + url.QueryEscape(regiontest.ShopSecret)))
	return rp.SendBackendRequest(http.MethodPost, rp.metadata.TokenEndpoint, form, "Authorization", "Basic "+credentials)
}

func (rp *relyingParty) decodeJSON(a regiontest.Reply, status int, into any) {
	rp.t.Helper()
	contentType := a.Header.Get("Content-Type")
	if err := json.Unmarshal([]byte(a.Body), into); err != nil || a.Status != status ||
		!strings.HasPrefix(contentType, "application/json") {
		rp.t.Fatalf("want JSON with status %d, got %d, %s: %s", status, a.Status, contentType, a.Body)
	}
}

// wantTokens checks a token response (OpenID Connect Core §3.1.3.3) and its ID token (§3.1.3.7), and that the access
// token works.
func (rp *relyingParty) wantTokens(a regiontest.Reply) (tokens opTokens) {
	rp.t.Helper()
	rp.decodeJSON(a, http.StatusOK, &tokens)
	if tokens.Type != "Bearer" || tokens.Expires <= 0 || !strings.Contains(a.Header.Get("Cache-Control"), "no-store") {
		rp.t.Errorf("token response with Cache-Control %q: %s", a.Header.Get("Cache-Control"), a.Body)
	}
	id, err := rp.provider.Verifier(&oidc.Config{ClientID: string(rp.App), Now: rp.Ledger.Now}).Verify(rp.ctx, tokens.ID)
	if err == nil {
		err = id.VerifyAccessToken(tokens.Access)
	}
	if err == nil {
		err = id.Claims(&tokens.claims)
	}
	if err != nil {
		rp.t.Fatal(err)
	}
	if age := rp.Ledger.Now().Sub(id.IssuedAt); id.Subject != string(rp.AppUserID) || age.Abs().Seconds() > 5 {
		rp.t.Errorf("the ID token is %s old and has the subject %q", age, id.Subject)
	}
	rp.wantUserinfo(rp.callUserinfo(http.MethodGet, tokens))
	return tokens
}

func (rp *relyingParty) wantInvalidGrant(a regiontest.Reply) {
	rp.t.Helper()
	var body map[string]any
	if rp.decodeJSON(a, http.StatusBadRequest, &body); body["error"] != "invalid_grant" || body["access_token"] != nil {
		rp.t.Errorf("want invalid_grant, got %s", a.Body)
	}
}

func (rp *relyingParty) callUserinfo(method string, tokens opTokens) regiontest.Reply {
	rp.t.Helper()
	return rp.SendBackendRequest(method, rp.metadata.UserinfoEndpoint, nil, "Authorization", "Bearer "+tokens.Access)
}

// wantUserinfo checks that a userinfo response is about the user and has no empty claims (§5.3.2), and returns its claims.
func (rp *relyingParty) wantUserinfo(a regiontest.Reply) (claims map[string]any) {
	rp.t.Helper()
	if rp.decodeJSON(a, http.StatusOK, &claims); claims["sub"] != string(rp.AppUserID) {
		rp.t.Errorf("userinfo has the subject %v", claims["sub"])
	}
	for name, value := range claims {
		if value == nil || value == "" {
			rp.t.Errorf("userinfo has the empty claim %s", name)
		}
	}
	return claims
}
