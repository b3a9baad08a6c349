package signin_test

import (
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// newLogoutEnv returns a test region with the organization acme and its user Alice. The identity provider is configured
// for back-channel logout.
func newLogoutEnv(t *testing.T) (*regiontest.Env, *regiontest.Tenant) {
	t.Helper()
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	acme.RegisterLogoutURIs()
	return e, acme
}

// signInWithNewBrowser signs a user in with a new browser and returns that browser.
func signInWithNewBrowser(tn *regiontest.Tenant, email string) *oidctest.Browser {
	tn.Env.T.Helper()
	b := tn.Env.NewBrowser()
	if done := tn.Env.SignIn(b, email); done.Status != http.StatusSeeOther {
		tn.Env.T.Fatalf("sign-in of %s: %d\n%s", email, done.Status, done.Body)
	}
	tn.Env.WantSignedIn(b, true)
	return b
}

// idpSessionIDs returns the identity provider's session IDs for all sessions that were opened through the connection.
func idpSessionIDs(tn *regiontest.Tenant) []string {
	o, _ := tn.Env.Ledger.FSM.View().Organization(tn.ID)
	var list []string
	for session := range o.Sessions() {
		if session.Connection == tn.Connection {
			list = append(list, session.ProviderSID)
		}
	}
	return list
}

// sendLogoutToken posts a logout token to the connection's back-channel logout endpoint.
func sendLogoutToken(tn *regiontest.Tenant, token string) regiontest.Reply {
	tn.Env.T.Helper()
	return tn.Env.Send(http.MethodPost, tn.ConnectionURL("/backchannel-logout/"), regiontest.FormType,
		url.Values{"logout_token": {token}}.Encode())
}

// newLogoutToken returns a logout token that the tenant's identity provider has signed for the tenant's client.
func newLogoutToken(tn *regiontest.Tenant, sub, sid string, faults ...oidctest.Fault) string {
	tn.Env.T.Helper()
	tn.Provider.SetFaults(oidctest.Faults{Lasting: faults})
	defer tn.Provider.SetFaults(oidctest.Faults{})
	token, err := tn.Provider.LogoutToken("client-"+tn.Slug, sub, sid)
	if err != nil {
		tn.Env.T.Fatal(err)
	}
	return token
}

// If the browser has no session, logout succeeds even while the ledger is unavailable.
func TestAnonymousLogout_succeedsDuringLedgerOutage(t *testing.T) {
	e, acme := newLogoutEnv(t)
	b := signInWithNewBrowser(acme, "alice@acme.example")
	e.Ledger.SetUnavailable(true)
	if a := e.Do(e.NewBrowser(), http.MethodPost, "/logout", nil); a.Status != http.StatusSeeOther ||
		a.Header.Get("Location") != "/logout" {
		t.Errorf("%d to %q", a.Status, a.Header.Get("Location"))
	}
	if a := e.Do(b, http.MethodPost, "/logout", nil); a.Status != http.StatusServiceUnavailable {
		t.Errorf("with a session: %d", a.Status)
	}
}

// The subtests are named after modules in the OpenID Foundation's back-channel logout test plan for relying parties.
func TestOIDF_passesBackchannelLogoutPlan(t *testing.T) {
	e, acme := newLogoutEnv(t)
	t.Run("oidcc-client-test-rp-backchannel-rpinitlogout", func(t *testing.T) {
		e.T = t
		b := signInWithNewBrowser(acme, "alice@acme.example")
		other := e.NewBrowser() // this browser signs in to Domicile again with the same IdP session
		other.SetCookies(e.ServerURL(), e.CookiesMatching(b, "oidctest_"))
		if done := e.SignIn(other, "alice@acme.example"); done.Status != http.StatusSeeOther {
			t.Fatalf("second sign-in %d", done.Status)
		}
		if sids := idpSessionIDs(acme); len(sids) != 2 || sids[0] != sids[1] || sids[0] == "" {
			t.Fatalf("IdP session IDs = %q, want the same ID twice", sids)
		}
		logoutResp := e.Do(b, http.MethodPost, "/logout", nil)
		e.WantSignedIn(b, false)
		e.WantSignedIn(other, true)
		resp, trail, err := b.SignIn(t.Context(), logoutResp.Header.Get("Location"), "", "")
		if err != nil || resp.StatusCode != http.StatusOK || !strings.Contains(trail[len(trail)-1], directory.PathSignedOut) {
			t.Fatalf("after the provider's logout: %v at %q, %v", resp, trail, err)
		}
		e.WantSignedIn(other, false)
	})
	for module, fault := range map[string]oidctest.Fault{
		"oidcc-client-test-rp-backchannel-rpinitlogout-alg-none":    oidctest.LogoutAlgNone,
		"oidcc-client-test-rp-backchannel-rpinitlogout-no-event":    oidctest.LogoutNoEvent,
		"oidcc-client-test-rp-backchannel-rpinitlogout-with-nonce":  oidctest.LogoutNonce,
		"oidcc-client-test-rp-backchannel-rpinitlogout-wrong-alg":   oidctest.LogoutWrongAlg,
		"oidcc-client-test-rp-backchannel-rpinitlogout-wrong-aud":   oidctest.LogoutWrongAud,
		"oidcc-client-test-rp-backchannel-rpinitlogout-wrong-event": oidctest.LogoutWrongEvent,
		"oidcc-client-test-rp-backchannel-rpinitlogout-wrong-iss":   oidctest.LogoutWrongIss,
	} {
		t.Run(module, func(t *testing.T) {
			e.T = t
			b := signInWithNewBrowser(acme, "alice@acme.example")
			regiontest.WantJSONError(t, sendLogoutToken(acme, newLogoutToken(acme, "sub-alice", idpSessionIDs(acme)[0], fault)),
				http.StatusBadRequest, "invalid_request")
			e.WantSignedIn(b, true)
			e.Do(b, http.MethodPost, "/logout", nil)
		})
	}
}

// The subtests are named after modules in the OpenID Foundation's test plans for RP-initiated and front-channel logout.
func TestOIDF_passesRPInitiatedLogoutPlan(t *testing.T) {
	e, acme := newLogoutEnv(t)
	for module, change := range map[string]func(url.Values){
		"oidcc-client-test-rp-init-logout":             func(url.Values) {},
		"oidcc-client-test-rp-init-logout-other-state": func(q url.Values) { q.Set("state", "of-somebody-else") },
		"oidcc-client-test-rp-init-logout-no-state":    func(q url.Values) { q.Del("state") },
	} {
		t.Run(module, func(t *testing.T) {
			e.T = t
			b := signInWithNewBrowser(acme, "alice@acme.example")
			logoutResp := e.Do(b, http.MethodPost, "/logout", nil)
			e.WantSignedIn(b, false)
			location := regiontest.MustParseURL(t, logoutResp.Header.Get("Location"))
			query := location.Query()
			if logoutResp.Status != http.StatusSeeOther ||
				!strings.HasPrefix(location.String(), acme.Provider.Issuer()+"/logout?") ||
				query.Get("client_id") != "client-acme" ||
				query.Get("post_logout_redirect_uri") != e.Server.URL+directory.PathSignedOut ||
				len(query.Get("state")) < 43 || strings.Count(query.Get("id_token_hint"), ".") != 2 {
				t.Fatalf("%d to %s", logoutResp.Status, location)
			}
			if cookies := e.CookiesMatching(b, "domicile_logout"); len(cookies) != 1 || cookies[0].Value != query.Get("state") {
				t.Errorf("logout cookies = %v", cookies)
			}
			change(query)
			location.RawQuery = query.Encode()
			resp, trail, err := b.SignIn(t.Context(), location.String(), "", "")
			if err != nil || resp.StatusCode != http.StatusOK || len(trail) != 2 {
				t.Fatalf("back from the provider: %v at %q, %v", resp, trail, err)
			}
			body, _ := io.ReadAll(resp.Body)
			if !strings.Contains(string(body), "You are signed out") || len(e.CookiesMatching(b, "domicile_logout")) != 0 {
				t.Errorf("cookies %v\n%s", e.CookiesMatching(b, "domicile_logout"), body)
			}
			// The IdP session has ended too, so the identity provider asks for the password again.
			authURL, _ := e.StartSignIn(b, url.Values{"email": {"alice@acme.example"}})
			if page, _, err := b.SignIn(t.Context(), authURL, "alice@acme.example", "wrong"); err != nil ||
				page.StatusCode != http.StatusUnauthorized {
				t.Errorf("the identity provider returned %v, %v", page, err)
			}
		})
	}
	t.Run("oidcc-client-test-rp-frontchannel-rpinitlogout", func(t *testing.T) {
		e.T = t
		b := signInWithNewBrowser(acme, "alice@acme.example")
		a := sendFrontchannelLogout(e, acme, url.Values{"iss": {acme.Provider.Issuer()}, "sid": {idpSessionIDs(acme)[0]}})
		if a.Status != http.StatusOK || a.Header.Get("Cache-Control") != "no-store" || a.Header.Get("X-Frame-Options") != "" ||
			a.Header.Get("Content-Security-Policy") != "default-src 'none'; frame-ancestors "+acme.Provider.Issuer() {
			t.Errorf("%d %v", a.Status, a.Header)
		}
		e.WantSignedIn(b, false)
	})
}

// sendFrontchannelLogout simulates the request from an iframe on the identity provider's logout page. The request has no
// cookies.
func sendFrontchannelLogout(e *regiontest.Env, tn *regiontest.Tenant, query url.Values) regiontest.Reply {
	e.T.Helper()
	return e.Send(http.MethodGet, tn.ConnectionURL("/frontchannel-logout/")+"?"+query.Encode(), "", "")
}

// A logout token with a session ID ends that session. A token with only a subject ends all sessions that the subject
// opened through the connection. The request succeeds even if the token matches no session.
func TestBackchannelLogout_endsOnlyMatchingSessions(t *testing.T) {
	e, acme := newLogoutEnv(t)
	acme.AddProvisionedUser("sub-bob", "bob@acme.example")
	first := signInWithNewBrowser(acme, "alice@acme.example")
	second := signInWithNewBrowser(acme, "alice@acme.example")
	bob := signInWithNewBrowser(acme, "bob@acme.example")
	firstSID := ""
	for _, sid := range idpSessionIDs(acme) {
		if a := sendLogoutToken(acme, newLogoutToken(acme, "sub-nobody", sid)); a.Status != http.StatusOK {
			t.Errorf("session and subject that do not match: %d", a.Status)
		}
		if firstSID == "" {
			firstSID = sid // sessions are sorted by user and then by age
		}
	}
	e.WantSignedIn(first, true)
	a := sendLogoutToken(acme, newLogoutToken(acme, "", firstSID))
	if a.Status != http.StatusOK || a.Body != "" || a.Header.Get("Cache-Control") != "no-store" {
		t.Errorf("%d %q %v", a.Status, a.Body, a.Header)
	}
	e.WantSignedIn(first, false)
	e.WantSignedIn(second, true)
	if a := sendLogoutToken(acme, newLogoutToken(acme, "sub-alice", "")); a.Status != http.StatusOK {
		t.Errorf("by subject: %d", a.Status)
	}
	e.WantSignedIn(second, false)
	e.WantSignedIn(bob, true)
	if a := sendLogoutToken(acme, newLogoutToken(acme, "sub-alice", "sid-of-nobody")); a.Status != http.StatusOK {
		t.Errorf("unknown session ID: %d", a.Status)
	}
	if text := e.Logs.String(); strings.Contains(text, "sub-alice") || strings.Contains(text, firstSID) {
		t.Error("the logs contain a subject or an IdP session ID")
	}
}

// A logout token takes effect only once in the region, even if several nodes receive it at the same time. If the
// response is lost, a retry succeeds unless the user has signed in again in the meantime.
func TestBackchannelLogout_appliesTokenOnce(t *testing.T) {
	e, acme := newLogoutEnv(t)
	token := newLogoutToken(acme, "sub-alice", "")
	if a := sendLogoutToken(acme, token); a.Status != http.StatusOK {
		t.Fatalf("%d", a.Status)
	}
	e.ActiveNode.Store(1)
	if a := sendLogoutToken(acme, token); a.Status != http.StatusOK {
		t.Errorf("retry: %d", a.Status)
	}
	e.ActiveNode.Store(0)
	b := signInWithNewBrowser(acme, "alice@acme.example")
	regiontest.WantJSONError(t, sendLogoutToken(acme, token), http.StatusBadRequest, "invalid_request")
	e.WantSignedIn(b, true)
	same := []string{
		newLogoutToken(acme, "sub-alice", "", oidctest.LogoutSameJTI),
		newLogoutToken(acme, "sub-bob", "", oidctest.LogoutSameJTI),
	}
	acme.AddProvisionedUser("sub-bob", "bob@acme.example")
	bob := signInWithNewBrowser(acme, "bob@acme.example")
	statuses := make(chan int, 20)
	var group sync.WaitGroup
	for i := range cap(statuses) {
		group.Go(func() {
			e.ActiveNode.Store(int64(i % len(e.Nodes)))
			statuses <- sendLogoutToken(acme, same[i%2]).Status
		})
	}
	group.Wait()
	close(statuses)
	counts := make(map[int]int)
	for status := range statuses {
		counts[status]++
	}
	left := 0
	for _, b := range []*oidctest.Browser{b, bob} {
		if status, _ := e.FetchSession(b); status == http.StatusOK {
			left++
		}
	}
	// Only the user whose token arrived first is signed out. Requests with the other user's token must not succeed.
	if left != 1 || counts[http.StatusOK] != 10 || counts[http.StatusBadRequest] != 10 {
		t.Errorf("two tokens with the same jti: status counts are %v, and %d sessions remain", counts, left)
	}
}

// Requests without a well-formed logout token are rejected, as are tokens for a disabled connection. A valid token gets
// a 503 response during an outage, and is accepted afterward.
func TestBackchannelLogout_rejectsInvalidRequests(t *testing.T) {
	e, acme := newLogoutEnv(t)
	b := signInWithNewBrowser(acme, "alice@acme.example")
	address := acme.ConnectionURL("/backchannel-logout/")
	if a := e.Send(http.MethodGet, address+"?logout_token="+newLogoutToken(acme, "sub-alice", ""), "",
		""); a.Status != http.StatusMethodNotAllowed ||
		a.Header.Get("Allow") != http.MethodPost {
		t.Errorf("GET: %d, Allow %q", a.Status, a.Header.Get("Allow"))
	}
	validToken := newLogoutToken(acme, "sub-alice", "")
	validBody := url.Values{"logout_token": {validToken}}.Encode()
	for name, body := range map[string]string{
		"empty body":     "",
		"two tokens":     validBody + "&" + validBody,
		"no token":       "logout_token=",
		"not a JWT":      "logout_token=a.b.c",
		"two parts":      "logout_token=a.b",
		"over 32 KiB":    "logout_token=" + strings.Repeat("a", 16<<10) + "." + strings.Repeat("b", 16<<10) + ".c",
		"malformed form": "logout_token=%zz",
	} {
		t.Run(name, func(t *testing.T) {
			e.T = t
			regiontest.WantJSONError(t, e.Send(http.MethodPost, address, regiontest.FormType, body), http.StatusBadRequest,
				"invalid_request")
		})
	}
	e.T = t
	regiontest.WantJSONError(t, e.Send(http.MethodPost, address, "application/json", `{"logout_token":"`+validToken+`"}`),
		http.StatusBadRequest, "invalid_request")
	regiontest.WantJSONError(t, e.Send(http.MethodPost, address+"?"+validBody, regiontest.FormType, ""), http.StatusBadRequest,
		"invalid_request")
	regiontest.WantJSONError(t, e.Send(http.MethodPost, e.Server.URL+"/backchannel-logout/unknown", regiontest.FormType, validBody),
		http.StatusBadRequest, "invalid_request")
	regiontest.WantJSONError(t, e.Send(http.MethodPost, address, regiontest.FormType, "logout_token="+strings.Repeat("a", 65<<10)),
		http.StatusRequestEntityTooLarge, "invalid_request")

	e.Ledger.SetUnavailable(true)
	regiontest.WantJSONError(t, sendLogoutToken(acme, validToken), http.StatusServiceUnavailable, "temporarily_unavailable")
	e.Ledger.SetUnavailable(false)
	e.WantSignedIn(b, true)
	if a := sendLogoutToken(acme, validToken); a.Status != http.StatusOK {
		t.Errorf("the same token after the outage: %d", a.Status)
	}
	e.WantSignedIn(b, false)

	acme.PutConnection(false)
	regiontest.WantJSONError(t, sendLogoutToken(acme, newLogoutToken(acme, "sub-alice", "")), http.StatusBadRequest,
		"invalid_request")
}

// If a token cannot be verified because the identity provider is down, the response is a retryable error, not a
// permanent rejection.
func TestBackchannelLogout_isRetryableWhileProviderIsDown(t *testing.T) {
	e, acme := newLogoutEnv(t)
	token := newLogoutToken(acme, "sub-alice", "")
	acme.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.KeysFail, oidctest.DiscoveryFails}})
	regiontest.WantJSONError(t, sendLogoutToken(acme, token), http.StatusServiceUnavailable, "temporarily_unavailable")
	acme.Provider.SetFaults(oidctest.Faults{})
	e.Ledger.Advance(time.Minute)
	if a := sendLogoutToken(acme, token); a.Status != http.StatusOK {
		t.Errorf("once the provider is back: %d %s", a.Status, a.Body)
	}
}

