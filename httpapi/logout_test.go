package httpapi_test

import (
	"encoding/json"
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
)

// newLogoutEnv returns a test region with the organization acme and its user Alice. The identity provider is configured
// for back-channel logout.
func newLogoutEnv(t *testing.T) (*testEnv, *tenant) {
	t.Helper()
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.registerLogoutURIs()
	return e, acme
}

// registerLogoutURIs registers our back-channel and post-logout URIs with the identity provider.
func (tn *tenant) registerLogoutURIs() {
	tn.provider.SetClient(oidctest.Client{
		ID: "client-" + tn.slug, Secret: "client secret of " + tn.slug,
		RedirectURIs:           []string{tn.env.server.URL + "/signin-oidc/" + string(tn.connection)},
		PostLogoutRedirectURIs: []string{tn.env.server.URL + directory.PathSignedOut},
		BackchannelLogoutURI:   tn.connectionURL("/backchannel-logout/"),
	})
}

// connectionURL returns the URL for the given path, with the connection's ID appended.
func (tn *tenant) connectionURL(path string) string {
	return tn.env.server.URL + path + string(tn.connection)
}

// signInWithNewBrowser signs a user in with a new browser and returns that browser.
func (tn *tenant) signInWithNewBrowser(email string) *oidctest.Browser {
	tn.env.t.Helper()
	b := tn.env.newBrowser()
	if done := tn.env.signIn(b, email); done.status != http.StatusSeeOther {
		tn.env.t.Fatalf("sign-in of %s: %d\n%s", email, done.status, done.body)
	}
	tn.env.wantSignedIn(b, true)
	return b
}

// wantSignedIn checks the browser's session on every node. The session must be valid if want is true, and invalid
// otherwise.
func (e *testEnv) wantSignedIn(b *oidctest.Browser, want bool) {
	e.t.Helper()
	for node := range e.nodes {
		e.activeNode.Store(int64(node))
		status, _ := e.fetchSession(b)
		if (status == http.StatusOK) != want || !want && status != http.StatusUnauthorized {
			e.t.Errorf("session endpoint returned %d on node %d, want signed in: %v", status, node, want)
		}
	}
	e.activeNode.Store(0)
}

// idpSessionIDs returns the identity provider's session IDs for all sessions that were opened through the connection.
func (tn *tenant) idpSessionIDs() []string {
	o, _ := tn.env.ledger.FSM.View().Organization(tn.id)
	var list []string
	for session := range o.Sessions() {
		if session.Connection == tn.connection {
			list = append(list, session.ProviderSID)
		}
	}
	return list
}

const formType = "application/x-www-form-urlencoded"

// sendLogoutToken posts a logout token to the connection's back-channel logout endpoint.
func (tn *tenant) sendLogoutToken(token string) reply {
	tn.env.t.Helper()
	return tn.env.send(http.MethodPost, tn.connectionURL("/backchannel-logout/"), formType,
		url.Values{"logout_token": {token}}.Encode())
}

// newLogoutToken returns a logout token that the tenant's identity provider has signed for the tenant's client.
func (tn *tenant) newLogoutToken(sub, sid string, faults ...oidctest.Fault) string {
	tn.env.t.Helper()
	tn.provider.SetFaults(oidctest.Faults{Lasting: faults})
	defer tn.provider.SetFaults(oidctest.Faults{})
	token, err := tn.provider.LogoutToken("client-"+tn.slug, sub, sid)
	if err != nil {
		tn.env.t.Fatal(err)
	}
	return token
}

// wantJSONError checks that the response is an OAuth-style JSON error with the given status and error code.
func wantJSONError(t *testing.T, a reply, status int, code string) {
	t.Helper()
	var body struct {
		Error       string `json:"error"`
		Description string `json:"error_description"`
	}
	if err := json.Unmarshal([]byte(a.body), &body); err != nil || a.status != status || body.Error != code ||
		body.Description == "" {
		t.Errorf("got %d %s, want %d %s (%v)", a.status, a.body, status, code, err)
	}
	if a.header.Get("Content-Type") != "application/json" || a.header.Get("Cache-Control") != "no-store" {
		t.Errorf("headers %v", a.header)
	}
	if retryAfter := a.header.Get("Retry-After"); (retryAfter != "") != (status == http.StatusServiceUnavailable) {
		t.Errorf("Retry-After %q with status %d", retryAfter, status)
	}
}

