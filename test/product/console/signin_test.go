package console_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// An owner can test a requested connection before it is activated, using the redirect URI from the setup guide. The
// test sign-in shows who would be signed in. Only the owner's browser sees the result, and the ledger records only
// that a test has passed.
func TestConsoleTestSignIn_recordsOnlyThatItPassed(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	tn := e.AddTenant("acme", "acme.example")
	tn.Propose(&command.ChangeGrants{
		Put: []command.Grant{{User: tn.AddProvisionedUser("ada", "ada@acme.example"), Role: directory.RoleOwner}},
	})
	owner := func() *oidctest.Browser {
		b := e.NewBrowser()
		e.SignIn(b, "ada@acme.example")
		return b
	}
	b := owner()
	address := regexp.MustCompile(`https://[^"<]*/signin-oidc/[0-9a-f-]+`).FindString(e.Get(b,
		"/console/acme/connect/okta").Body)
	other, err := oidctest.New(oidctest.Config{
		TLS: e.TLS, Now: e.Ledger.Now, Outbound: e.Parts.Providers.HTTPClient(),
		Clients: []oidctest.Client{{
			ID: "new", Secret: "new secret", RedirectURIs: []string{address},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(other.Close)
	for _, name := range []string{"ada", "eve"} {
		other.AddUser(oidctest.User{
			Subject: "new-" + name, Email: name + "@acme.example", EmailVerified: true, Password: regiontest.Password,
		})
	}
	b.StopAt = func(u *url.URL) bool { return strings.HasPrefix(u.Path, "/console/acme/requests/") }
	page := e.Do(b, http.MethodPost, "/console/acme/connect/okta", url.Values{
		"do": {"create"}, "issuer": {other.Issuer()}, "client_id": {"new"}, "client_secret": {"new secret"},
		"domains": {"acme.example"},
	}).Header.Get("Location")

	for email, wantText := range map[string]string{
		"ada@acme.example": "You would be signed in as ada@acme.example.",
		"eve@acme.example": "No one in your organization matches this account",
	} {
		b := owner()
		b.StopAt = func(u *url.URL) bool { return strings.HasPrefix(other.Issuer(), u.Scheme+"://"+u.Host) }
		started := e.Do(b, http.MethodPost, page, url.Values{"do": {"test"}})
		if started.Status != http.StatusSeeOther {
			t.Fatalf("the test sign-in did not start: %d\n%s", started.Status, started.Body)
		}
		callback := e.AuthenticateAtIdP(b, started.Header.Get("Location"), email)
		tn.AddProvisionedUser("new-"+email[:3], "new-"+email) // an unrelated write during the test sign-in
		before := e.LedgerSeq()
		if stranger := e.Get(e.NewBrowser(), callback); strings.Contains(stranger.Body, email) {
			t.Errorf("another browser can see the test sign-in of %s", email)
		}
		if got := e.Get(b, callback); !strings.Contains(got.Body, wantText) ||
			!strings.Contains(got.Body, "new-"+email[:3]) || strings.Contains(got.Body, "new secret") {
			t.Errorf("%s: %d\n%s", email, got.Status, got.Body)
		}
		if after := e.LedgerSeq(); after-before != map[string]uint64{"ada@acme.example": 1}[email] {
			t.Errorf("the test sign-in of %s wrote %d commands", email, after-before)
		}
		if status, _ := e.FetchSession(b); status != http.StatusOK {
			t.Errorf("the owner's session after the test sign-in: status %d, want 200", status)
		}
	}
}

var scimTokenPattern = regexp.MustCompile(`dom_us_[0-9A-Za-z]{20,}`)

// A SCIM token is shown in full only once. Afterward, the page shows its last four characters. The page also shows
// whether provisioning is paused.
func TestConsole_managesDirectorySync(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	send := func(path string, form url.Values) regiontest.Reply {
		return env.Do(regiontest.AdminRequest{
			Method: "POST", Path: "/console/acme" + path, Body: form.Encode(),
			ContentType: "application/x-www-form-urlencoded", Session: f.Owner, Site: "same-origin",
		})
	}
	created := send("/directory-sync", url.Values{"do": {"create-token"}, "name": {"Entra ID"}})
	token := scimTokenPattern.FindString(created.Body)
	if token == "" || !strings.Contains(created.Body, "/scim/v2/"+string(f.ID)) {
		t.Fatalf("%d\n%s", created.Status, created.Body)
	}
	list := env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/directory-sync", Session: f.Owner}).Body
	if strings.Contains(list, token) || !strings.Contains(list, "…"+token[len(token)-4:]) {
		t.Errorf("the list must show only the last four characters of the token\n%s", list)
	}
	for _, c := range []struct{ do, wantText string }{{"pause", `value="resume"`}, {"resume", `value="pause"`}} {
		if got := send("/directory-sync", url.Values{"do": {c.do}}); !strings.Contains(got.Body, c.wantText) {
			t.Errorf("%s: %d\n%s", c.do, got.Status, got.Body)
		}
	}
	// Saving one settings form does not change the settings on other forms.
	send("/settings", url.Values{"do": {"save"}, "sign_in.session_lifetime": {"3600"}, "sure": {"true"}})
	send("/settings", url.Values{"do": {"save"}, "phone.may_change": {"false", "true"}, "phone.must_confirm": {"false"}})
	got := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path})
	if policy, phone := got["sign_in"].(map[string]any), got["phone"].(map[string]any); policy["session_lifetime"] != 3600.0 ||
		phone["may_change"] != true || phone["must_confirm"] != false {
		t.Errorf("the organization has %v, %v", policy, phone)
	}
}

// A break-glass address cannot be used until it has a passkey or recovery codes. The console shows the owner which of
// these addresses are ready to use.
func TestConsole_showsBreakGlassReadiness(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	getPage := func(path string) string {
		return env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme" + path, Session: f.Owner}).Body
	}
	const unready = "sign-in not set up yet"
	f.Propose(&command.PutRecovery{Email: "help@acme.example", Handle: "help", Hashes: []directory.Hash{{1}}})
	if page := getPage("/sign-in"); !strings.Contains(page, ">ready") || strings.Contains(page, unready) {
		t.Errorf("an address with recovery codes is not shown as ready\n%s", page)
	}
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: f.Path, Body: `{"sign_in":{"require_sso":true}}`})
	got := env.Do(regiontest.AdminRequest{
		Method: "POST", Path: "/console/acme/sign-in", Session: f.BreakGlass, Site: "same-origin",
		ContentType: "application/x-www-form-urlencoded", Body: "do=stop-requiring",
	})
	if got.Status != http.StatusOK ||
		env.MustDo(http.StatusOK,
			regiontest.AdminRequest{Method: "GET", Path: f.Path})["sign_in"].(map[string]any)["require_sso"] != false {
		t.Errorf("a break-glass session could not turn off the SSO requirement: %d\n%s", got.Status, got.Body)
	}
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: f.Path, Body: `{"break_glass":["new@acme.example"]}`})
	if page := getPage("/sign-in"); strings.Contains(page, ">ready") || !strings.Contains(page, unready) {
		t.Errorf("an address without credentials is shown as ready\n%s", page)
	}
}
