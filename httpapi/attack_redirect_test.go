package httpapi_test

import (
	"encoding/base64"
	"encoding/json"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/attacks/redirect"
)

// returnURLInput describes an endpoint or parameter that accepts a return URL.
type returnURLInput struct {
	name string
	// submit returns the final redirect target, or the return URL embedded in the resulting page.
	submit       func(b *oidctest.Browser, target string) string
	stripsOrigin bool // whether absolute URLs on our own origin are reduced to their path
	maxLen       int  // maximum URL length in bytes; 0 means unlimited
}

// This test submits more than a thousand return URLs to every input that accepts one, at both the start and the end of
// a sign-in. No URL may redirect the browser to another origin, and accepted URLs must be used unchanged.
func TestAttack45_preventsOpenRedirectsViaReturnURL(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	base := mustParseURL(t, e.server.URL+"/signin-oidc/x?code=y")
	targets := redirect.TargetURLs(e.server.URL)
	for _, g := range e.returnURLInputs(acme) {
		t.Run(g.name, func(t *testing.T) {
			e.t = t
			b := oidctest.NewBrowser(&http.Transport{TLSClientConfig: e.clientTLSConfig()})
			if got := g.submit(b, "/projects/7?tab=b"); got != "/projects/7?tab=b" {
				t.Fatalf("a valid local path redirects to %q", got)
			}
			accepted := 0
			for _, target := range targets {
				if g.maxLen > 0 && len(target) > g.maxLen {
					continue
				}
				got := g.submit(b, target)
				if origin := redirect.Origin(base, got); origin != e.server.URL {
					t.Errorf("%.200q leads to %q, %s", target, got, origin)
				}
				path := target
				if g.stripsOrigin {
					path = strings.TrimPrefix(path, e.server.URL)
				}
				switch {
				case got == "/":
				case got != path:
					t.Errorf("%.200q became %q", target, got)
				case redirect.Origin(base, path) != e.server.URL:
					t.Errorf("%.200q was accepted", target)
				default:
					accepted++
					e.checkStaysOnOrigin(b, base, got)
				}
			}
			if accepted > len(targets)/10 {
				t.Errorf("%d of %d URLs were accepted", accepted, len(targets))
			}
		})
	}
}

// checkStaysOnOrigin opens an accepted URL and checks that any further redirects stay on our origin. The URL does not
// have to lead to an existing page.
func (e *testEnv) checkStaysOnOrigin(b *oidctest.Browser, base *url.URL, target string) {
	e.t.Helper()
	for range 3 {
		if strings.HasPrefix(target, "/") {
			target = e.server.URL + target
		}
		next := e.get(b, target).header.Get("Location")
		if next == "" {
			return
		}
		if origin := redirect.Origin(base, next); origin != e.server.URL {
			e.t.Errorf("%q redirects to %q, origin %s", target, next, origin)
			return
		}
		target = next
	}
}

// returnURLInputs returns every input that accepts a return URL. If the URL is used only at the end of a sign-in, the
// input's submit function runs the whole sign-in.
func (e *testEnv) returnURLInputs(tn *tenant) []returnURLInput {
	finish := func(b *oidctest.Browser, page reply) string {
		location := e.get(b, e.authenticateAtIdP(b, page.header.Get("Location"), "alice@acme.example")).header.Get("Location")
		if strings.HasPrefix(location, "/login/back/") { // long return URLs take an extra redirect
			location = e.get(b, location).header.Get("Location")
		}
		return location
	}
	query := func(path, name, target string) string { return path + "?" + url.Values{name: {target}}.Encode() }
	returnURLOf := func(page reply) string {
		// Extract the return_to parameter. The server encodes an absolute URL as a local path, so decode it if
		// necessary.
		returnTo := parseURLOrEmpty(page.header.Get("Location")).Query().Get("return_to")
		if wrapped, ok := strings.CutPrefix(returnTo, "/auth/start?to="); ok {
			text, _ := base64.RawURLEncoding.DecodeString(wrapped)
			return string(text)
		}
		return returnTo
	}
	return []returnURLInput{
		{name: "form", submit: func(b *oidctest.Browser, target string) string {
			_, page := e.startSignIn(b, url.Values{"email": {"alice@acme.example"}, "return_to": {target}})
			return finish(b, page)
		}},
		{name: "IdP-initiated sign-in", stripsOrigin: true, submit: func(b *oidctest.Browser, target string) string {
			return finish(b,
				e.sendCrossSiteRequest(b, http.MethodGet, "/login/initiate/"+string(tn.connection),
					url.Values{"target_link_uri": {target}}))
		}},
		{
			name: "callback of a sign-in started by a faulty node", maxLen: 2 << 10,
			submit: func(b *oidctest.Browser, target string) string {
				callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
				e.overwriteReturnURL(b, target)
				return e.get(b, callback).header.Get("Location")
			},
		},
		{name: "page", submit: func(b *oidctest.Browser, target string) string {
			return extractReturnTo(e.get(b, query("/login", "return_to", target)))
		}},
		{name: "page of an organization", submit: func(b *oidctest.Browser, target string) string {
			return extractReturnTo(e.get(b, query("/login/"+tn.slug, "return_to", target)))
		}},
		{name: "local sign-in page", submit: func(b *oidctest.Browser, target string) string {
			return extractReturnTo(e.get(b, query("/login/local", "return_to", target)))
		}},
		{name: "proxy, signed out", submit: func(b *oidctest.Browser, target string) string {
			return returnURLOf(e.get(b, query("/auth/start", "rd", target)))
		}},
		{name: "proxy, signed out, encoded URL", submit: func(b *oidctest.Browser, target string) string {
			return returnURLOf(e.get(b, "/auth/start?to="+base64.RawURLEncoding.EncodeToString([]byte(target))))
		}},
		{name: "proxy, signed in", submit: func(b *oidctest.Browser, target string) string {
			if len(e.cookiesMatching(b, "domicile_session")) == 0 {
				e.signIn(b, "alice@acme.example")
			}
			return e.get(b, query("/auth/start", "rd", target)).header.Get("Location")
		}},
	}
}