// If the browser has no session, logout succeeds even while the ledger is unavailable.
func TestAnonymousLogout_succeedsDuringLedgerOutage(t *testing.T) {
	e, acme := newLogoutEnv(t)
	b := acme.signInWithNewBrowser("alice@acme.example")
	e.ledger.SetUnavailable(true)
	if a := e.do(e.newBrowser(), http.MethodPost, "/logout", nil); a.status != http.StatusSeeOther ||
		a.header.Get("Location") != "/logout" {
		t.Errorf("%d to %q", a.status, a.header.Get("Location"))
	}
	if a := e.do(b, http.MethodPost, "/logout", nil); a.status != http.StatusServiceUnavailable {
		t.Errorf("with a session: %d", a.status)
	}
}

// The subtests are named after modules in the OpenID Foundation's back-channel logout test plan for relying parties.
func TestOIDF_passesBackchannelLogoutPlan(t *testing.T) {
	e, acme := newLogoutEnv(t)
	t.Run("oidcc-client-test-rp-backchannel-rpinitlogout", func(t *testing.T) {
		e.t = t
		b := acme.signInWithNewBrowser("alice@acme.example")
		other := e.newBrowser() // this browser signs in to Domicile again with the same IdP session
		other.SetCookies(e.serverURL(), e.cookiesMatching(b, "oidctest_"))
		if done := e.signIn(other, "alice@acme.example"); done.status != http.StatusSeeOther {
			t.Fatalf("second sign-in %d", done.status)
		}
		if sids := acme.idpSessionIDs(); len(sids) != 2 || sids[0] != sids[1] || sids[0] == "" {
			t.Fatalf("IdP session IDs = %q, want the same ID twice", sids)
		}
		logoutResp := e.do(b, http.MethodPost, "/logout", nil)
		e.wantSignedIn(b, false)
		e.wantSignedIn(other, true)
		resp, trail, err := b.SignIn(t.Context(), logoutResp.header.Get("Location"), "", "")
		if err != nil || resp.StatusCode != http.StatusOK || !strings.Contains(trail[len(trail)-1], directory.PathSignedOut) {
			t.Fatalf("after the provider's logout: %v at %q, %v", resp, trail, err)
		}
		e.wantSignedIn(other, false)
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
			e.t = t
			b := acme.signInWithNewBrowser("alice@acme.example")
			wantJSONError(t, acme.sendLogoutToken(acme.newLogoutToken("sub-alice", acme.idpSessionIDs()[0], fault)),
				http.StatusBadRequest, "invalid_request")
			e.wantSignedIn(b, true)
			e.do(b, http.MethodPost, "/logout", nil)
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
			e.t = t
			b := acme.signInWithNewBrowser("alice@acme.example")
			logoutResp := e.do(b, http.MethodPost, "/logout", nil)
			e.wantSignedIn(b, false)
			location := mustParseURL(t, logoutResp.header.Get("Location"))
			query := location.Query()
			if logoutResp.status != http.StatusSeeOther ||
				!strings.HasPrefix(location.String(), acme.provider.Issuer()+"/logout?") ||
				query.Get("client_id") != "client-acme" ||
				query.Get("post_logout_redirect_uri") != e.server.URL+directory.PathSignedOut ||
				len(query.Get("state")) < 43 || strings.Count(query.Get("id_token_hint"), ".") != 2 {
				t.Fatalf("%d to %s", logoutResp.status, location)
			}
			if cookies := e.cookiesMatching(b, "domicile_logout"); len(cookies) != 1 || cookies[0].Value != query.Get("state") {
				t.Errorf("logout cookies = %v", cookies)
			}
			change(query)
			location.RawQuery = query.Encode()
			resp, trail, err := b.SignIn(t.Context(), location.String(), "", "")
			if err != nil || resp.StatusCode != http.StatusOK || len(trail) != 2 {
				t.Fatalf("back from the provider: %v at %q, %v", resp, trail, err)
			}
			body, _ := io.ReadAll(resp.Body)
			if !strings.Contains(string(body), "You are signed out") || len(e.cookiesMatching(b, "domicile_logout")) != 0 {
				t.Errorf("cookies %v\n%s", e.cookiesMatching(b, "domicile_logout"), body)
			}
			// The IdP session has ended too, so the identity provider asks for the password again.
			authURL, _ := e.startSignIn(b, url.Values{"email": {"alice@acme.example"}})
			if page, _, err := b.SignIn(t.Context(), authURL, "alice@acme.example", "wrong"); err != nil ||
				page.StatusCode != http.StatusUnauthorized {
				t.Errorf("the identity provider returned %v, %v", page, err)
			}
		})
	}
	t.Run("oidcc-client-test-rp-frontchannel-rpinitlogout", func(t *testing.T) {
		e.t = t
		b := acme.signInWithNewBrowser("alice@acme.example")
		a := e.sendFrontchannelLogout(acme, url.Values{"iss": {acme.provider.Issuer()}, "sid": {acme.idpSessionIDs()[0]}})
		if a.status != http.StatusOK || a.header.Get("Cache-Control") != "no-store" || a.header.Get("X-Frame-Options") != "" ||
			a.header.Get("Content-Security-Policy") != "default-src 'none'; frame-ancestors "+acme.provider.Issuer() {
			t.Errorf("%d %v", a.status, a.header)
		}
		e.wantSignedIn(b, false)
	})
}