func TestRevocation_endsSessionsOfSubject(t *testing.T) {
	e, acme := newLogoutEnv(t)
	acme.AddProvisionedUser("sub-bob", "bob@acme.example")
	issuer, root := acme.Provider.Issuer(), "root@acme.example"
	tests := []struct {
		name, subject string
		want          int
		ends          bool // whether Alice's sessions end
	}{
		{"iss_sub", `{"format":"iss_sub","iss":"` + issuer + `","sub":"sub-alice"}`, http.StatusNoContent, true},
		{"email", `{"format":"email","email":"Alice@acme.example"}`, http.StatusNoContent, true},
		{"opaque", `{"format":"opaque","id":"sub-alice"}`, http.StatusNoContent, true},
		{"another user", `{"format":"email","email":"bob@acme.example"}`, http.StatusNoContent, false},
		{"nobody", `{"format":"email","email":"nobody@acme.example"}`, http.StatusNotFound, false},
		{"root user", `{"format":"email","email":"` + root + `"}`, http.StatusUnprocessableEntity, false},
		{"unknown format", `{"format":"did","url":"did:x:y"}`, http.StatusBadRequest, false},
		{"malformed", `{"format":`, http.StatusBadRequest, false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			e.T = t
			first := signInWithNewBrowser(acme, "alice@acme.example")
			second := signInWithNewBrowser(acme, "alice@acme.example")
			status, err := acme.Provider.Revoke(t.Context(), "client-acme", acme.ConnectionURL("/revoke/"), test.subject)
			if err != nil || status != test.want {
				t.Errorf("status %d, want %d, %v", status, test.want, err)
			}
			e.WantSignedIn(first, !test.ends)
			e.WantSignedIn(second, !test.ends)
			e.Do(first, http.MethodPost, "/logout", nil)
			e.Do(second, http.MethodPost, "/logout", nil)
		})
	}
	e.T = t
	if text := e.Logs.String(); strings.Contains(text, "alice@") || strings.Contains(text, "sub-alice") ||
		strings.Contains(text, root) {
		t.Error("the logs contain personal data")
	}
}

