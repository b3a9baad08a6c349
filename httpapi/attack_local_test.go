package httpapi_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
)

// Break-glass sign-in is available even while the identity provider works, because an outage cannot be detected from
// outside. A user who signs in this way leaves an audit trail that they cannot erase, has limited permissions, and is
// signed out after an hour.
func TestAttack55_breakGlassWhileIdPIsHealthy(t *testing.T) {
	const breakGlassEmail = "spare@globex.example"
	w := newLocalEnv(t).testEnv
	p := &localEnv{w, w.addTenant("globex", "globex.example")}
	p.addProvisionedUser("sub-bob", "bob@globex.example")
	p.setBreakGlass(breakGlassEmail)
	key := p.newAuthenticator()
	codes := p.enroll(breakGlassEmail, key)
	checkSSOWorks := func() {
		t.Helper()
		if done := w.signIn(w.browser(), "bob@globex.example"); done.status != http.StatusSeeOther {
			t.Fatalf("sign-in through the identity provider: %d %v", done.status, w.logs.last("sign-in refused"))
		}
	}
	// evidence returns the audit log entries for break-glass sessions, and the number of notification emails queued for
	// them.
	evidence := func() (rows []*directory.AuditRow, notified int) {
		o, _ := w.ledger.FSM.View().Organization(p.id)
		for row := range o.Audit() {
			if row.Event == "session.break_glass" {
				rows = append(rows, row)
			}
		}
		for message := range w.ledger.FSM.View().Messages() {
			if message.Kind == directory.MessageBreakGlass && message.Organization == p.id &&
				message.Subject == breakGlassEmail {
				notified++
			}
		}
		return rows, notified
	}
	checkSSOWorks()

	// Neither a guessed recovery code nor the first factor alone opens a session.
	b := p.browser()
	p.wantRedirect(p.post(b, "/login/emergency/recovery", url.Values{
		"email": {breakGlassEmail}, "recovery": {"AAAAA-AAAAA-AAAAA-AAAAA"},
	}), "/login/emergency/code")
	p.wantSignedOut(b)
	b = p.browser()
	p.wantRedirect(p.post(b, "/login/emergency/recovery", url.Values{
		"email": {breakGlassEmail}, "recovery": {codes[0]},
	}), "/login/emergency/code")
	p.extractFromEmail(breakGlassEmail, emailCodePattern)
	p.wantSignedOut(b)
	if rows, notified := evidence(); len(rows) != 0 || notified != 0 {
		t.Errorf("before any sign-in: %d audit entries, %d notifications", len(rows), notified)
	}

	for n, firstFactor := range []func() reply{
		func() reply { return p.signInWithPasskey(b, "/login/emergency", key) },
		func() reply {
			return p.post(b, "/login/emergency/recovery", url.Values{"email": {breakGlassEmail}, "recovery": {codes[1]}})
		},
	} {
		b = p.browser()
		p.wantRedirect(firstFactor(), "/login/emergency/code")
		p.wantRedirect(p.post(b, "/login/emergency/code", url.Values{
			"code": {p.extractFromEmail(breakGlassEmail, emailCodePattern)},
		}), "/")
		session := p.sessionOf(b)
		if session == nil || session.Kind != directory.SessionBreakGlass || session.Email != breakGlassEmail {
			t.Fatalf("session %+v", session)
		}
		rows, notified := evidence()
		if len(rows) != n+1 || notified != n+1 {
			t.Fatalf("after %d sign-ins: %d audit entries, %d notifications", n+1, len(rows), notified)
		}
		if row := rows[0]; row.Subject != breakGlassEmail || row.Detail != string(session.ID) || row.At == 0 ||
			row.Actor == "" {
			t.Errorf("audit row %+v", row)
		}
	}
	checkSSOWorks()
	p.checkBreakGlassPermissions(b)
	if rows, notified := evidence(); len(rows) != 2 || notified != 2 {
		t.Errorf("at the end: %d audit entries, %d notifications", len(rows), notified)
	}
	w.ledger.Advance(time.Duration(directory.BreakGlassLifetime)*time.Microsecond + time.Second)
	if page := p.getPage(b, "/api/v1/session"); page.status != http.StatusUnauthorized {
		t.Errorf("after an hour, the session endpoint returned %d, want 401", page.status)
	}
}

// checkBreakGlassPermissions checks that a break-glass session can access what is needed to repair sign-in, but none of
// the organization's other data.
func (p *localEnv) checkBreakGlassPermissions(b *oidctest.Browser) {
	p.testEnv.t.Helper()
	base := "/api/v1/organizations/" + string(p.id)
	cookies := b.Cookies(mustURL(p.testEnv.t, p.origin()))
	i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == "domicile_session" })
	if i < 0 {
		p.testEnv.t.Fatal("no session cookie")
	}
	for what, want := range map[string]int{
		"GET " + base + "/connections": http.StatusOK, "GET " + base + "/users": http.StatusForbidden,
		"GET " + base + "/scim-tokens":               http.StatusForbidden,
		"GET /api/v1/organizations/acme/connections": http.StatusNotFound, "GET /account/keys": http.StatusForbidden,
		"POST " + base + "/scim-tokens": http.StatusForbidden,
	} {
		method, path, _ := strings.Cut(what, " ")
		a := p.serveOnNode(0, method, path, "{}", http.Header{
			"Sec-Fetch-Site": {"same-origin"}, "Content-Type": {"application/json"},
		}, cookies[i])
		if a.Code != want {
			p.testEnv.t.Errorf("%s: %d, want %d\n%s", what, a.Code, want, a.Body)
		}
	}
}