func mustParseURL(t testing.TB, address string) *url.URL {
	t.Helper()
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// sendFrontchannelLogout simulates the request from an iframe on the identity provider's logout page. The request has no
// cookies.
func (e *testEnv) sendFrontchannelLogout(tn *tenant, query url.Values) reply {
	e.t.Helper()
	return e.send(http.MethodGet, tn.connectionURL("/frontchannel-logout/")+"?"+query.Encode(), "", "")
}

// A logout token with a session ID ends that session. A token with only a subject ends all sessions that the subject
// opened through the connection. The request succeeds even if the token matches no session.
func TestBackchannelLogout_endsOnlyMatchingSessions(t *testing.T) {
	e, acme := newLogoutEnv(t)
	acme.addProvisionedUser("sub-bob", "bob@acme.example")
	first := acme.signInWithNewBrowser("alice@acme.example")
	second := acme.signInWithNewBrowser("alice@acme.example")
	bob := acme.signInWithNewBrowser("bob@acme.example")
	firstSID := ""
	for _, sid := range acme.idpSessionIDs() {
		if a := acme.sendLogoutToken(acme.newLogoutToken("sub-nobody", sid)); a.status != http.StatusOK {
			t.Errorf("session and subject that do not match: %d", a.status)
		}
		if firstSID == "" {
			firstSID = sid // sessions are sorted by user and then by age
		}
	}
	e.wantSignedIn(first, true)
	a := acme.sendLogoutToken(acme.newLogoutToken("", firstSID))
	if a.status != http.StatusOK || a.body != "" || a.header.Get("Cache-Control") != "no-store" {
		t.Errorf("%d %q %v", a.status, a.body, a.header)
	}
	e.wantSignedIn(first, false)
	e.wantSignedIn(second, true)
	if a := acme.sendLogoutToken(acme.newLogoutToken("sub-alice", "")); a.status != http.StatusOK {
		t.Errorf("by subject: %d", a.status)
	}
	e.wantSignedIn(second, false)
	e.wantSignedIn(bob, true)
	if a := acme.sendLogoutToken(acme.newLogoutToken("sub-alice", "sid-of-nobody")); a.status != http.StatusOK {
		t.Errorf("unknown session ID: %d", a.status)
	}
	if text := e.logs.String(); strings.Contains(text, "sub-alice") || strings.Contains(text, firstSID) {
		t.Error("the logs contain a subject or an IdP session ID")
	}
}

// A logout token takes effect only once in the region, even if several nodes receive it at the same time. If the
// response is lost, a retry succeeds unless the user has signed in again in the meantime.
func TestBackchannelLogout_appliesTokenOnce(t *testing.T) {
	e, acme := newLogoutEnv(t)
	token := acme.newLogoutToken("sub-alice", "")
	if a := acme.sendLogoutToken(token); a.status != http.StatusOK {
		t.Fatalf("%d", a.status)
	}
	e.activeNode.Store(1)
	if a := acme.sendLogoutToken(token); a.status != http.StatusOK {
		t.Errorf("retry: %d", a.status)
	}
	e.activeNode.Store(0)
	b := acme.signInWithNewBrowser("alice@acme.example")
	wantJSONError(t, acme.sendLogoutToken(token), http.StatusBadRequest, "invalid_request")
	e.wantSignedIn(b, true)
	same := []string{
		acme.newLogoutToken("sub-alice", "", oidctest.LogoutSameJTI),
		acme.newLogoutToken("sub-bob", "", oidctest.LogoutSameJTI),
	}
	acme.addProvisionedUser("sub-bob", "bob@acme.example")
	bob := acme.signInWithNewBrowser("bob@acme.example")
	statuses := make(chan int, 20)
	var group sync.WaitGroup
	for i := range cap(statuses) {
		group.Go(func() {
			e.activeNode.Store(int64(i % len(e.nodes)))
			statuses <- acme.sendLogoutToken(same[i%2]).status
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
		if status, _ := e.fetchSession(b); status == http.StatusOK {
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
	b := acme.signInWithNewBrowser("alice@acme.example")
	address := acme.connectionURL("/backchannel-logout/")
	if a := e.send(http.MethodGet, address+"?logout_token="+acme.newLogoutToken("sub-alice", ""), "",
		""); a.status != http.StatusMethodNotAllowed ||
		a.header.Get("Allow") != http.MethodPost {
		t.Errorf("GET: %d, Allow %q", a.status, a.header.Get("Allow"))
	}
	validToken := acme.newLogoutToken("sub-alice", "")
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
			e.t = t
			wantJSONError(t, e.send(http.MethodPost, address, formType, body), http.StatusBadRequest, "invalid_request")
		})
	}
	e.t = t
	wantJSONError(t, e.send(http.MethodPost, address, "application/json", `{"logout_token":"`+validToken+`"}`),
		http.StatusBadRequest, "invalid_request")
	wantJSONError(t, e.send(http.MethodPost, address+"?"+validBody, formType, ""), http.StatusBadRequest, "invalid_request")
	wantJSONError(t, e.send(http.MethodPost, e.server.URL+"/backchannel-logout/unknown", formType, validBody),
		http.StatusBadRequest, "invalid_request")
	wantJSONError(t, e.send(http.MethodPost, address, formType, "logout_token="+strings.Repeat("a", 65<<10)),
		http.StatusRequestEntityTooLarge, "invalid_request")

	e.ledger.SetUnavailable(true)
	wantJSONError(t, acme.sendLogoutToken(validToken), http.StatusServiceUnavailable, "temporarily_unavailable")
	e.ledger.SetUnavailable(false)
	e.wantSignedIn(b, true)
	if a := acme.sendLogoutToken(validToken); a.status != http.StatusOK {
		t.Errorf("the same token after the outage: %d", a.status)
	}
	e.wantSignedIn(b, false)

	acme.putConnection(false)
	wantJSONError(t, acme.sendLogoutToken(acme.newLogoutToken("sub-alice", "")), http.StatusBadRequest, "invalid_request")
}

// If a token cannot be verified because the identity provider is down, the response is a retryable error, not a
// permanent rejection.
func TestBackchannelLogout_isRetryableWhileProviderIsDown(t *testing.T) {
	e, acme := newLogoutEnv(t)
	token := acme.newLogoutToken("sub-alice", "")
	acme.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.KeysFail, oidctest.DiscoveryFails}})
	wantJSONError(t, acme.sendLogoutToken(token), http.StatusServiceUnavailable, "temporarily_unavailable")
	acme.provider.SetFaults(oidctest.Faults{})
	e.ledger.Advance(time.Minute)
	if a := acme.sendLogoutToken(token); a.status != http.StatusOK {
		t.Errorf("once the provider is back: %d %s", a.status, a.body)
	}
}

