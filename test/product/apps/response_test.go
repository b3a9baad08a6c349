package apps_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/oidc/apps"
	"domicile/test/product/regiontest"
)

var (
	responseFormPattern = regexp.MustCompile(`<form id="response" method="post" action="([^"]*)">`)
	hiddenInputPattern  = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)">`)
)

// postedParams checks that the response is a page that posts a form to the given URI, and returns the form's fields.
func postedParams(t *testing.T, a regiontest.Reply, uri string) url.Values {
	t.Helper()
	form := responseFormPattern.FindStringSubmatch(a.Body)
	if a.Status != http.StatusOK || form == nil || html.UnescapeString(form[1]) != uri {
		t.Fatalf("%d to %q\n%s", a.Status, a.Header.Get("Location"), a.Body)
	}
	values := make(url.Values)
	for _, input := range hiddenInputPattern.FindAllStringSubmatch(a.Body, -1) {
		values.Add(input[1], html.UnescapeString(input[2]))
	}
	return values
}

func TestFormPost_deliversCode(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	const state = `"><script>alert(1)</script>&amp; +`
	a := env.Get(env.NewSignedInBrowser(regiontest.AppUserEmail), env.AuthorizePath("response_mode", "form_post", "state", state))
	params := postedParams(t, a, regiontest.ShopCallback)
	if params.Get("state") != state || params.Get("iss") != env.Server.URL+"/oidc" || strings.Contains(a.Body, "<script>") {
		t.Errorf("the application receives %v", params)
	}
	if a.Header.Get("Cache-Control") != "no-store" {
		t.Errorf("the page may be cached: %v", a.Header)
	}
	if a := env.SendBackendRequest(http.MethodPost, apps.PathToken,
		regiontest.TokenRequestForm(params.Get("code"))); a.Status != http.StatusOK {
		t.Errorf("%d %s", a.Status, a.Body)
	}
}

func TestFormPost_resumesAfterSignInFromAnotherTab(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	returnTo := env.StartPendingRequest(env.NewBrowser(), "response_mode", "form_post")
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	for name, a := range map[string]regiontest.Reply{
		"reload": env.Get(b, "/login?return_to="+url.QueryEscape(returnTo)),
		"submit": env.Do(b, http.MethodPost, "/login/start", url.Values{
			"email": {regiontest.AppUserEmail}, "return_to": {returnTo},
		}),
	} {
		if params := postedParams(t, a, regiontest.ShopCallback); params.Get("code") == "" || params.Get("state") != "the state" {
			t.Errorf("%s: the application receives %v", name, params)
		}
	}
}

func TestFormPost_deliversErrors(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	for want, pairs := range map[string][]string{
		"login_required":            {"prompt", "none"},
		"invalid_scope":             {"scope", "profile"},
		"invalid_request":           {"state", strings.Repeat("s", 2001)},
		"unsupported_response_type": {"response_type", "token"},
	} {
		a := env.Get(env.NewBrowser(), env.AuthorizePath(append(pairs, "response_mode", "form_post")...))
		if params := postedParams(t, a, regiontest.ShopCallback); params.Get("error") != want || params.Has("code") {
			t.Errorf("the application receives %v, want %s", params, want)
		}
	}
}

func TestFormPost_neverPostsToUnregisteredURI(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	a := env.Get(env.NewSignedInBrowser(regiontest.AppUserEmail),
		env.AuthorizePath("response_mode", "form_post", "redirect_uri", "https://evil.example/"))
	if a.Status != http.StatusBadRequest || strings.Contains(a.Body, "evil.example") {
		t.Errorf("%d %s", a.Status, a.Body)
	}
}

func TestFormPost_onlyApplicationMayFramePage(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	for uri, want := range map[string]string{
		"https://app.example:8443/callback?tenant=1": "https://app.example:8443",
		"https://app.example;sandbox/callback":       "'none'",
	} {
		env.RegisterApp(env.App, regiontest.ShopSecret, "", uri)
		a := env.Get(env.NewBrowser(), env.AuthorizePath("response_mode", "form_post", "prompt", "none", "redirect_uri", uri))
		postedParams(t, a, uri)
		if policy := a.Header.Get("Content-Security-Policy"); !strings.HasSuffix(policy, "; frame-ancestors "+want) ||
			a.Header.Get("X-Frame-Options") != "" {
			t.Errorf("%s: %v", uri, a.Header)
		}
	}
}

func TestFormPost_rejectsCustomScheme(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	const uri = "com.example.app:/callback"
	env.RegisterApp(env.App, "", "", uri)
	a := env.Get(env.NewSignedInBrowser(regiontest.AppUserEmail),
		env.AuthorizePath("response_mode", "form_post", "redirect_uri", uri))
	if location := a.Header.Get("Location"); !strings.HasPrefix(location, uri+"?error=invalid_request&") {
		t.Errorf("%d to %q", a.Status, location)
	}
}
