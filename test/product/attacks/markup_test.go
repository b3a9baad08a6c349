package attacks_test

import (
	"html"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// checkSecurityHeaders checks that a page's headers forbid embedding it in a frame, and prevent injected content from
// running. If allowScripts is true, the policy must allow our own scripts.
func checkSecurityHeaders(e *regiontest.Env, a regiontest.Reply, what string, allowScripts bool) {
	e.T.Helper()
	policy := map[string]string{}
	for directive := range strings.SplitSeq(a.Header.Get("Content-Security-Policy"), ";") {
		name, sources, _ := strings.Cut(strings.TrimSpace(directive), " ")
		if _, twice := policy[name]; twice {
			e.T.Errorf("%s: duplicate directive %s", what, name)
		}
		policy[name] = sources
	}
	want := map[string]string{
		"default-src": "'none'", "style-src": "'self'", "img-src": "'self'", "form-action": "'self' https:",
		"frame-ancestors": "'none'", "base-uri": "'none'",
	}
	if e.Parts.Dev {
		want["form-action"] += " http:"
	}
	if allowScripts {
		want["script-src"] = "'self'"
	}
	for name, sources := range want {
		if policy[name] != sources {
			e.T.Errorf("%s: %s is %q, want %q", what, name, policy[name], sources)
		}
	}
	if len(policy) != len(want) {
		e.T.Errorf("%s: policy %v", what, policy)
	}
	if a.Header.Get("X-Content-Type-Options") != "nosniff" || a.Header.Get("X-Frame-Options") != "DENY" ||
		!strings.HasPrefix(a.Header.Get("Content-Type"), "text/html; charset=utf-8") {
		e.T.Errorf("%s: headers %v", what, a.Header)
	}
}

// With just-in-time provisioning, a user's name comes from a claim, which may contain markup. Pages must escape the
// name. As a second line of defense, the Content Security Policy must keep any markup from running.
func TestAttack48_claimsAreEscapedOnPages(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.Settings.JustInTime = true
	acme.PutConnection(true)
	for i, name := range []string{
		`<img src=x onerror=alert(1)>`, `</h1><script>alert(1)</script>`, `"><svg/onload=alert(1)>`, `{{.Frame}}`,
		`<!--`, `&lt;b&gt;`,
		"<b>\u202e bidi</b>",
	} {
		subject := "sub-" + string(rune('a'+i))
		email := subject + "@acme.example"
		acme.AddIdPUser(subject, email, map[string]any{"name": name})
		b := e.NewBrowser()
		if done := e.SignIn(b, email); done.Status != http.StatusSeeOther {
			t.Fatalf("%q: %d %v", name, done.Status, e.Logs.LastEntry("sign-in refused"))
		}
		home := e.Get(b, "/")
		wantName := strings.ReplaceAll(name, "\u202e", "") // bidirectional override characters are removed
		if home.Status != http.StatusOK || !strings.Contains(home.Body, "<h1>"+html.EscapeString(wantName)+"</h1>") {
			t.Errorf("%q is not displayed as text: %d\n%s", name, home.Status, home.Body)
		}
		checkSecurityHeaders(e, home, "home", true) // our own script shows times in the reader's time zone
		if a := e.Get(b, "/api/v1/session"); !strings.HasPrefix(a.Header.Get("Content-Type"), "application/json") ||
			a.Header.Get("X-Content-Type-Options") != "nosniff" || strings.ContainsAny(a.Body, "<>") {
			t.Errorf("session: %v\n%s", a.Header, a.Body)
		}
	}
	markup := url.QueryEscape(`"><script>alert(1)</script>`)
	anonymous := e.NewBrowser()
	for _, path := range []string{
		"/login", "/login/acme", "/login/" + markup, "/login?return_to=" + markup, "/login?error=" + markup, "/logout",
		"/" + markup,
		"/signin-oidc/" + markup + "?state=" + markup + "&error=" + markup, "/signin-oidc?error_description=" + markup,
	} {
		page := e.Get(anonymous, path)
		checkSecurityHeaders(e, page, path, false)
		if strings.Contains(page.Body, "<script") {
			t.Errorf("%s:\n%s", path, page.Body)
		}
	}
	acme.ConfigureIdP("", oidctest.ResponseError)
	b := e.NewBrowser()
	callback := e.ObtainCallbackURL(b, "sub-a@acme.example", "/")
	page := e.Get(b, callback)
	e.WantRefusal(b, page, oidc.ReasonProviderRefused)
	checkSecurityHeaders(e, page, "the provider's error", false)
	if description := regiontest.MustParseURL(t, callback).Query().Get("error_description"); !strings.Contains(description,
		"<script>") ||
		slices.ContainsFunc(strings.FieldsFunc(description, func(r rune) bool {
			return strings.ContainsRune("<>/", r)
		}), func(part string) bool {
			return len(part) > 6 && strings.Contains(page.Body, part)
		}) {
		t.Errorf("the page must not repeat the identity provider's error description %q:\n%s", description, page.Body)
	}
}