func TestRevocation_endsSessionsOfSubject(t *testing.T) {
	e, acme := newLogoutEnv(t)
	acme.addProvisionedUser("sub-bob", "bob@acme.example")
	issuer, root := acme.provider.Issuer(), "root@acme.example"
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
			e.t = t
			first := acme.signInWithNewBrowser("alice@acme.example")
			second := acme.signInWithNewBrowser("alice@acme.example")
			status, err := acme.provider.Revoke(t.Context(), "client-acme", acme.connectionURL("/revoke/"), test.subject)
			if err != nil || status != test.want {
				t.Errorf("status %d, want %d, %v", status, test.want, err)
			}
			e.wantSignedIn(first, !test.ends)
			e.wantSignedIn(second, !test.ends)
			e.do(first, http.MethodPost, "/logout", nil)
			e.do(second, http.MethodPost, "/logout", nil)
		})
	}
	e.t = t
	if text := e.logs.String(); strings.Contains(text, "alice@") || strings.Contains(text, "sub-alice") ||
		strings.Contains(text, root) {
		t.Error("the logs contain personal data")
	}
}

func TestRevocation_rejectsInvalidRequests(t *testing.T) {
	e, acme := newLogoutEnv(t)
	b := acme.signInWithNewBrowser("alice@acme.example")
	address := acme.connectionURL("/revoke/")
	body := `{"sub_id":{"format":"email","email":"alice@acme.example"}}`
	token, err := acme.provider.RevocationToken("client-acme", address)
	if err != nil {
		t.Fatal(err)
	}
	post := func(target, body string, header ...string) reply {
		return e.send(http.MethodPost, target, "application/json", body, header...)
	}
	bearer := []string{"Authorization", "Bearer " + token}
	if a := e.send(http.MethodGet, address, "", "", bearer...); a.status != http.StatusMethodNotAllowed {
		t.Errorf("GET: %d", a.status)
	}
	for name, a := range map[string]reply{
		"no token":           post(address, body),
		"basic":              post(address, body, "Authorization", "Basic YTpi"),
		"no JWT":             post(address, body, "Authorization", "Bearer abc"),
		"unknown connection": post(e.server.URL+"/revoke/unknown", body, bearer...),
	} {
		wantJSONError(t, a, http.StatusUnauthorized, "invalid_token")
		if !strings.HasPrefix(a.header.Get("WWW-Authenticate"), "Bearer ") {
			t.Errorf("%s: challenge %q", name, a.header.Get("WWW-Authenticate"))
		}
	}
	wantJSONError(t, post(address, strings.Repeat(" ", 65<<10), bearer...), http.StatusRequestEntityTooLarge, "invalid_request")
	e.ledger.SetUnavailable(true)
	wantJSONError(t, post(address, body, bearer...), http.StatusServiceUnavailable, "temporarily_unavailable")
	e.ledger.SetUnavailable(false)
	e.wantSignedIn(b, true)
	if a := post(address, body, bearer...); a.status != http.StatusNoContent || a.body != "" {
		t.Errorf("%d %s", a.status, a.body)
	}
	e.wantSignedIn(b, false)
	b = acme.signInWithNewBrowser("alice@acme.example")
	e.activeNode.Store(1)
	wantJSONError(t, post(address, body, bearer...), http.StatusUnauthorized, "invalid_token") // replayed token
	e.wantSignedIn(b, true)
}

