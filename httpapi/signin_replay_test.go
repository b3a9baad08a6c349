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
func (w *testEnv) sendCallback(b *oidctest.Browser, callback, method string) reply {
	w.t.Helper()
	if method == http.MethodGet {
		return w.get(b, callback)
	}
	u, err := url.Parse(callback)
	if err != nil {
		w.t.Fatal(err)
	}
	values := u.Query()
	u.RawQuery = ""
	a := w.do(b, method, u.String(), values, "Sec-Fetch-Site", "cross-site", "Origin", "https://idp.example")
	if next := a.header.Get("Location"); strings.HasPrefix(next, "/signin-oidc") {
		// a POST without the transaction cookie is redirected to a GET
		return w.get(b, next)
	}
	return a
}

// deletesCookie reports whether the response deletes the named cookie.
func (v reply) deletesCookie(name string) bool {
	for _, header := range v.header.Values("Set-Cookie") {
		cookie, err := http.ParseSetCookie(header)
		if err == nil && cookie.Name == name && cookie.MaxAge < 0 && cookie.Value == "" && cookie.Path == "/" &&
			cookie.Secure && cookie.HttpOnly {
			return true
		}
	}
	return false
}

// A failed callback consumes the sign-in transaction, but only if the request has the transaction cookie.
func TestSignIn_failedCallbackConsumesTransaction(t *testing.T) {
	for name, test := range map[string]struct {
		method string
		shared bool
	}{
		"query": {http.MethodGet, false}, "form": {http.MethodPost, false},
		"query, shared address": {http.MethodGet, true}, "form, shared address": {http.MethodPost, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t, false)
			acme := w.addTenant("acme", "acme.example")
			acme.settings.SharedRedirect = test.shared
			acme.putConnection(true)
			acme.provider.SetClient(oidctest.Client{
				ID: "client-acme", Secret: "client secret of acme",
				RedirectURIs: []string{w.server.URL + "/signin-oidc", w.server.URL + "/signin-oidc/" + string(acme.connection)},
			})
			acme.addProvisionedUser("sub-alice", "alice@acme.example")
			acme.configureIdP("", oidctest.CodeReusable, oidctest.NonceOther)
			b, outsider := w.browser(), w.browser()
			callback := w.signInUntilCallback(b, "alice@acme.example", "/")
			cookie := w.cookies(b, "domicile_tx_")[0]

			page := w.sendCallback(outsider, callback, test.method)
			w.wantRefusal(outsider, page, oidc.ReasonTransactionMissing)
			if page.deletesCookie(cookie.Name) {
				t.Errorf("the response to another browser deletes the cookie: %q", page.header.Values("Set-Cookie"))
			}

			page = w.sendCallback(b, callback, test.method)
			w.wantRefusal(b, page, oidc.ReasonTokenNonce)
			if !page.deletesCookie(cookie.Name) || len(w.cookies(b, "domicile_tx_")) != 0 {
				t.Errorf("the transaction cookie was not deleted: %q", page.header.Values("Set-Cookie"))
			}
			// Resending the cookie fails, even though the identity provider would now return a valid token.
			acme.configureIdP("", oidctest.CodeReusable)
			acme.provider.ResetRequests()
			b.SetCookies(w.serverURL(), []*http.Cookie{{Name: cookie.Name, Value: cookie.Value, Path: "/", Secure: true}})
			page = w.sendCallback(b, callback, test.method)
			w.wantRefusal(b, page, oidc.ReasonReplayed)
			if !startsNewAttempt(page) {
				t.Errorf("the browser has no session, but was not redirected to a new sign-in: %d\n%s", page.status, page.body)
			}
			if n := acme.provider.Count(oidctest.EndpointToken); n != 0 || !page.deletesCookie(cookie.Name) {
				t.Errorf("%d requests to the token endpoint, %q", n, page.header.Values("Set-Cookie"))
			}
			if done := w.signIn(b, "alice@acme.example"); done.status != http.StatusSeeOther {
				t.Errorf("the next sign-in: %d", done.status)
			}
		})
	}
}

// A node does not know which codes another node has sent to the identity provider. A replay on another node fails
// because the identity provider accepts each code only once.
func TestSignIn_idpRejectsCodeUsedOnAnotherNode(t *testing.T) {
	w := newTestEnv(t, false)
	acme := w.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.configureIdP("", oidctest.NonceOther)
	b := w.browser()
	callback := w.signInUntilCallback(b, "alice@acme.example", "/")
	cookie := w.cookies(b, "domicile_tx_")[0]
	w.wantRefusal(b, w.get(b, callback), oidc.ReasonTokenNonce)
	acme.configureIdP("")
	w.activeNode.Store(1)
	b.SetCookies(w.serverURL(), []*http.Cookie{{Name: cookie.Name, Value: cookie.Value, Path: "/", Secure: true}})
	w.wantRefusal(b, w.get(b, callback), oidc.ReasonExchange)
}

// After a temporary failure, the same callback can be retried only if the code has not been used yet.
func TestSignIn_allowsRetryOnlyIfCodeIsUnused(t *testing.T) {
	w := newTestEnv(t, false)
	acme := w.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	b := w.browser()
	callback := w.signInUntilCallback(b, "alice@acme.example", "/")
	cookie := w.cookies(b, "domicile_tx_")[0].Name
	w.ledger.SetUnavailable(true)
	if page := w.get(b, callback); page.status != http.StatusServiceUnavailable || page.deletesCookie(cookie) {
		t.Errorf("cut off: %d %q", page.status, page.header.Values("Set-Cookie"))
	}
	w.ledger.SetUnavailable(false)
	w.ledger.BeforeApply(func(c command.Command) error {
		if _, opens := c.Payload.(*command.OpenSession); opens {
			return directory.Unavailable(time.Second, errors.New("an election"), "no leader")
		}
		return nil
	})
	if page := w.get(b, callback); page.status != http.StatusServiceUnavailable || !page.deletesCookie(cookie) {
		t.Errorf("when the session cannot be opened: %d %q", page.status, page.header.Values("Set-Cookie"))
	}
	w.ledger.BeforeApply(nil)
	if done := w.signIn(b, "alice@acme.example"); done.status != http.StatusSeeOther {
		t.Errorf("the next sign-in: %d", done.status)
	}
}
