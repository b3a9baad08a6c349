package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

func TestSignIn_opensSession(t *testing.T) {
	for name, dev := range map[string]bool{"https": false, "dev": true} {
		t.Run(name, func(t *testing.T) {
			e := newTestEnv(t, dev)
			acme := e.addTenant("acme", "acme.example")
			id := acme.addProvisionedUser("sub-alice", "alice@acme.example")
			b := e.newBrowser()
			done := e.get(b, e.obtainCallbackURL(b, "alice@acme.example", "/projects?tab=1"))
			if done.status != http.StatusSeeOther || done.header.Get("Location") != "/projects?tab=1" {
				t.Fatalf("callback: %d to %q\n%s", done.status, done.header.Get("Location"), done.body)
			}
			status, session := e.fetchSession(b)
			user, _ := session["user"].(map[string]any)
			organization, _ := session["organization"].(map[string]any)
			if status != http.StatusOK || user["id"] != string(id) || user["userName"] != "alice@acme.example" ||
				user["email"] != "alice@acme.example" || organization["slug"] != "acme" ||
				session["region"] != testIdentity.Region {
				t.Errorf("session: %d %v", status, session)
			}
			expires, err := time.Parse(time.RFC3339, session["expires_at"].(string))
			if err != nil || expires.Sub(e.ledger.Now()) > 12*time.Hour ||
				expires.Sub(e.ledger.Now()) < 12*time.Hour-time.Minute {
				t.Errorf("expires_at %v: %v", session["expires_at"], err)
			}
			if home := e.get(b, "/"); home.status != http.StatusOK ||
				!strings.Contains(home.body, "Person &lt;alice@acme.example&gt;") {
				t.Errorf("home: %d\n%s", home.status, home.body)
			}
			if tx := e.cookiesMatching(b, "domicile_tx_"); len(tx) != 0 {
				t.Errorf("transaction cookies are left: %v", tx)
			}
		})
	}
}

func TestSignIn_canStartAndFinishOnDifferentNodes(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
	e.activeNode.Store(1)
	if done := e.get(b, callback); done.status != http.StatusSeeOther {
		t.Fatalf("callback on the other node: %d\n%s", done.status, done.body)
	}
	e.activeNode.Store(0)
	if status, _ := e.fetchSession(b); status != http.StatusOK {
		t.Errorf("session on the first node: %d", status)
	}
}

func TestSignIn_setsSecureCookiesAndHeaders(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	authURL, page := e.startSignIn(b, url.Values{"email": {"alice@acme.example"}})
	done := e.get(b, e.authenticateAtIdP(b, authURL, "alice@acme.example"))
	seen, ages := 0, make(map[string][]int)
	for _, header := range append(page.header.Values("Set-Cookie"), done.header.Values("Set-Cookie")...) {
		c, err := http.ParseSetCookie(header)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(c.Name, "__Host-") || !c.Secure || !c.HttpOnly || c.SameSite != http.SameSiteLaxMode ||
			c.Path != "/" || c.Domain != "" {
			t.Errorf("cookie %s", header)
		}
		seen++
		ages[c.Name] = append(ages[c.Name], c.MaxAge)
	}
	for name, age := range ages {
		// The server deletes a cookie by setting it again with Max-Age=0 and the same name, path and prefix.
		if dropped := len(age) == 2 && age[0] > 0 && age[1] < 0; dropped != strings.Contains(name, "domicile_tx_") {
			t.Errorf("%s is set with Max-Age %v", name, age)
		}
	}
	if seen != 5 { // five cookies: transaction, region, transaction deletion, session and logout hint
		t.Errorf("%d cookies set", seen)
	}
	for _, a := range []reply{page, done} {
		h := a.header
		if h.Get("Cache-Control") != "no-store" || h.Get("Referrer-Policy") != "no-referrer" ||
			h.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("headers %v", h)
		}
	}
	policy := page.header.Get("Content-Security-Policy")
	if !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") ||
		strings.Contains(policy, "script") {
		t.Errorf("policy %q", policy)
	}
	if strings.Contains(page.body, "<script") || strings.Contains(page.body, "style=") {
		t.Errorf("inline script or style:\n%s", page.body)
	}
	remembered := e.cookiesMatching(b, "domicile_region")
	if len(remembered) != 1 || remembered[0].Value != testIdentity.Region {
		t.Errorf("region cookie %v", remembered)
	}
}