// Logout ends our session even if the identity provider is unreachable or does not support logout. However, the session
// stays valid if the node is cut off from the cluster or the request comes from another site.
func TestLogout_succeedsIfIdPLogoutIsUnavailable(t *testing.T) {
	t.Run("no end_session_endpoint", func(t *testing.T) {
		e := newTestEnv(t, false)
		acme := e.addTenant("acme", "acme.example")
		acme.addProvisionedUser("sub-alice", "alice@acme.example")
		acme.configureIdP("", oidctest.EndSessionNotAnnounced)
		b := acme.signInWithNewBrowser("alice@acme.example")
		if hints := e.cookiesMatching(b, "domicile_hint"); len(hints) != 0 {
			t.Errorf("unexpected hint cookies: %v", hints)
		}
		if resp := e.do(b, http.MethodPost, "/logout", nil); resp.header.Get("Location") != "/logout" {
			t.Errorf("redirected to %q", resp.header.Get("Location"))
		}
		e.wantSignedIn(b, false)
	})
	t.Run("provider down", func(t *testing.T) {
		e, acme := newLogoutEnv(t)
		b := acme.signInWithNewBrowser("alice@acme.example")
		acme.provider.Close()
		e.nodes[0] = e.newNode() // a new node has not contacted the identity provider yet
		if resp := e.do(b, http.MethodPost, "/logout", nil); resp.status != http.StatusSeeOther {
			t.Errorf("status %d", resp.status)
		}
		e.wantSignedIn(b, false)
	})
	t.Run("no session", func(t *testing.T) {
		e, _ := newLogoutEnv(t)
		if resp := e.do(e.newBrowser(), http.MethodPost, "/logout", nil); resp.header.Get("Location") != "/logout" {
			t.Errorf("redirected to %q", resp.header.Get("Location"))
		}
	})
	t.Run("cut off", func(t *testing.T) {
		e, acme := newLogoutEnv(t)
		b := acme.signInWithNewBrowser("alice@acme.example")
		e.ledger.SetUnavailable(true)
		if resp := e.do(b, http.MethodPost, "/logout", nil); resp.status != http.StatusServiceUnavailable ||
			len(resp.header.Values("Set-Cookie")) != 0 {
			t.Errorf("%d, cookies %v", resp.status, resp.header.Values("Set-Cookie"))
		}
		e.ledger.SetUnavailable(false)
		e.wantSignedIn(b, true)
	})
	t.Run("from another site", func(t *testing.T) {
		e, acme := newLogoutEnv(t)
		b := acme.signInWithNewBrowser("alice@acme.example")
		if resp := e.do(b, http.MethodPost, "/logout", nil, "Sec-Fetch-Site",
			"cross-site"); resp.status != http.StatusForbidden {
			t.Errorf("status %d", resp.status)
		}
		e.wantSignedIn(b, true)
	})
}