func TestRevocation_rejectsInvalidRequests(t *testing.T) {
	e, acme := newLogoutEnv(t)
	b := signInWithNewBrowser(acme, "alice@acme.example")
	address := acme.ConnectionURL("/revoke/")
	body := `{"sub_id":{"format":"email","email":"alice@acme.example"}}`
	token, err := acme.Provider.RevocationToken("client-acme", address)
	if err != nil {
		t.Fatal(err)
	}
	post := func(target, body string, header ...string) regiontest.Reply {
		return e.Send(http.MethodPost, target, "application/json", body, header...)
	}
	bearer := []string{"Authorization", "Bearer " + token}
	if a := e.Send(http.MethodGet, address, "", "", bearer...); a.Status != http.StatusMethodNotAllowed {
		t.Errorf("GET: %d", a.Status)
	}
	for name, a := range map[string]regiontest.Reply{
		"no token":           post(address, body),
		"basic":              post(address, body, "Authorization", "Basic YTpi"),
		"no JWT":             post(address, body, "Authorization", "Bearer abc"),
		"unknown connection": post(e.Server.URL+"/revoke/unknown", body, bearer...),
	} {
		regiontest.WantJSONError(t, a, http.StatusUnauthorized, "invalid_token")
		if !strings.HasPrefix(a.Header.Get("WWW-Authenticate"), "Bearer ") {
			t.Errorf("%s: challenge %q", name, a.Header.Get("WWW-Authenticate"))
		}
	}
	regiontest.WantJSONError(t, post(address, strings.Repeat(" ", 65<<10), bearer...), http.StatusRequestEntityTooLarge,
		"invalid_request")
	e.Ledger.SetUnavailable(true)
	regiontest.WantJSONError(t, post(address, body, bearer...), http.StatusServiceUnavailable, "temporarily_unavailable")
	e.Ledger.SetUnavailable(false)
	e.WantSignedIn(b, true)
	if a := post(address, body, bearer...); a.Status != http.StatusNoContent || a.Body != "" {
		t.Errorf("%d %s", a.Status, a.Body)
	}
	e.WantSignedIn(b, false)
	b = signInWithNewBrowser(acme, "alice@acme.example")
	e.ActiveNode.Store(1)
	regiontest.WantJSONError(t, post(address, body, bearer...), http.StatusUnauthorized, "invalid_token") // replayed token
	e.WantSignedIn(b, true)
}

