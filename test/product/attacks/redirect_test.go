package attacks_test

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/attacks/redirect"
	"domicile/test/product/regiontest"
	"domicile/test/tier"
)

// returnURLInput describes an endpoint or parameter that accepts a return URL.
type returnURLInput struct {
	name string
	// submit returns the final redirect target, or the return URL embedded in the resulting page.
	submit       func(b *oidctest.Browser, target string) string
	stripsOrigin bool // whether absolute URLs on our own origin are reduced to their path
	maxLen       int  // maximum URL length in bytes; 0 means unlimited
}

// This test submits more than a thousand return URLs to the inputs that accept one, at both the start and the end of
// a sign-in. No URL may redirect the browser to another origin, and accepted URLs must be used unchanged.
func TestAttack45_preventsOpenRedirectsViaReturnURL(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	base := regiontest.MustParseURL(t, e.Server.URL+"/signin-oidc/x?code=y")
	all, stride := redirect.TargetURLs(e.Server.URL), tier.Count(4, 1)
	for n, g := range returnURLInputs(e, acme) {
		var targets []string // In the short form, each input gets every fourth URL.
		for i := n % stride; i < len(all); i += stride {
			targets = append(targets, all[i])
		}
		t.Run(g.name, func(t *testing.T) {
			e.T = t
			b := e.NewBrowser()
			if got := g.submit(b, "/projects/7?tab=b"); got != "/projects/7?tab=b" {
				t.Fatalf("a valid local path redirects to %q", got)
			}
			accepted := 0
			for _, target := range targets {
				if g.maxLen > 0 && len(target) > g.maxLen {
					continue
				}
				got := g.submit(b, target)
				if origin := redirect.Origin(base, got); origin != e.Server.URL {
					t.Errorf("%.200q leads to %q, %s", target, got, origin)
				}
				path := target
				if g.stripsOrigin {
					path = strings.TrimPrefix(path, e.Server.URL)
				}
				switch {
				case got == "/":
				case got != path:
					t.Errorf("%.200q became %q", target, got)
				case redirect.Origin(base, path) != e.Server.URL:
					t.Errorf("%.200q was accepted", target)
				default:
					accepted++
					checkStaysOnOrigin(e, b, base, got)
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
func checkStaysOnOrigin(e *regiontest.Env, b *oidctest.Browser, base *url.URL, target string) {
	e.T.Helper()
	for range 3 {
		if strings.HasPrefix(target, "/") {
			target = e.Server.URL + target
		}
		next := e.Get(b, target).Header.Get("Location")
		if next == "" {
			return
		}
		if origin := redirect.Origin(base, next); origin != e.Server.URL {
			e.T.Errorf("%q redirects to %q, origin %s", target, next, origin)
			return
		}
		target = next
	}
}

// returnURLInputs returns every input that accepts a return URL. If the URL is used only at the end of a sign-in, the
// input's submit function runs the whole sign-in.
func returnURLInputs(e *regiontest.Env, tn *regiontest.Tenant) []returnURLInput {
	finish := func(b *oidctest.Browser, page regiontest.Reply) string {
		location := e.Get(b, e.AuthenticateAtIdP(b, page.Header.Get("Location"), "alice@acme.example")).Header.Get("Location")
		if strings.HasPrefix(location, "/login/back/") { // long return URLs take an extra redirect
			location = e.Get(b, location).Header.Get("Location")
		}
		return location
	}
	query := func(path, name, target string) string { return path + "?" + url.Values{name: {target}}.Encode() }
	returnURLOf := func(page regiontest.Reply) string {
		// Extract the return_to parameter. The server encodes an absolute URL as a local path, so decode it if
		// necessary.
		returnTo := parseURLOrEmpty(page.Header.Get("Location")).Query().Get("return_to")
		if wrapped, ok := strings.CutPrefix(returnTo, "/auth/start?to="); ok {
			text, _ := base64.RawURLEncoding.DecodeString(wrapped)
			return string(text)
		}
		return returnTo
	}
	return []returnURLInput{
		{name: "form", submit: func(b *oidctest.Browser, target string) string {
			_, page := e.StartSignIn(b, url.Values{"email": {"alice@acme.example"}, "return_to": {target}})
			return finish(b, page)
		}},
		{name: "IdP-initiated sign-in", stripsOrigin: true, submit: func(b *oidctest.Browser, target string) string {
			return finish(b,
				e.SendCrossSiteRequest(b, http.MethodGet, "/login/initiate/"+string(tn.Connection),
					url.Values{"target_link_uri": {target}}))
		}},
		{
			name: "callback of a sign-in started by a faulty node", maxLen: 2 << 10,
			submit: func(b *oidctest.Browser, target string) string {
				callback := e.ObtainCallbackURL(b, "alice@acme.example", "/")
				overwriteReturnURL(e, b, target)
				return e.Get(b, callback).Header.Get("Location")
			},
		},
		{name: "page", submit: func(b *oidctest.Browser, target string) string {
			return regiontest.ExtractReturnTo(e.Get(b, query("/login", "return_to", target)))
		}},
		{name: "page of an organization", submit: func(b *oidctest.Browser, target string) string {
			return regiontest.ExtractReturnTo(e.Get(b, query("/login/"+tn.Slug, "return_to", target)))
		}},
		{name: "local sign-in page", submit: func(b *oidctest.Browser, target string) string {
			return regiontest.ExtractReturnTo(e.Get(b, query("/login/local", "return_to", target)))
		}},
		{name: "proxy, signed out", submit: func(b *oidctest.Browser, target string) string {
			return returnURLOf(e.Get(b, query("/auth/start", "rd", target)))
		}},
		{name: "proxy, signed out, encoded URL", submit: func(b *oidctest.Browser, target string) string {
			return returnURLOf(e.Get(b, "/auth/start?to="+base64.RawURLEncoding.EncodeToString([]byte(target))))
		}},
		{name: "proxy, signed in", submit: func(b *oidctest.Browser, target string) string {
			if len(e.CookiesMatching(b, "domicile_session")) == 0 {
				e.SignIn(b, "alice@acme.example")
			}
			return e.Get(b, query("/auth/start", "rd", target)).Header.Get("Location")
		}},
	}
}

// overwriteReturnURL replaces the return URL in the browser's transaction cookie. The browser must have exactly one
// pending sign-in. This simulates a buggy node that stored the URL without validating it.
func overwriteReturnURL(e *regiontest.Env, b *oidctest.Browser, target string) {
	e.T.Helper()
	cookies := e.CookiesMatching(b, "domicile_tx_")
	if len(cookies) != 1 {
		e.T.Fatalf("got %d pending sign-ins, want 1", len(cookies))
	}
	cookie, box := cookies[0], e.Parts.Keyring.Box("login transaction", regiontest.Identity.Region, regiontest.Identity.Cluster)
	sealed, err := base64.RawURLEncoding.DecodeString(cookie.Value)
	if err != nil {
		e.T.Fatal(err)
	}
	plain, err := box.Open(nil, sealed, []byte(cookie.Name))
	if err != nil {
		e.T.Fatal(err)
	}
	var transaction map[string]any
	if err := json.Unmarshal(plain, &transaction); err != nil || transaction["to"] != "/" {
		e.T.Fatalf("%v in %s", err, plain)
	}
	transaction["to"] = target
	if plain, err = json.Marshal(transaction); err != nil {
		e.T.Fatal(err)
	}
	cookie.Value = base64.RawURLEncoding.EncodeToString(box.Seal(nil, plain, []byte(cookie.Name)))
	cookie.Path, cookie.Secure = "/", true
	b.SetCookies(e.ServerURL(), cookies)
}

// An application's redirect URI and post-logout redirect URI must exactly match a registered URI.
func TestAttack45_applicationURIsMustMatchExactly(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	registered := []string{regiontest.ShopLogoutURI, "https://shop.example/"}
	b := env.NewBrowser()
	base := regiontest.MustParseURL(t, env.Server.URL+apps.PathLogout)
	externalRedirect := func(a regiontest.Reply) string {
		location := a.Header.Get("Location")
		if location == "" || redirect.Origin(base, location) == env.Server.URL {
			return ""
		}
		return location
	}
	if got := externalRedirect(env.Get(b,
		apps.PathLogout+"?client_id=shop&post_logout_redirect_uri="+
			url.QueryEscape(regiontest.ShopLogoutURI))); got != regiontest.ShopLogoutURI {
		t.Fatalf("the registered address leads to %q", got)
	}
	for _, target := range redirect.TargetURLs("https://shop.example") {
		form := url.Values{"client_id": {"shop"}, "post_logout_redirect_uri": {target}}
		for name, a := range map[string]regiontest.Reply{
			"logout":           env.Get(b, apps.PathLogout+"?"+form.Encode()),
			"confirmed logout": env.Do(b, http.MethodPost, apps.PathLogout, regiontest.WithOverrides(form, "confirm", "yes")),
		} {
			if got := externalRedirect(a); got != "" && !(got == target && slices.Contains(registered, got)) {
				t.Errorf("%s: %.200q leads to %q", name, target, got)
			}
		}
		if got := externalRedirect(env.Get(b, env.AuthorizePath("redirect_uri", target))); got != "" {
			t.Errorf("authorization: %.200q leads to %q", target, got)
		}
	}
}
