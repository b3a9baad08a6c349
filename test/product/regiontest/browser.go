package regiontest

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"domicile/oidc/oidctest"
)

// NewBrowser returns a browser without cookies that trusts the region's certificate.
func (e *Env) NewBrowser() *oidctest.Browser {
	return oidctest.NewBrowser(e.transport)
}

// Do sends a request from the browser. A POST is sent as a same-origin form submission.
func (e *Env) Do(b *oidctest.Browser, method, target string, form url.Values, header ...string) Reply {
	e.T.Helper()
	if method == http.MethodPost {
		header = append([]string{"Content-Type", FormType, "Sec-Fetch-Site", "same-origin"}, header...)
	}
	return e.RoundTrip(b.Do, e.NewRequest(method, target, form.Encode(), header...))
}

// Get opens a URL in the browser. It does not follow redirects.
func (e *Env) Get(b *oidctest.Browser, target string) Reply {
	e.T.Helper()
	return e.Do(b, http.MethodGet, target, nil)
}

// CookiesMatching returns the browser's cookies whose names contain the given substring.
func (e *Env) CookiesMatching(b *oidctest.Browser, part string) []*http.Cookie {
	return slices.DeleteFunc(b.Cookies(e.ServerURL()), func(c *http.Cookie) bool { return !strings.Contains(c.Name, part) })
}

// CloneBrowser returns a new browser with a copy of the given browser's cookies. A test can use the copy to resend
// cookies that a refused sign-in has deleted.
func (e *Env) CloneBrowser(b *oidctest.Browser) *oidctest.Browser {
	clone := e.NewBrowser()
	clone.SetCookies(e.ServerURL(), e.CookiesMatching(b, ""))
	return clone
}

// PlantCookie sets a cookie in the browser, as a sibling host or an attacker with physical access could.
func (e *Env) PlantCookie(b *oidctest.Browser, name, value string) {
	b.SetCookies(e.ServerURL(), []*http.Cookie{{Name: name, Value: value, Path: "/", Secure: true}})
}

// SendCrossSiteRequest sends a cross-site request, as a browser does when it comes from the identity provider's site.
func (e *Env) SendCrossSiteRequest(b *oidctest.Browser, method, target string, form url.Values) Reply {
	e.T.Helper()
	if method == http.MethodGet && len(form) > 0 {
		target += "?" + form.Encode()
		form = nil
	}
	return e.Do(b, method, target, form, "Sec-Fetch-Site", "cross-site", "Origin", "https://idp.example")
}
