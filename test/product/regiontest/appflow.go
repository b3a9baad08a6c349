package regiontest

import (
	"cmp"
	"encoding/json"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
)

// AuthorizePath returns the path of a valid authorization request. The name-value pairs override its parameters, and an
// empty value removes a parameter.
func (env *AppEnv) AuthorizePath(pairs ...string) string {
	return apps.PathAuthorize + "?" + WithOverrides(url.Values{
		"response_type": {"code"}, "client_id": {string(env.App)}, "redirect_uri": {ShopCallback},
		"scope": {"openid profile email"},
		"state": {"the state"}, "nonce": {"the nonce"}, "code_challenge": {ShopChallenge}, "code_challenge_method": {"S256"},
	}, pairs...).Encode()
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

// ObtainCode returns an authorization code for a browser that is signed in. The name-value pairs are those of
// AuthorizePath.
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

// StartPendingRequest sends an authorization request that requires a new sign-in, and returns the URL that resumes the
// request afterward.
func (env *AppEnv) StartPendingRequest(b *oidctest.Browser, pairs ...string) string {
	env.Env.T.Helper()
	a := env.Get(b, env.AuthorizePath(pairs...))
	return env.WantSignInRedirect(a)
}

// WantSignInRedirect checks that the response redirects to the sign-in page, and returns the URL that resumes the
// pending authorization request.
func (env *AppEnv) WantSignInRedirect(a Reply) string {
	env.Env.T.Helper()
	location := MustParseURL(env.Env.T, a.Header.Get("Location"))
	returnTo := cmp.Or(location.Query().Get("return_to"), location.Query().Get("target_link_uri"))
	if a.Status != http.StatusSeeOther || !strings.HasPrefix(location.Path, "/login") ||
		!strings.HasPrefix(returnTo, apps.PathAuthorize+"?resume=") {
		env.Env.T.Fatalf("%d to %s\n%s", a.Status, location, a.Body)
	}
	return returnTo
}

// StartSignInWithReturnURL starts a sign-in with the given return URL, and returns the identity provider's authorization
// URL.
func (env *AppEnv) StartSignInWithReturnURL(b *oidctest.Browser, returnTo string) *url.URL {
	env.Env.T.Helper()
	idpURL, page := env.StartSignIn(b, url.Values{"email": {AppUserEmail}, "return_to": {returnTo}})
	if idpURL == "" {
		env.Env.T.Fatalf("%d\n%s", page.Status, page.Body)
	}
	return MustParseURL(env.Env.T, idpURL)
}

// FollowLocalRedirects follows redirects within our own site. It returns the first response that is either a page or a
// redirect to another site.
func (env *AppEnv) FollowLocalRedirects(b *oidctest.Browser, a Reply) Reply {
	env.Env.T.Helper()
	for range 8 {
		if !strings.HasPrefix(a.Header.Get("Location"), "/") {
			return a
		}
		a = env.Get(b, a.Header.Get("Location"))
	}
	env.Env.T.Fatal("too many redirects")
	return a
}

// ClickLink finds the link with the given text on the page and follows it.
func (env *AppEnv) ClickLink(b *oidctest.Browser, page Reply, text string) Reply {
	env.Env.T.Helper()
	return env.FollowLocalRedirects(b, env.Get(b, env.FindLink(page, text)))
}

// FindLink returns the target of the link with the given text.
func (env *AppEnv) FindLink(page Reply, text string) string {
	env.Env.T.Helper()
	link := regexp.MustCompile(`href="([^"]+)">` + regexp.QuoteMeta(text) + `</a>`).FindStringSubmatch(page.Body)
	if link == nil {
		env.Env.T.Fatalf("no link %q: %d to %q\n%s", text, page.Status, page.Header.Get("Location"), page.Body)
	}
	return html.UnescapeString(link[1])
}

// RedeemCode exchanges an authorization code for an access token and an ID token.
func (env *AppEnv) RedeemCode(code string) (access, id string) {
	env.Env.T.Helper()
	a := env.SendBackendRequest(http.MethodPost, apps.PathToken, TokenRequestForm(code))
	var tokens struct {
		Access string `json:"access_token"`
		ID     string `json:"id_token"`
	}
	if err := json.Unmarshal([]byte(a.Body), &tokens); err != nil || a.Status != http.StatusOK {
		env.Env.T.Fatalf("%d %s", a.Status, a.Body)
	}
	return tokens.Access, tokens.ID
}