// A repeated callback neither opens nor closes a session. A browser that is signed in continues to its destination. A
// browser that never received the first response starts a new sign-in.
func TestSignIn_handlesRepeatedCallback(t *testing.T) {
	for name, dev := range map[string]bool{"https": false, "dev": true} {
		t.Run(name, func(t *testing.T) {
			e := newTestEnv(t, dev)
			acme := e.addTenant("acme", "acme.example")
			acme.addProvisionedUser("sub-alice", "alice@acme.example")
			b, late := e.newBrowser(), e.newBrowser()
			callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
			// Simulate a reload before the first response arrives.
			late.SetCookies(e.serverURL(), e.cookiesMatching(b, "domicile_tx_"))
			if done := e.get(b, callback); done.status != http.StatusSeeOther {
				t.Fatalf("callback: %d", done.status)
			}
			session := e.cookiesMatching(b, "domicile_session")[0].Value
			e.activeNode.Store(1)
			if page := e.get(b, callback); page.status != http.StatusSeeOther || page.header.Get("Location") != "/" {
				t.Errorf("with a session: %d to %q\n%s", page.status, page.header.Get("Location"), page.body)
			}
			page := e.get(late, callback)
			if left := e.cookiesMatching(late, "domicile_tx_"); !isSignInRetryRedirect(page) || len(left) != 1 {
				t.Errorf("without a session: %d to %q, with cookies %v", page.status, page.header.Get("Location"), left)
			}
			if status, _ := e.fetchSession(b); status != http.StatusOK ||
				e.cookiesMatching(b, "domicile_session")[0].Value != session {
				t.Errorf("the original session returned %d, or was replaced", status)
			}
			if status, _ := e.fetchSession(late); status != http.StatusUnauthorized {
				t.Errorf("the second browser has a session: %d", status)
			}
			if n := acme.provider.CountRequests(oidctest.EndpointToken); n != 1 {
				t.Errorf("%d codes were sent to the provider", n)
			}
			if page := e.get(e.newBrowser(), callback); !isSignInRetryRedirect(page) {
				t.Errorf("another browser was not redirected to a new sign-in:\n%s", page.body)
			}
		})
	}
}

func TestSignIn_worksInParallelTabs(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	first := e.obtainCallbackURL(b, "alice@acme.example", "/first")
	second := e.obtainCallbackURL(b, "alice@acme.example", "/second")
	for target, callback := range map[string]string{"/first": first, "/second": second} {
		if done := e.get(b, callback); done.header.Get("Location") != target {
			t.Errorf("%d to %q, want %q", done.status, done.header.Get("Location"), target)
		}
	}
	for range 9 {
		e.startSignIn(b, url.Values{"email": {"alice@acme.example"}})
		e.ledger.Advance(time.Second)
	}
	if n := len(e.cookiesMatching(b, "domicile_tx_")); n != 5 {
		t.Errorf("%d transactions are kept", n)
	}
}

func TestSignIn_worksThroughOrganizationLink(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	page := e.get(b, "/login/acme")
	if page.status != http.StatusOK || !strings.Contains(page.body, "Org acme") ||
		!strings.Contains(page.body, `href="https://eu.example.com/login/acme"`) {
		t.Errorf("%d\n%s", page.status, page.body)
	}
	authURL, _ := e.startSignIn(b, url.Values{"organization": {"Acme"}})
	if authURL == "" {
		t.Fatal("the organization's link does not start a sign-in")
	}
	if done := e.get(b, e.authenticateAtIdP(b, authURL, "alice@acme.example")); done.status != http.StatusSeeOther {
		t.Errorf("callback: %d", done.status)
	}
	if page := e.get(b, "/login/nobody"); page.status != http.StatusNotFound || strings.Contains(page.body, "nobody") {
		t.Errorf("unknown organization: %d\n%s", page.status, page.body)
	}
	acme.putConnection(false)
	if page := e.get(b, "/login/acme"); page.status != http.StatusNotFound {
		t.Errorf("organization without a connection: %d", page.status)
	}
}

// If an organization's plan does not include single sign-on, new sign-ins cannot start, and pending ones cannot finish.
func TestSignIn_requiresPlanWithSSO(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
	plans := command.SettingsFields{Plans: []directory.Plan{{Name: "free"}}, DefaultPlan: "free"}
	e.ledger.MustApply("", &command.PutSettings{SettingsFields: plans})
	e.wantRefusal(b, e.get(b, callback), oidc.ReasonPlan)
	if authURL, page := e.startSignIn(e.newBrowser(), url.Values{"email": {"alice@acme.example"}}); authURL != "" ||
		page.status != http.StatusForbidden || !strings.Contains(page.body, "plan") {
		t.Errorf("start: %d %q\n%s", page.status, authURL, page.body)
	}
	if page := e.get(e.newBrowser(), "/login/acme"); page.status != http.StatusNotFound {
		t.Errorf("the organization's link: %d", page.status)
	}
}