// The ID token for id_token_hint is stored in an encrypted cookie. The cookie is valid only for the session that it was
// issued for.
func TestLogout_bindsIDTokenHintToSession(t *testing.T) {
	e, acme := newLogoutEnv(t)
	first := acme.signInWithNewBrowser("alice@acme.example")
	second := acme.signInWithNewBrowser("alice@acme.example")
	hint := e.cookiesMatching(first, "domicile_hint")
	if len(hint) != 1 || len(hint[0].Value) > 3500 || strings.Contains(hint[0].Value, ".") {
		t.Fatalf("hint %v", hint)
	}
	// Plant another session's logout hint cookie, as an attacker might.
	second.SetCookies(e.serverURL(), []*http.Cookie{{Name: hint[0].Name, Value: hint[0].Value, Path: "/", Secure: true}})
	location := mustParseURL(t, e.do(second, http.MethodPost, "/logout", nil).header.Get("Location"))
	if location.Query().Has("id_token_hint") || location.Query().Get("client_id") != "client-acme" {
		t.Errorf("redirected to %s", location)
	}
	done := e.do(first, http.MethodPost, "/logout", nil)
	if !mustParseURL(t, done.header.Get("Location")).Query().Has("id_token_hint") {
		t.Errorf("redirected to %s", done.header.Get("Location"))
	}
	if left := e.cookiesMatching(first, "domicile_"); slices.ContainsFunc(left, func(c *http.Cookie) bool {
		return strings.Contains(c.Name, "hint") || strings.Contains(c.Name, "session")
	}) {
		t.Errorf("cookies left %v", left)
	}
	for _, header := range done.header.Values("Set-Cookie") {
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
	a := e.get(e.newBrowser(), directory.PathSignedOut+"?"+query.Encode())
	if a.status != http.StatusOK || a.header.Get("Location") != "" || a.header.Get("Refresh") != "" ||
		strings.Contains(a.body, "evil.example") {
		t.Errorf("%d %v\n%s", a.status, a.header, a.body)
	}
}
