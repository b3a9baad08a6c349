package signin_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// In a break-glass session, pages show the person who actually signed in, not the root user.
func TestBreakGlass_showsAccountHolder(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	checkIdentity := func(name, email string) {
		t.Helper()
		user := env.MustDo(http.StatusOK,
			regiontest.AdminRequest{Method: "GET", Path: "/api/v1/session", Session: f.BreakGlass})["user"].(map[string]any)
		if user["displayName"] != name || user["email"] != email {
			t.Errorf("signed in as %v, want %s, %s", user, name, email)
		}
		for _, path := range []string{"/", "/logout"} {
			page := env.Do(regiontest.AdminRequest{Method: "GET", Path: path, Session: f.BreakGlass})
			if page.Status != http.StatusOK || !strings.Contains(page.Body, name) || strings.Contains(page.Body, "root@") {
				t.Errorf("%s: %d\n%s", path, page.Status, page.Body)
			}
		}
	}
	checkIdentity("help@acme.example", "help@acme.example")
	f.CreateResource("/users", `{"email":"help@acme.example","display_name":"Helen Help"}`)
	checkIdentity("Helen Help", "help@acme.example")
}

// After a break-glass sign-in, the user lands on the page for repairing single sign-on.
func TestBreakGlass_canReplaceClientSecret(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	if got := env.Do(regiontest.AdminRequest{Method: "GET", Path: "/", Session: f.BreakGlass}); got.Status != http.StatusOK ||
		!strings.Contains(got.Body, "Replace secret") {
		t.Errorf("%d\n%s", got.Status, got.Body)
	}
	done := env.Do(regiontest.AdminRequest{
		Method: "POST", Path: "/console/acme/sign-in", Session: f.BreakGlass, Site: "same-origin", ContentType: regiontest.FormType,
		Body: url.Values{"do": {"replace-secret"}, "connection": {f.Params["connection"]}, "client_secret": {"new"}}.Encode(),
	})
	if done.Status != http.StatusOK {
		t.Fatalf("%d\n%s", done.Status, done.Body)
	}
	if rotated := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/connections/" + f.Params["connection"],
	}); rotated["rotating"] != true {
		t.Errorf("%v", rotated)
	}
}

// Users can end their sessions and change their phone number on the account page.
func TestAccount_managesSessionsAndPhoneNumber(t *testing.T) {
	env := regiontest.NewPhoneEnv(t, directory.PhonePolicy{MayChange: true})
	b, otherBrowser := env.Env.NewBrowser(), env.Env.NewBrowser()
	env.Env.SignIn(otherBrowser, regiontest.AppUserEmail)
	env.Env.SignIn(b, regiontest.AppUserEmail)
	accountURL := env.Env.Server.URL + "/account"
	submit := func(status int, wantText string, fields ...string) {
		t.Helper()
		form := url.Values{}
		for i := 0; i < len(fields); i += 2 {
			form.Set(fields[i], fields[i+1])
		}
		resp := env.Env.Do(b, http.MethodPost, accountURL, form)
		if resp.Status == http.StatusSeeOther {
			resp = env.Env.Get(b, accountURL)
		}
		if resp.Status != status || !strings.Contains(resp.Body, wantText) {
			t.Errorf("%v: %d, want %d with %q\n%s", fields, resp.Status, status, wantText, resp.Body)
		}
	}
	submit(http.StatusOK, "You were signed out of all other sessions.", "do", "end-others")
	env.Env.WantSignedIn(otherBrowser, false)
	env.Env.WantSignedIn(b, true)
	submit(http.StatusBadRequest, `role="status"`, "do", "phone", "number", "<b>")
	submit(http.StatusOK, chosenPhone[1:], "do", "phone", "number", "+44 20 7946 0958")
	submit(http.StatusOK, "Code sent to your phone", "do", "code")
	submit(http.StatusBadRequest, "Code sent to your phone", "do", "confirm", "code", "1")
	submit(http.StatusOK, "Your phone number is confirmed.", "do", "confirm", "code", env.PhoneSender.Messages[0].Code)
	submit(http.StatusOK, regiontest.IdPPhone[1:], "do", "no-phone")
	submit(http.StatusNotFound, `role="status"`, "do", "end", "session", "nothing")
	submit(http.StatusBadRequest, "does not support the requested action", "do", "nothing")
}
