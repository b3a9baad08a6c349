package signin_test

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
	"domicile/test/product/regiontest"
)

// sendCallback sends the callback request, either as a GET after the identity provider's redirect or as a cross-site
// form POST.
func sendCallback(e *regiontest.Env, b *oidctest.Browser, callback, method string) regiontest.Reply {
	e.T.Helper()
	if method == http.MethodGet {
		return e.Get(b, callback)
	}
	u, err := url.Parse(callback)
	if err != nil {
		e.T.Fatal(err)
	}
	values := u.Query()
	u.RawQuery = ""
	a := e.Do(b, method, u.String(), values, "Sec-Fetch-Site", "cross-site", "Origin", "https://idp.example")
	if next := a.Header.Get("Location"); strings.HasPrefix(next, "/signin-oidc") {
		// A POST without the transaction cookie is redirected to a GET.
		return e.Get(b, next)
	}
	return a
}

// deletesCookie reports whether the response deletes the named cookie.
func deletesCookie(r regiontest.Reply, name string) bool {
	for _, header := range r.Header.Values("Set-Cookie") {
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
			e := regiontest.NewEnv(t, false)
			acme := e.AddTenant("acme", "acme.example")
			acme.Settings.SharedRedirect = test.shared
			acme.PutConnection(true)
			acme.Provider.SetClient(oidctest.Client{
				ID: "client-acme", Secret: "client secret of acme",
				RedirectURIs: []string{e.Server.URL + "/signin-oidc", e.Server.URL + "/signin-oidc/" + string(acme.Connection)},
			})
			acme.AddProvisionedUser("sub-alice", "alice@acme.example")
			acme.ConfigureIdP("", oidctest.CodeReusable, oidctest.NonceOther)
			b, outsider := e.NewBrowser(), e.NewBrowser()
			callback := e.ObtainCallbackURL(b, "alice@acme.example", "/")
			cookie := e.CookiesMatching(b, "domicile_tx_")[0]

			page := sendCallback(e, outsider, callback, test.method)
			e.WantRefusal(outsider, page, oidc.ReasonTransactionMissing)
			if deletesCookie(page, cookie.Name) {
				t.Errorf("the response to another browser deletes the cookie: %q", page.Header.Values("Set-Cookie"))
			}

			page = sendCallback(e, b, callback, test.method)
			e.WantRefusal(b, page, oidc.ReasonTokenNonce)
			if !deletesCookie(page, cookie.Name) || len(e.CookiesMatching(b, "domicile_tx_")) != 0 {
				t.Errorf("the transaction cookie was not deleted: %q", page.Header.Values("Set-Cookie"))
			}
			// Resending the cookie fails, even though the identity provider would now return a valid token.
			acme.ConfigureIdP("", oidctest.CodeReusable)
			acme.Provider.ResetRequests()
			b.SetCookies(e.ServerURL(), []*http.Cookie{{Name: cookie.Name, Value: cookie.Value, Path: "/", Secure: true}})
			page = sendCallback(e, b, callback, test.method)
			e.WantRefusal(b, page, oidc.ReasonReplayed)
			if !regiontest.IsSignInRetryRedirect(page) {
				t.Errorf("the browser has no session, but was not redirected to a new sign-in: %d\n%s", page.Status, page.Body)
			}
			if n := acme.Provider.CountRequests(oidctest.EndpointToken); n != 0 || !deletesCookie(page, cookie.Name) {
				t.Errorf("%d requests to the token endpoint, %q", n, page.Header.Values("Set-Cookie"))
			}
			if done := e.SignIn(b, "alice@acme.example"); done.Status != http.StatusSeeOther {
				t.Errorf("the next sign-in: %d", done.Status)
			}
		})
	}
}

// A node does not know which authorization codes other nodes have redeemed. Replaying a callback on another node still
// fails, because the identity provider accepts each code only once.
func TestCrossNodeReplay_isRejectedByIdP(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	acme.ConfigureIdP("", oidctest.NonceOther)
	b := e.NewBrowser()
	callback := e.ObtainCallbackURL(b, "alice@acme.example", "/")
	cookie := e.CookiesMatching(b, "domicile_tx_")[0]
	e.WantRefusal(b, e.Get(b, callback), oidc.ReasonTokenNonce)
	acme.ConfigureIdP("")
	e.ActiveNode.Store(1)
	b.SetCookies(e.ServerURL(), []*http.Cookie{{Name: cookie.Name, Value: cookie.Value, Path: "/", Secure: true}})
	e.WantRefusal(b, e.Get(b, callback), oidc.ReasonExchange)
}

// After a temporary failure, the same callback can be retried only if the code has not been used yet.
func TestSignIn_allowsRetryOnlyIfCodeIsUnused(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	b := e.NewBrowser()
	callback := e.ObtainCallbackURL(b, "alice@acme.example", "/")
	cookie := e.CookiesMatching(b, "domicile_tx_")[0].Name
	e.Ledger.SetUnavailable(true)
	if page := e.Get(b, callback); page.Status != http.StatusServiceUnavailable || deletesCookie(page, cookie) {
		t.Errorf("cut off: %d %q", page.Status, page.Header.Values("Set-Cookie"))
	}
	e.Ledger.SetUnavailable(false)
	e.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		if _, opens := c.Payload.(*command.OpenSession); opens {
			return directory.Unavailable(time.Second, errors.New("an election"), "no leader")
		}
		return nil
	})
	if page := e.Get(b, callback); page.Status != http.StatusServiceUnavailable || !deletesCookie(page, cookie) {
		t.Errorf("when the session cannot be opened: %d %q", page.Status, page.Header.Values("Set-Cookie"))
	}
	e.Ledger.SetBeforeApplyHook(nil)
	if done := e.SignIn(b, "alice@acme.example"); done.Status != http.StatusSeeOther {
		t.Errorf("the next sign-in: %d", done.Status)
	}
}