// Logout ends our session even if the identity provider is unreachable or does not support logout. However, the session
// stays valid if the node is cut off from the cluster or the request comes from another site.
func TestLogout_succeedsIfIdPLogoutIsUnavailable(t *testing.T) {
	t.Run("no end_session_endpoint", func(t *testing.T) {
		e := regiontest.NewEnv(t, false)
		acme := e.AddTenant("acme", "acme.example")
		acme.AddProvisionedUser("sub-alice", "alice@acme.example")
		acme.ConfigureIdP("", oidctest.EndSessionNotAnnounced)
		b := signInWithNewBrowser(acme, "alice@acme.example")
		if hints := e.CookiesMatching(b, "domicile_hint"); len(hints) != 0 {
			t.Errorf("unexpected hint cookies: %v", hints)
		}
		if resp := e.Do(b, http.MethodPost, "/logout", nil); resp.Header.Get("Location") != "/logout" {
			t.Errorf("redirected to %q", resp.Header.Get("Location"))
		}
		e.WantSignedIn(b, false)
	})
	t.Run("provider down", func(t *testing.T) {
		e, acme := newLogoutEnv(t)
		b := signInWithNewBrowser(acme, "alice@acme.example")
		acme.Provider.Close()
		e.Nodes[0] = e.NewNode() // a new node has not contacted the identity provider yet
		if resp := e.Do(b, http.MethodPost, "/logout", nil); resp.Status != http.StatusSeeOther {
			t.Errorf("status %d", resp.Status)
		}
		e.WantSignedIn(b, false)
	})
	t.Run("no session", func(t *testing.T) {
		e, _ := newLogoutEnv(t)
		if resp := e.Do(e.NewBrowser(), http.MethodPost, "/logout", nil); resp.Header.Get("Location") != "/logout" {
			t.Errorf("redirected to %q", resp.Header.Get("Location"))
		}
	})
	t.Run("cut off", func(t *testing.T) {
		e, acme := newLogoutEnv(t)
		b := signInWithNewBrowser(acme, "alice@acme.example")
		e.Ledger.SetUnavailable(true)
		if resp := e.Do(b, http.MethodPost, "/logout", nil); resp.Status != http.StatusServiceUnavailable ||
			len(resp.Header.Values("Set-Cookie")) != 0 {
			t.Errorf("%d, cookies %v", resp.Status, resp.Header.Values("Set-Cookie"))
		}
		e.Ledger.SetUnavailable(false)
		e.WantSignedIn(b, true)
	})
	t.Run("from another site", func(t *testing.T) {
		e, acme := newLogoutEnv(t)
		b := signInWithNewBrowser(acme, "alice@acme.example")
		if resp := e.Do(b, http.MethodPost, "/logout", nil, "Sec-Fetch-Site",
			"cross-site"); resp.Status != http.StatusForbidden {
			t.Errorf("status %d", resp.Status)
		}
		e.WantSignedIn(b, true)
	})
}

