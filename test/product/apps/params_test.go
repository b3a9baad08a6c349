package apps_test

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/oidc/apps"
	"domicile/test/product/regiontest"
)

// RFC 6749 §3.1 requires a parameter without a value to be treated as absent, and unknown parameters to be ignored.
func TestAuthorize_ignoresEmptyAndUnknownParameters(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	for _, extra := range []string{
		"response_mode=", "request=", "request_uri=", "max_age=", "id_token_hint=", "scope=", "unknown=1&unknown=2",
		"resource=https://a.example&resource=https://b.example", "resume=x", "resume=x&abandon=1",
	} {
		if params := env.AppCallbackParams(env.Get(b, env.AuthorizePath()+"&"+extra)); params.Get("code") == "" {
			t.Errorf("%s: the application received %v", extra, params)
		}
	}
	if a := env.Get(b, env.AuthorizePath()+"&state=another"); a.Status != http.StatusBadRequest {
		t.Errorf("repeated state: status %d", a.Status)
	}
}

func TestToken_ignoresEmptyAndUnknownParameters(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	form := regiontest.TokenRequestForm(env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail)))
	form["client_id"], form["client_secret"], form["unknown"] = []string{""}, []string{""}, []string{"1", "2"}
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("shop:"+url.QueryEscape(regiontest.ShopSecret)))
	if a := env.SendBackendRequest(http.MethodPost, apps.PathToken, form, "Authorization", basic); a.Status != http.StatusOK {
		t.Errorf("%d %s", a.Status, a.Body)
	}
}

// Anyone can answer the challenge of the empty string. Verifiers of other lengths work, even if RFC 7636 forbids them.
func TestToken_rejectsOnlyEmptyVerifier(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	for verifier, want := range map[string]int{
		"": http.StatusBadRequest, "short": http.StatusOK, strings.Repeat("v", 200): http.StatusOK,
	} {
		sum := sha256.Sum256([]byte(verifier))
		form := regiontest.TokenRequestForm(env.ObtainCode(b, "code_challenge", base64.RawURLEncoding.EncodeToString(sum[:])))
		form.Set("code_verifier", verifier)
		a := env.SendBackendRequest(http.MethodPost, apps.PathToken, form)
		if a.Status != want || verifier == "" && !strings.Contains(a.Body, "code_verifier is required") {
			t.Errorf("verifier %q: %d %s", verifier, a.Status, a.Body)
		}
	}
}

// A hint that cannot be verified has the same effect as no hint.
func TestLogout_namesMissingClient(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	for _, hint := range []string{"", "a.b.c"} {
		for client, want := range map[string]string{
			"": "requires client_id or a valid id_token_hint", "nobody": "application with this client_id",
			"shop": "is not registered for this application",
		} {
			query := url.Values{
				"id_token_hint": {hint}, "client_id": {client}, "post_logout_redirect_uri": {"https://other.example/"},
			}
			a := env.Get(env.NewBrowser(), apps.PathLogout+"?"+query.Encode())
			if a.Status != http.StatusBadRequest || !strings.Contains(a.Body, want) {
				t.Errorf("hint %q, client %q: status %d, want a page with %q", hint, client, a.Status, want)
			}
		}
	}
}

func TestUserinfo_acceptsTokenInPostedForm(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	access, _ := env.RedeemCode(env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail)))
	a := env.SendBackendRequest(http.MethodPost, apps.PathUserinfo, url.Values{"access_token": {access}})
	if a.Status != http.StatusOK || !strings.Contains(a.Body, regiontest.AppUserEmail) {
		t.Errorf("%d %s", a.Status, a.Body)
	}
	inURL := apps.PathUserinfo + "?access_token=" + access
	for name, a := range map[string]regiontest.Reply{
		"GET with the token in the URL":  env.SendBackendRequest(http.MethodGet, inURL, nil),
		"POST with the token in the URL": env.SendBackendRequest(http.MethodPost, inURL, url.Values{}),
		"invalid token": env.SendBackendRequest(http.MethodPost, apps.PathUserinfo,
			url.Values{"access_token": {"x"}}),
		"repeated token": env.SendBackendRequest(http.MethodPost, apps.PathUserinfo,
			url.Values{"access_token": {access, access}}),
	} {
		if a.Status != http.StatusUnauthorized {
			t.Errorf("%s: status %d", name, a.Status)
		}
	}
}
