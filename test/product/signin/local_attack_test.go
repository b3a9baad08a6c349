package signin_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// Break-glass sign-in is available even while the identity provider works, because we cannot reliably detect an outage.
// To limit abuse, a break-glass session has few permissions, expires after an hour, and leaves an audit trail that the
// user cannot erase.
func TestAttack55_breakGlassSessionIsLimitedAndAudited(t *testing.T) {
	const breakGlassEmail = "spare@globex.example"
	e := regiontest.NewLocalEnv(t).Env
	env := &regiontest.LocalEnv{Env: e, Tenant: e.AddTenant("globex", "globex.example")}
	env.AddProvisionedUser("sub-bob", "bob@globex.example")
	env.SetBreakGlassAddresses(breakGlassEmail)
	key := env.NewAuthenticator()
	codes := enroll(env, breakGlassEmail, key)
	checkSSOWorks := func() {
		t.Helper()
		if done := e.SignIn(e.NewBrowser(), "bob@globex.example"); done.Status != http.StatusSeeOther {
			t.Fatalf("sign-in through the identity provider: %d %v", done.Status, e.Logs.LastEntry("sign-in refused"))
		}
	}
	// evidence returns the audit log entries for break-glass sessions, and the number of notification emails queued for
	// them.
	evidence := func() (rows []*directory.AuditRow, notified int) {
		o, _ := e.Ledger.FSM.View().Organization(env.ID)
		for row := range o.AuditRows() {
			if row.Event == "session.break_glass" {
				rows = append(rows, row)
			}
		}
		for message := range e.Ledger.FSM.View().Messages() {
			if message.Kind == directory.MessageBreakGlass && message.Organization == env.ID &&
				message.Subject == breakGlassEmail {
				notified++
			}
		}
		return rows, notified
	}
	checkSSOWorks()

	// A guessed recovery code must not open a session, and neither must the first factor alone.
	b := env.NewBrowser()
	wantRedirect(env, env.Post(b, "/login/emergency/recovery", url.Values{
		"email": {breakGlassEmail}, "recovery": {"AAAAA-AAAAA-AAAAA-AAAAA"},
	}), "/login/emergency/code")
	wantSignedOut(env, b)
	b = env.NewBrowser()
	wantRedirect(env, env.Post(b, "/login/emergency/recovery", url.Values{
		"email": {breakGlassEmail}, "recovery": {codes[0]},
	}), "/login/emergency/code")
	env.ExtractFromEmail(breakGlassEmail, regiontest.EmailCodePattern)
	wantSignedOut(env, b)
	if rows, notified := evidence(); len(rows) != 0 || notified != 0 {
		t.Errorf("before any sign-in: %d audit entries, %d notifications", len(rows), notified)
	}

	for n, firstFactor := range []func() regiontest.Reply{
		func() regiontest.Reply { return signInWithPasskey(env, b, "/login/emergency", key) },
		func() regiontest.Reply {
			return env.Post(b, "/login/emergency/recovery", url.Values{"email": {breakGlassEmail}, "recovery": {codes[1]}})
		},
	} {
		b = env.NewBrowser()
		wantRedirect(env, firstFactor(), "/login/emergency/code")
		wantRedirect(env, env.Post(b, "/login/emergency/code", url.Values{
			"code": {env.ExtractFromEmail(breakGlassEmail, regiontest.EmailCodePattern)},
		}), "/")
		session := storedSession(env, b)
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
	checkBreakGlassPermissions(env, b)
	if rows, notified := evidence(); len(rows) != 2 || notified != 2 {
		t.Errorf("at the end: %d audit entries, %d notifications", len(rows), notified)
	}
	e.Ledger.Advance(time.Duration(directory.BreakGlassLifetime)*time.Microsecond + time.Second)
	if page := env.GetPage(b, "/api/v1/session"); page.Status != http.StatusUnauthorized {
		t.Errorf("after an hour, the session endpoint returned %d, want 401", page.Status)
	}
}

// checkBreakGlassPermissions checks that a break-glass session can access only the data that is needed to repair
// sign-in.
func checkBreakGlassPermissions(env *regiontest.LocalEnv, b *oidctest.Browser) {
	env.Env.T.Helper()
	base := "/api/v1/organizations/" + string(env.ID)
	cookies := b.Cookies(regiontest.MustParseURL(env.Env.T, env.Origin()))
	i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == "domicile_session" })
	if i < 0 {
		env.Env.T.Fatal("no session cookie")
	}
	for what, want := range map[string]int{
		"GET " + base + "/connections": http.StatusOK, "GET " + base + "/users": http.StatusForbidden,
		"GET " + base + "/scim-tokens":               http.StatusForbidden,
		"GET /api/v1/organizations/acme/connections": http.StatusNotFound, "GET /account/keys": http.StatusForbidden,
		"POST " + base + "/scim-tokens": http.StatusForbidden,
	} {
		method, path, _ := strings.Cut(what, " ")
		a := env.ServeOnNode(0, method, path, "{}", http.Header{
			"Sec-Fetch-Site": {"same-origin"}, "Content-Type": {"application/json"},
		}, cookies[i])
		if a.Code != want {
			env.Env.T.Errorf("%s: %d, want %d\n%s", what, a.Code, want, a.Body)
		}
	}
}