// The sign-in page lists the other regions and preserves return_to, but does not echo an email parameter from the URL.
func TestSignIn_offersOtherRegions(t *testing.T) {
	e := newTestEnv(t, false)
	page := e.get(e.newBrowser(), "/login?return_to=/secret&email=alice@acme.example")
	if !strings.Contains(page.body, `name="region" value="eu"`) || strings.Contains(page.body, "alice") {
		t.Errorf("page:\n%s", page.body)
	}
	if !strings.Contains(page.body, `name="return_to" value="/secret"`) {
		t.Errorf("return_to is lost:\n%s", page.body)
	}
}

// Looking up the identity provider for an email address must not reveal which users exist.
func TestSignIn_preventsUserEnumeration(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	known, first := e.startSignIn(e.newBrowser(), url.Values{"email": {"alice@acme.example"}})
	unknown, second := e.startSignIn(e.newBrowser(), url.Values{"email": {"nobody@acme.example"}})
	if known == "" || unknown == "" || first.status != second.status {
		t.Errorf("%d %q and %d %q", first.status, known, second.status, unknown)
	}
	if hint, err := url.Parse(known); err != nil || hint.Query().Get("login_hint") != "alice@acme.example" {
		t.Errorf("no login_hint in %q", known)
	}
	if authURL, page := e.startSignIn(e.newBrowser(), url.Values{"email": {"alice@elsewhere.example"}}); authURL != "" ||
		page.status != http.StatusNotFound ||
		!strings.Contains(page.body, `value="alice@elsewhere.example"`) {
		t.Errorf("unknown domain: %d %q\n%s", page.status, authURL, page.body)
	}
}

func TestSignIn_fetchesMissingClaimsFromUserinfo(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.configureIdP("", oidctest.ThinToken)
	if done := e.signIn(e.newBrowser(), "alice@acme.example"); done.status != http.StatusSeeOther {
		t.Fatalf("callback: %d\n%s", done.status, done.body)
	}
	if acme.provider.CountRequests(oidctest.EndpointUserinfo) != 1 {
		t.Error("the userinfo endpoint was not called exactly once")
	}
}

func TestDeactivation_endsSessionsAtOnce(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	id := acme.addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	e.signIn(b, "alice@acme.example")
	acme.propose(&command.ReplaceUser{ID: id, UserFields: newUserFields("alice@acme.example", false, "alice@acme.example")})
	for node := range e.nodes {
		e.activeNode.Store(int64(node))
		if status, _ := e.fetchSession(b); status != http.StatusUnauthorized {
			t.Errorf("node %d returned %d, want 401", node, status)
		}
	}
	if home := e.get(b, "/"); home.status != http.StatusSeeOther || home.header.Get("Location") != "/login" {
		t.Errorf("home: %d", home.status)
	}
}

func TestSession_expires(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	e.signIn(b, "alice@acme.example")
	e.ledger.Advance(12*time.Hour + time.Second)
	if status, _ := e.fetchSession(b); status != http.StatusUnauthorized {
		t.Errorf("after 12 hours: %d", status)
	}
}

// A node that is cut off from the cluster cannot check sessions. It responds with 503, never 401, and does not delete
// the cookie.
func TestSession_returns503OnPartitionedNode(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	e.signIn(b, "alice@acme.example")
	late := e.obtainCallbackURL(b, "alice@acme.example", "/")
	e.ledger.SetUnavailable(true)
	api := e.get(b, "/api/v1/session")
	if api.status != http.StatusServiceUnavailable || api.header.Get("Retry-After") == "" ||
		api.header.Get("Content-Type") != "application/problem+json" {
		t.Errorf("session: %d %v", api.status, api.header)
	}
	if home := e.get(b, "/"); home.status != http.StatusServiceUnavailable || home.header.Get("Refresh") == "" {
		t.Errorf("home: %d %v", home.status, home.header)
	}
	for _, a := range []reply{
		e.get(b, late),
		e.do(b, http.MethodPost, "/logout", nil),
		e.do(b, http.MethodPost, "/login/start", url.Values{"email": {"alice@acme.example"}}),
	} {
		if a.status != http.StatusServiceUnavailable || a.header.Get("Retry-After") == "" {
			t.Errorf("%d %v", a.status, a.header)
		}
	}
	e.ledger.SetUnavailable(false)
	if status, _ := e.fetchSession(b); status != http.StatusOK {
		t.Errorf("after reconnecting: %d", status)
	}
	if done := e.get(b, late); done.status != http.StatusSeeOther {
		t.Errorf("retrying the callback: %d", done.status)
	}
}

