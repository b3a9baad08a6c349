package httpapi_test

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// sendCallback sends the callback request, either as a GET after the identity provider's redirect or as a cross-site
// form POST.
func (e *testEnv) sendCallback(b *oidctest.Browser, callback, method string) reply {
	e.t.Helper()
	if method == http.MethodGet {
		return e.get(b, callback)
	}
	u, err := url.Parse(callback)
	if err != nil {
		e.t.Fatal(err)
	}
	values := u.Query()
	u.RawQuery = ""
	a := e.do(b, method, u.String(), values, "Sec-Fetch-Site", "cross-site", "Origin", "https://idp.example")
	if next := a.header.Get("Location"); strings.HasPrefix(next, "/signin-oidc") {
		// A POST without the transaction cookie is redirected to a GET.
		return e.get(b, next)
	}
	return a
}

// deletesCookie reports whether the response deletes the named cookie.
func (r reply) deletesCookie(name string) bool {
	for _, header := range r.header.Values("Set-Cookie") {
		cookie, err := http.ParseSetCookie(header)
		if err == nil && cookie.Name == name && cookie.MaxAge < 0 && cookie.Value == "" && cookie.Path == "/" &&
			cookie.Secure && cookie.HttpOnly {
			return true
		}
	}
	return false
}

// A failed callback invalidates the pending sign-in, but only if the request includes the transaction cookie.
func TestSignIn_failedCallbackConsumesTransaction(t *testing.T) {
	for name, test := range map[string]struct {
		method string
		shared bool
	}{
		"query": {http.MethodGet, false}, "form": {http.MethodPost, false},
		"query, shared address": {http.MethodGet, true}, "form, shared address": {http.MethodPost, true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newTestEnv(t, false)
			acme := e.addTenant("acme", "acme.example")
			acme.settings.SharedRedirect = test.shared
			acme.putConnection(true)
			acme.provider.SetClient(oidctest.Client{
				ID: "client-acme", Secret: "client secret of acme",
				RedirectURIs: []string{e.server.URL + "/signin-oidc", e.server.URL + "/signin-oidc/" + string(acme.connection)},
			})
			acme.addProvisionedUser("sub-alice", "alice@acme.example")
			acme.configureIdP("", oidctest.CodeReusable, oidctest.NonceOther)
			b, outsider := e.newBrowser(), e.newBrowser()
			callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
			cookie := e.cookiesMatching(b, "domicile_tx_")[0]

			page := e.sendCallback(outsider, callback, test.method)
			e.wantRefusal(outsider, page, oidc.ReasonTransactionMissing)
			if page.deletesCookie(cookie.Name) {
				t.Errorf("the response to another browser deletes the cookie: %q", page.header.Values("Set-Cookie"))
			}

			page = e.sendCallback(b, callback, test.method)
			e.wantRefusal(b, page, oidc.ReasonTokenNonce)
			if !page.deletesCookie(cookie.Name) || len(e.cookiesMatching(b, "domicile_tx_")) != 0 {
				t.Errorf("the transaction cookie was not deleted: %q", page.header.Values("Set-Cookie"))
			}
			// Resending the cookie fails, even though the identity provider would now return a valid token.
			acme.configureIdP("", oidctest.CodeReusable)
			acme.provider.ResetRequests()
			b.SetCookies(e.serverURL(), []*http.Cookie{{Name: cookie.Name, Value: cookie.Value, Path: "/", Secure: true}})
			page = e.sendCallback(b, callback, test.method)
			e.wantRefusal(b, page, oidc.ReasonReplayed)
			if !isSignInRetryRedirect(page) {
				t.Errorf("the browser has no session, but was not redirected to a new sign-in: %d\n%s", page.status, page.body)
			}
			if n := acme.provider.CountRequests(oidctest.EndpointToken); n != 0 || !page.deletesCookie(cookie.Name) {
				t.Errorf("%d requests to the token endpoint, %q", n, page.header.Values("Set-Cookie"))
			}
			if done := e.signIn(b, "alice@acme.example"); done.status != http.StatusSeeOther {
				t.Errorf("the next sign-in: %d", done.status)
			}
		})
	}
}

// A node does not know which authorization codes other nodes have redeemed. Replaying a callback on another node still
// fails, because the identity provider accepts each code only once.
func TestCrossNodeReplay_isRejectedByIdP(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.configureIdP("", oidctest.NonceOther)
	b := e.newBrowser()
	callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
	cookie := e.cookiesMatching(b, "domicile_tx_")[0]
	e.wantRefusal(b, e.get(b, callback), oidc.ReasonTokenNonce)
	acme.configureIdP("")
	e.activeNode.Store(1)
	b.SetCookies(e.serverURL(), []*http.Cookie{{Name: cookie.Name, Value: cookie.Value, Path: "/", Secure: true}})
	e.wantRefusal(b, e.get(b, callback), oidc.ReasonExchange)
}

// After a temporary failure, the same callback can be retried only if the code has not been used yet.
func TestSignIn_allowsRetryOnlyIfCodeIsUnused(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
	cookie := e.cookiesMatching(b, "domicile_tx_")[0].Name
	e.ledger.SetUnavailable(true)
	if page := e.get(b, callback); page.status != http.StatusServiceUnavailable || page.deletesCookie(cookie) {
		t.Errorf("cut off: %d %q", page.status, page.header.Values("Set-Cookie"))
	}
	e.ledger.SetUnavailable(false)
	e.ledger.SetBeforeApplyHook(func(c command.Command) error {
		if _, opens := c.Payload.(*command.OpenSession); opens {
			return directory.Unavailable(time.Second, errors.New("an election"), "no leader")
		}
		return nil
	})
	if page := e.get(b, callback); page.status != http.StatusServiceUnavailable || !page.deletesCookie(cookie) {
		t.Errorf("when the session cannot be opened: %d %q", page.status, page.header.Values("Set-Cookie"))
	}
	e.ledger.SetBeforeApplyHook(nil)
	if done := e.signIn(b, "alice@acme.example"); done.status != http.StatusSeeOther {
		t.Errorf("the next sign-in: %d", done.status)
	}
}