var returnToFieldPattern = regexp.MustCompile(`name="return_to" value="([^"]*)"`)

// extractReturnTo returns the value of the page's return_to field, or the default "/" if the page has none.
func extractReturnTo(page reply) string {
	if found := returnToFieldPattern.FindStringSubmatch(page.body); found != nil {
		return html.UnescapeString(found[1])
	}
	return "/"
}

// overwriteReturnURL replaces the return URL in the browser's transaction cookie. The browser must have exactly one
// pending sign-in. This simulates a buggy node that stored the URL without validating it.
func (e *testEnv) overwriteReturnURL(b *oidctest.Browser, target string) {
	e.t.Helper()
	cookies := e.cookiesMatching(b, "domicile_tx_")
	if len(cookies) != 1 {
		e.t.Fatalf("got %d pending sign-ins, want 1", len(cookies))
	}
	cookie, box := cookies[0], e.parts.Keyring.Box("login transaction", testIdentity.Region, testIdentity.Cluster)
	sealed, err := base64.RawURLEncoding.DecodeString(cookie.Value)
	if err != nil {
		e.t.Fatal(err)
	}
	plain, err := box.Open(nil, sealed, []byte(cookie.Name))
	if err != nil {
		e.t.Fatal(err)
	}
	var transaction map[string]any
	if err := json.Unmarshal(plain, &transaction); err != nil || transaction["to"] != "/" {
		e.t.Fatalf("%v in %s", err, plain)
	}
	transaction["to"] = target
	if plain, err = json.Marshal(transaction); err != nil {
		e.t.Fatal(err)
	}
	cookie.Value = base64.RawURLEncoding.EncodeToString(box.Seal(nil, plain, []byte(cookie.Name)))
	cookie.Path, cookie.Secure = "/", true
	b.SetCookies(e.serverURL(), cookies)
}

// An application's redirect URI and post-logout redirect URI must exactly match a registered URI.
func TestAttack45_applicationURIsMustMatchExactly(t *testing.T) {
	env := newAppEnv(t, false)
	registered := []string{shopLogoutURI, "https://shop.example/"}
	b := oidctest.NewBrowser(&http.Transport{TLSClientConfig: env.clientTLSConfig()})
	base := mustParseURL(t, env.server.URL+apps.PathLogout)
	externalRedirect := func(a reply) string {
		location := a.header.Get("Location")
		if location == "" || redirect.Origin(base, location) == env.server.URL {
			return ""
		}
		return location
	}
	if got := externalRedirect(env.get(b,
		apps.PathLogout+"?client_id=shop&post_logout_redirect_uri="+url.QueryEscape(shopLogoutURI))); got != shopLogoutURI {
		t.Fatalf("the registered address leads to %q", got)
	}
	for _, target := range redirect.TargetURLs("https://shop.example") {
		form := url.Values{"client_id": {"shop"}, "post_logout_redirect_uri": {target}}
		for name, a := range map[string]reply{
			"logout":           env.get(b, apps.PathLogout+"?"+form.Encode()),
			"confirmed logout": env.do(b, http.MethodPost, apps.PathLogout, withOverrides(form, "confirm", "yes")),
		} {
			if got := externalRedirect(a); got != "" && !(got == target && slices.Contains(registered, got)) {
				t.Errorf("%s: %.200q leads to %q", name, target, got)
			}
		}
		if got := externalRedirect(env.get(b, env.authorizePath("redirect_uri", target))); got != "" {
			t.Errorf("authorization: %.200q leads to %q", target, got)
		}
	}
}