func TestLogout_endsSession(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	e.signIn(b, "alice@acme.example")
	stolen := e.newBrowser()
	stolen.SetCookies(e.serverURL(), e.cookiesMatching(b, "domicile_session"))
	if page := e.get(b, "/logout"); page.status != http.StatusOK || !strings.Contains(page.body, `action="/logout"`) {
		t.Errorf("confirmation page: %d\n%s", page.status, page.body)
	}
	if status, _ := e.fetchSession(b); status != http.StatusOK {
		t.Fatal("a GET request ended the session")
	}
	if a := e.do(b, http.MethodPost, "/logout", nil); a.status != http.StatusSeeOther {
		t.Fatalf("logout: %d", a.status)
	}
	if page := e.get(b, "/logout"); !strings.Contains(page.body, "You are signed out") {
		t.Errorf("afterwards:\n%s", page.body)
	}
	if len(e.cookiesMatching(b, "domicile_session")) != 0 {
		t.Error("the session cookie was not deleted")
	}
	if status, _ := e.fetchSession(stolen); status != http.StatusUnauthorized {
		t.Errorf("a copy of the cookie returned %d, want 401", status)
	}
}

func TestForms_rejectCrossSitePosts(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	e.signIn(b, "alice@acme.example")
	for _, path := range []string{"/logout", "/login/start"} {
		for _, header := range [][]string{
			{"Sec-Fetch-Site", "cross-site"},
			{"Sec-Fetch-Site", "same-site"},
			{"Sec-Fetch-Site", "", "Origin", "https://evil.example"},
			{"Sec-Fetch-Site", "", "Origin", "null"},
		} {
			a := e.do(b, http.MethodPost, path, url.Values{"email": {"alice@acme.example"}}, header...)
			if a.status != http.StatusForbidden || len(a.header.Values("Set-Cookie")) != 0 {
				t.Errorf("%s with %q: %d", path, header, a.status)
			}
		}
	}
	if status, _ := e.fetchSession(b); status != http.StatusOK {
		t.Error("a cross-site form ended the session")
	}
}

func TestSignIn_logsNoPersonalData(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.addIdPUser("sub-mallory", "mallory@acme.example", nil)
	b := e.newBrowser()
	callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
	e.get(b, callback)
	e.get(b, callback)
	e.signIn(e.newBrowser(), "mallory@acme.example")
	acme.configureIdP("", oidctest.TokenError)
	e.signIn(e.newBrowser(), "alice@acme.example")
	u, err := url.Parse(callback)
	if err != nil {
		t.Fatal(err)
	}
	logs := e.logs.String()
	for _, secret := range []string{
		"alice", "mallory", "acme.example", "client secret", u.Query().Get("code"), u.Query().Get("state"), "dom_us_",
		"call +1",
	} {
		if strings.Contains(logs, secret) {
			t.Errorf("the logs contain %q", secret)
		}
	}
	if !strings.Contains(logs, "signed in") || !strings.Contains(logs, "not_provisioned") {
		t.Errorf("the logs lack the expected sign-in entries:\n%s", logs)
	}
}

// A user who is provisioned just before the callback arrives can sign in.
func TestSignIn_acceptsUserProvisionedJustBeforeCallback(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addIdPUser("sub-bob", "bob@acme.example", nil)
	b := e.newBrowser()
	callback := e.obtainCallbackURL(b, "bob@acme.example", "/")
	acme.addUser(directory.SourceSCIM, "bob@acme.example", "bob@acme.example")
	if done := e.get(b, callback); done.status != http.StatusSeeOther {
		t.Errorf("callback: %d", done.status)
	}
}

func TestSignIn_concurrentCallbacksSucceed(t *testing.T) {
	e := newTestEnv(t, false)
	e.addTenant("acme", "acme.example").addProvisionedUser("sub-alice", "alice@acme.example")
	var group sync.WaitGroup
	for range 8 {
		b := e.newBrowser()
		callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
		group.Go(func() {
			if done := e.get(b, callback); done.status != http.StatusSeeOther {
				t.Errorf("callback: %d", done.status)
			}
		})
	}
	group.Wait()
}

// An application may pass a login hint. The hint only prefills the form, and only if it is an email address.
func TestLoginHint_prefillsOnlyEmailAddresses(t *testing.T) {
	e := newTestEnv(t, false)
	for hint, want := range map[string]bool{"ada@acme.example": true, "<b>ada</b>": false, "ada": false} {
		page := e.get(e.newBrowser(), e.server.URL+"/login?login_hint="+url.QueryEscape(hint))
		if got := strings.Contains(page.body, `value="ada@acme.example"`); got != want || strings.Contains(page.body, "<b>") {
			t.Errorf("hint %q: shown %t, want %t", hint, got, want)
		}
	}
}
