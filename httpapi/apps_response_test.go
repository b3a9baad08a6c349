package httpapi_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/oidc/apps"
)

var (
	responseFormPattern = regexp.MustCompile(`<form id="response" method="post" action="([^"]*)">`)
	hiddenInputPattern  = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)">`)
)

// postedParams checks that the response is a page that posts a form to the given URI, and returns the form's fields.
func postedParams(t *testing.T, a reply, uri string) url.Values {
	t.Helper()
	form := responseFormPattern.FindStringSubmatch(a.body)
	if a.status != http.StatusOK || form == nil || html.UnescapeString(form[1]) != uri {
		t.Fatalf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
	values := make(url.Values)
	for _, input := range hiddenInputPattern.FindAllStringSubmatch(a.body, -1) {
		values.Add(input[1], html.UnescapeString(input[2]))
	}
	return values
}

func TestFormPost_deliversCode(t *testing.T) {
	env := newAppEnv(t, false)
	const state = `"><script>alert(1)</script>&amp; +`
	a := env.get(env.newSignedInBrowser(appUserEmail), env.authorizePath("response_mode", "form_post", "state", state))
	params := postedParams(t, a, shopCallback)
	if params.Get("state") != state || params.Get("iss") != env.server.URL+"/oidc" || strings.Contains(a.body, "<script>") {
		t.Errorf("the application receives %v", params)
	}
	if a.header.Get("Cache-Control") != "no-store" {
		t.Errorf("the page may be cached: %v", a.header)
	}
	if a := env.sendBackendRequest(http.MethodPost, apps.PathToken,
		tokenRequestForm(params.Get("code"))); a.status != http.StatusOK {
		t.Errorf("%d %s", a.status, a.body)
	}
}

func TestFormPost_resumesAfterSignInFromAnotherTab(t *testing.T) {
	env := newAppEnv(t, false)
	returnTo := env.startPendingRequest(env.newBrowser(), "response_mode", "form_post")
	b := env.newSignedInBrowser(appUserEmail)
	for name, a := range map[string]reply{
		"reload": env.get(b, "/login?return_to="+url.QueryEscape(returnTo)),
		"submit": env.do(b, http.MethodPost, "/login/start", url.Values{"email": {appUserEmail}, "return_to": {returnTo}}),
	} {
		if params := postedParams(t, a, shopCallback); params.Get("code") == "" || params.Get("state") != "the state" {
			t.Errorf("%s: the application receives %v", name, params)
		}
	}
}

func TestFormPost_deliversErrors(t *testing.T) {
	env := newAppEnv(t, false)
	for want, pairs := range map[string][]string{
		"login_required":            {"prompt", "none"},
		"invalid_scope":             {"scope", "profile"},
		"invalid_request":           {"state", strings.Repeat("s", 2001)},
		"unsupported_response_type": {"response_type", "token"},
	} {
		a := env.get(env.newBrowser(), env.authorizePath(append(pairs, "response_mode", "form_post")...))
		if params := postedParams(t, a, shopCallback); params.Get("error") != want || params.Has("code") {
			t.Errorf("the application receives %v, want %s", params, want)
		}
	}
}

func TestFormPost_neverPostsToUnregisteredURI(t *testing.T) {
	env := newAppEnv(t, false)
	a := env.get(env.newSignedInBrowser(appUserEmail),
		env.authorizePath("response_mode", "form_post", "redirect_uri", "https://evil.example/"))
	if a.status != http.StatusBadRequest || strings.Contains(a.body, "evil.example") {
		t.Errorf("%d %s", a.status, a.body)
	}
}

func TestFormPost_onlyApplicationMayFramePage(t *testing.T) {
	env := newAppEnv(t, false)
	for uri, want := range map[string]string{
		"https://app.example:8443/callback?tenant=1": "https://app.example:8443",
		"https://app.example;sandbox/callback":       "'none'",
	} {
		env.registerApp(env.app, shopSecret, "", uri)
		a := env.get(env.newBrowser(), env.authorizePath("response_mode", "form_post", "prompt", "none", "redirect_uri", uri))
		postedParams(t, a, uri)
		if policy := a.header.Get("Content-Security-Policy"); !strings.HasSuffix(policy, "; frame-ancestors "+want) ||
			a.header.Get("X-Frame-Options") != "" {
			t.Errorf("%s: %v", uri, a.header)
		}
	}
}

func TestFormPost_rejectsCustomScheme(t *testing.T) {
	env := newAppEnv(t, false)
	const uri = "com.example.app:/callback"
	env.registerApp(env.app, "", "", uri)
	a := env.get(env.newSignedInBrowser(appUserEmail), env.authorizePath("response_mode", "form_post", "redirect_uri", uri))
	if location := a.header.Get("Location"); !strings.HasPrefix(location, uri+"?error=invalid_request&") {
		t.Errorf("%d to %q", a.status, location)
	}
}
