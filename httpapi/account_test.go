package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/directory"
)

// In a break-glass session, pages show the person who actually signed in, not the root user.
func TestBreakGlass_showsAccountHolder(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	checkIdentity := func(name, email string) {
		t.Helper()
		user := env.mustDo(http.StatusOK,
			adminRequest{method: "GET", path: "/api/v1/session", session: f.breakGlass})["user"].(map[string]any)
		if user["displayName"] != name || user["email"] != email {
			t.Errorf("signed in as %v, want %s, %s", user, name, email)
		}
		for _, path := range []string{"/", "/logout"} {
			page := env.do(adminRequest{method: "GET", path: path, session: f.breakGlass})
			if page.status != http.StatusOK || !strings.Contains(page.body, name) || strings.Contains(page.body, "root@") {
				t.Errorf("%s: %d\n%s", path, page.status, page.body)
			}
		}
	}
	checkIdentity("help@acme.example", "help@acme.example")
	f.createResource("/users", `{"email":"help@acme.example","display_name":"Helen Help"}`)
	checkIdentity("Helen Help", "help@acme.example")
}

// After a break-glass sign-in, the user lands on the page for repairing single sign-on.
func TestBreakGlass_canReplaceClientSecret(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	if got := env.do(adminRequest{method: "GET", path: "/", session: f.breakGlass}); got.status != http.StatusOK ||
		!strings.Contains(got.body, "Replace secret") {
		t.Errorf("%d\n%s", got.status, got.body)
	}
	done := env.do(adminRequest{
		method: "POST", path: "/console/acme/sign-in", session: f.breakGlass, site: "same-origin", contentType: formContentType,
		body: url.Values{"do": {"replace-secret"}, "connection": {f.params["connection"]}, "client_secret": {"new"}}.Encode(),
	})
	if done.status != http.StatusOK {
		t.Fatalf("%d\n%s", done.status, done.body)
	}
	if rotated := env.mustDo(http.StatusOK, adminRequest{
		method: "GET", path: f.path + "/connections/" + f.params["connection"],
	}); rotated["rotating"] != true {
		t.Errorf("%v", rotated)
	}
}

// Users can end their sessions and change their phone number on the account page.
func TestAccount_managesSessionsAndPhoneNumber(t *testing.T) {
	env := newPhoneEnv(t, directory.PhonePolicy{MayChange: true})
	b, otherBrowser := env.testEnv.newBrowser(), env.testEnv.newBrowser()
	env.testEnv.signIn(otherBrowser, appUserEmail)
	env.testEnv.signIn(b, appUserEmail)
	accountURL := env.testEnv.server.URL + "/account"
	submit := func(status int, wantText string, fields ...string) {
		t.Helper()
		form := url.Values{}
		for i := 0; i < len(fields); i += 2 {
			form.Set(fields[i], fields[i+1])
		}
		resp := env.testEnv.do(b, http.MethodPost, accountURL, form)
		if resp.status == http.StatusSeeOther {
			resp = env.testEnv.get(b, accountURL)
		}
		if resp.status != status || !strings.Contains(resp.body, wantText) {
			t.Errorf("%v: %d, want %d with %q\n%s", fields, resp.status, status, wantText, resp.body)
		}
	}
	submit(http.StatusOK, "You were signed out of all other sessions.", "do", "end-others")
	env.testEnv.wantSignedIn(otherBrowser, false)
	env.testEnv.wantSignedIn(b, true)
	submit(http.StatusBadRequest, `role="status"`, "do", "phone", "number", "<b>")
	submit(http.StatusOK, chosenPhone[1:], "do", "phone", "number", "+44 20 7946 0958")
	submit(http.StatusOK, "Code sent to your phone", "do", "code")
	submit(http.StatusBadRequest, "Code sent to your phone", "do", "confirm", "code", "1")
	submit(http.StatusOK, "Your phone number is confirmed.", "do", "confirm", "code", env.phoneSender.messages[0].Code)
	submit(http.StatusOK, idpPhone[1:], "do", "no-phone")
	submit(http.StatusNotFound, `role="status"`, "do", "end", "session", "nothing")
	submit(http.StatusBadRequest, "does not support the requested action", "do", "nothing")
}