// The ID token for id_token_hint is stored in an encrypted cookie. The cookie is valid only for the session that it was
// issued for.
func TestLogout_bindsIDTokenHintToSession(t *testing.T) {
	e, acme := newLogoutEnv(t)
	first := signInWithNewBrowser(acme, "alice@acme.example")
	second := signInWithNewBrowser(acme, "alice@acme.example")
	hint := e.CookiesMatching(first, "domicile_hint")
	if len(hint) != 1 || len(hint[0].Value) > 3500 || strings.Contains(hint[0].Value, ".") {
		t.Fatalf("hint %v", hint)
	}
	// Plant another session's logout hint cookie, as an attacker might.
	second.SetCookies(e.ServerURL(), []*http.Cookie{{Name: hint[0].Name, Value: hint[0].Value, Path: "/", Secure: true}})
	location := regiontest.MustParseURL(t, e.Do(second, http.MethodPost, "/logout", nil).Header.Get("Location"))
	if location.Query().Has("id_token_hint") || location.Query().Get("client_id") != "client-acme" {
		t.Errorf("redirected to %s", location)
	}
	done := e.Do(first, http.MethodPost, "/logout", nil)
	if !regiontest.MustParseURL(t, done.Header.Get("Location")).Query().Has("id_token_hint") {
		t.Errorf("redirected to %s", done.Header.Get("Location"))
	}
	if left := e.CookiesMatching(first, "domicile_"); slices.ContainsFunc(left, func(c *http.Cookie) bool {
		return strings.Contains(c.Name, "hint") || strings.Contains(c.Name, "session")
	}) {
		t.Errorf("cookies left %v", left)
	}
	for _, header := range done.Header.Values("Set-Cookie") {
		if c, err := http.ParseSetCookie(header); err != nil || !strings.HasPrefix(c.Name, "__Host-") || !c.Secure ||
			!c.HttpOnly {
			t.Errorf("cookie %s, %v", header, err)
		}
	}
}

// Query parameters cannot make the signed-out page redirect, and are never reflected on the page.
func TestSignedOutPage_ignoresQueryParameters(t *testing.T) {
	e, _ := newLogoutEnv(t)
	query := url.Values{}
	for _, name := range []string{
		"post_logout_redirect_uri", "return_to", "redirect_uri", "target_link_uri", "state", "error",
	} {
		query.Set(name, "https://evil.example/<script>")
	}
	a := e.Get(e.NewBrowser(), directory.PathSignedOut+"?"+query.Encode())
	if a.Status != http.StatusOK || a.Header.Get("Location") != "" || a.Header.Get("Refresh") != "" ||
		strings.Contains(a.Body, "evil.example") {
		t.Errorf("%d %v\n%s", a.Status, a.Header, a.Body)
	}
}
