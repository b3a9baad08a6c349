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

// Break-glass sign-in is available even while the identity provider works, because we cannot reliably detect an outage.
// To limit abuse, a break-glass session has few permissions, expires after an hour, and leaves an audit trail that the
// user cannot erase.
func TestAttack55_breakGlassSessionIsLimitedAndAudited(t *testing.T) {
	const breakGlassEmail = "spare@globex.example"
	e := newLocalEnv(t).testEnv
	env := &localEnv{e, e.addTenant("globex", "globex.example")}
	env.addProvisionedUser("sub-bob", "bob@globex.example")
	env.setBreakGlassAddresses(breakGlassEmail)
	key := env.newAuthenticator()
	codes := env.enroll(breakGlassEmail, key)
	checkSSOWorks := func() {
		t.Helper()
		if done := e.signIn(e.newBrowser(), "bob@globex.example"); done.status != http.StatusSeeOther {
			t.Fatalf("sign-in through the identity provider: %d %v", done.status, e.logs.lastEntry("sign-in refused"))
		}
	}
	// evidence returns the audit log entries for break-glass sessions, and the number of notification emails queued for
	// them.
	evidence := func() (rows []*directory.AuditRow, notified int) {
		o, _ := e.ledger.FSM.View().Organization(env.id)
		for row := range o.AuditRows() {
			if row.Event == "session.break_glass" {
				rows = append(rows, row)
			}
		}
		for message := range e.ledger.FSM.View().Messages() {
			if message.Kind == directory.MessageBreakGlass && message.Organization == env.id &&
				message.Subject == breakGlassEmail {
				notified++
			}
		}
		return rows, notified
	}
	checkSSOWorks()

	// A guessed recovery code must not open a session, and neither must the first factor alone.
	b := env.newBrowser()
	env.wantRedirect(env.post(b, "/login/emergency/recovery", url.Values{
		"email": {breakGlassEmail}, "recovery": {"AAAAA-AAAAA-AAAAA-AAAAA"},
	}), "/login/emergency/code")
	env.wantSignedOut(b)
	b = env.newBrowser()
	env.wantRedirect(env.post(b, "/login/emergency/recovery", url.Values{
		"email": {breakGlassEmail}, "recovery": {codes[0]},
	}), "/login/emergency/code")
	env.extractFromEmail(breakGlassEmail, emailCodePattern)
	env.wantSignedOut(b)
	if rows, notified := evidence(); len(rows) != 0 || notified != 0 {
		t.Errorf("before any sign-in: %d audit entries, %d notifications", len(rows), notified)
	}

	for n, firstFactor := range []func() reply{
		func() reply { return env.signInWithPasskey(b, "/login/emergency", key) },
		func() reply {
			return env.post(b, "/login/emergency/recovery", url.Values{"email": {breakGlassEmail}, "recovery": {codes[1]}})
		},
	} {
		b = env.newBrowser()
		env.wantRedirect(firstFactor(), "/login/emergency/code")
		env.wantRedirect(env.post(b, "/login/emergency/code", url.Values{
			"code": {env.extractFromEmail(breakGlassEmail, emailCodePattern)},
		}), "/")
		session := env.storedSession(b)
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
	env.checkBreakGlassPermissions(b)
	if rows, notified := evidence(); len(rows) != 2 || notified != 2 {
		t.Errorf("at the end: %d audit entries, %d notifications", len(rows), notified)
	}
	e.ledger.Advance(time.Duration(directory.BreakGlassLifetime)*time.Microsecond + time.Second)
	if page := env.getPage(b, "/api/v1/session"); page.status != http.StatusUnauthorized {
		t.Errorf("after an hour, the session endpoint returned %d, want 401", page.status)
	}
}

// checkBreakGlassPermissions checks that a break-glass session can access only the data that is needed to repair
// sign-in.
func (env *localEnv) checkBreakGlassPermissions(b *oidctest.Browser) {
	env.testEnv.t.Helper()
	base := "/api/v1/organizations/" + string(env.id)
	cookies := b.Cookies(mustParseURL(env.testEnv.t, env.origin()))
	i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == "domicile_session" })
	if i < 0 {
		env.testEnv.t.Fatal("no session cookie")
	}
	for what, want := range map[string]int{
		"GET " + base + "/connections": http.StatusOK, "GET " + base + "/users": http.StatusForbidden,
		"GET " + base + "/scim-tokens":               http.StatusForbidden,
		"GET /api/v1/organizations/acme/connections": http.StatusNotFound, "GET /account/keys": http.StatusForbidden,
		"POST " + base + "/scim-tokens": http.StatusForbidden,
	} {
		method, path, _ := strings.Cut(what, " ")
		a := env.serveOnNode(0, method, path, "{}", http.Header{
			"Sec-Fetch-Site": {"same-origin"}, "Content-Type": {"application/json"},
		}, cookies[i])
		if a.Code != want {
			env.testEnv.t.Errorf("%s: %d, want %d\n%s", what, a.Code, want, a.Body)
		}
	}
}
