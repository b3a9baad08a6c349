package httpapi_test

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/oidc/apps"
)

// RFC 6749 §3.1 requires a parameter without a value to be treated as absent, and unknown parameters to be ignored.
func TestAuthorize_ignoresEmptyAndUnknownParameters(t *testing.T) {
	env := newAppEnv(t, false)
	b := env.newSignedInBrowser(appUserEmail)
	for _, extra := range []string{
		"response_mode=", "request=", "request_uri=", "max_age=", "id_token_hint=", "scope=", "unknown=1&unknown=2",
		"resource=https://a.example&resource=https://b.example", "resume=x", "resume=x&abandon=1",
	} {
		if params := env.appCallbackParams(env.get(b, env.authorizePath()+"&"+extra)); params.Get("code") == "" {
			t.Errorf("%s: the application received %v", extra, params)
		}
	}
	if a := env.get(b, env.authorizePath()+"&state=another"); a.status != http.StatusBadRequest {
		t.Errorf("repeated state: status %d", a.status)
	}
}

func TestToken_ignoresEmptyAndUnknownParameters(t *testing.T) {
	env := newAppEnv(t, false)
	form := tokenRequestForm(env.obtainCode(env.newSignedInBrowser(appUserEmail)))
	form["client_id"], form["client_secret"], form["unknown"] = []string{""}, []string{""}, []string{"1", "2"}
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("shop:"+url.QueryEscape(shopSecret)))
	if a := env.sendBackendRequest(http.MethodPost, apps.PathToken, form, "Authorization", basic); a.status != http.StatusOK {
		t.Errorf("%d %s", a.status, a.body)
	}
}

// Anyone can answer the challenge of the empty string. Verifiers of other lengths work, even if RFC 7636 forbids them.
func TestToken_rejectsOnlyEmptyVerifier(t *testing.T) {
	env := newAppEnv(t, false)
	b := env.newSignedInBrowser(appUserEmail)
	for verifier, want := range map[string]int{
		"": http.StatusBadRequest, "short": http.StatusOK, strings.Repeat("v", 200): http.StatusOK,
	} {
		sum := sha256.Sum256([]byte(verifier))
		form := tokenRequestForm(env.obtainCode(b, "code_challenge", base64.RawURLEncoding.EncodeToString(sum[:])))
		form.Set("code_verifier", verifier)
		a := env.sendBackendRequest(http.MethodPost, apps.PathToken, form)
		if a.status != want || verifier == "" && !strings.Contains(a.body, "code_verifier is required") {
			t.Errorf("verifier %q: %d %s", verifier, a.status, a.body)
		}
	}
}

// A hint that cannot be verified has the same effect as no hint.
func TestLogout_namesMissingClient(t *testing.T) {
	env := newAppEnv(t, false)
	for _, hint := range []string{"", "a.b.c"} {
		for client, want := range map[string]string{
			"": "requires client_id or a valid id_token_hint", "nobody": "application with this client_id",
			"shop": "is not registered for this application",
		} {
			query := url.Values{
				"id_token_hint": {hint}, "client_id": {client}, "post_logout_redirect_uri": {"https://other.example/"},
			}
			a := env.get(env.newBrowser(), apps.PathLogout+"?"+query.Encode())
			if a.status != http.StatusBadRequest || !strings.Contains(a.body, want) {
				t.Errorf("hint %q, client %q: status %d, want a page with %q", hint, client, a.status, want)
			}
		}
	}
}

func TestUserinfo_acceptsTokenInPostedForm(t *testing.T) {
	env := newAppEnv(t, false)
	access, _ := env.redeemCode(env.obtainCode(env.newSignedInBrowser(appUserEmail)))
	a := env.sendBackendRequest(http.MethodPost, apps.PathUserinfo, url.Values{"access_token": {access}})
	if a.status != http.StatusOK || !strings.Contains(a.body, appUserEmail) {
		t.Errorf("%d %s", a.status, a.body)
	}
	inURL := apps.PathUserinfo + "?access_token=" + access
	for name, a := range map[string]reply{
		"GET with the token in the URL":  env.sendBackendRequest(http.MethodGet, inURL, nil),
		"POST with the token in the URL": env.sendBackendRequest(http.MethodPost, inURL, url.Values{}),
		"invalid token": env.sendBackendRequest(http.MethodPost, apps.PathUserinfo,
			url.Values{"access_token": {"x"}}),
		"repeated token": env.sendBackendRequest(http.MethodPost, apps.PathUserinfo,
			url.Values{"access_token": {access, access}}),
	} {
		if a.status != http.StatusUnauthorized {
			t.Errorf("%s: status %d", name, a.status)
		}
	}
}
