package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
)

func (env *appEnv) setSuspended(suspended bool) {
	env.testEnv.t.Helper()
	env.updateOrg(func(f *command.OrganizationFields) { f.Suspended = suspended })
}

// Users of a suspended organization cannot access applications. They are told why when they sign in. Owners can still
// sign in to the console, but not to applications.
func TestSuspension_blocksAccessToApplications(t *testing.T) {
	env := newAppEnv(t, false)
	env.propose(&command.ChangeGrants{
		Put: []command.Grant{{User: env.addProvisionedUser("ada", "ada@acme.example"), Role: directory.RoleOwner}},
	})
	b := env.newSignedInBrowser(appUserEmail)
	code := env.obtainCode(b)
	env.setSuspended(true)
	if a := env.get(b, apps.PathVerify); a.status != http.StatusUnauthorized {
		t.Errorf("a session from before the suspension: status %d, want 401", a.status)
	}
	if a := env.sendBackendRequest(http.MethodPost, apps.PathToken,
		tokenRequestForm(code)); a.status != http.StatusBadRequest ||
		!strings.Contains(a.body, string(authserver.CodeInvalidGrant)) {
		t.Errorf("redeeming a code from before the suspension: %d %s", a.status, a.body)
	}
	if a := env.signIn(env.newBrowser(), appUserEmail); a.status != http.StatusForbidden ||
		!strings.Contains(a.body, "Your organization is suspended") {
		t.Errorf("signing in: %d\n%s", a.status, a.body)
	}
	owner := env.newSignedInBrowser("ada@acme.example")
	if a := env.get(owner, apps.PathVerify); a.status != http.StatusForbidden {
		t.Errorf("forward auth with an owner's session: status %d, want 403", a.status)
	}
	if params := env.appCallbackParams(env.get(owner,
		env.authorizePath())); params.Get("error") != string(authserver.CodeAccessDenied) || params.Has("code") {
		t.Errorf("the application received %v", params)
	}
	if a := env.get(owner, "/api/v1/session"); a.status != http.StatusUnauthorized {
		t.Errorf("an owner's session: %d %s", a.status, a.body)
	}
	for _, path := range []string{"/", "/console/acme"} {
		if a := env.get(owner, path); a.status != http.StatusOK ||
			!strings.Contains(a.body, "This organization is suspended.") {
			t.Errorf("%s does not show the suspension notice: %d\n%s", path, a.status, a.body)
		}
	}
	env.setSuspended(false)
	if a := env.get(env.newSignedInBrowser(appUserEmail), apps.PathVerify); a.status != http.StatusOK {
		t.Errorf("afterwards: %d", a.status)
	}
}

// Invited users see the suspension notice only after they have entered the correct code.
func TestSuspension_blocksEmailCodeSignIn(t *testing.T) {
	env := newLocalEnv(t)
	(&appEnv{testEnv: env.testEnv, tenant: env.tenant}).setSuspended(true)
	b := env.newBrowser()
	env.post(b, "/login/local/mail", url.Values{"email": {invitedEmail}, "organization": {"acme"}})
	a := env.post(b, "/login/local/code", url.Values{"code": {env.extractFromEmail(invitedEmail, emailCodePattern)}})
	if a.status != http.StatusForbidden || !strings.Contains(a.body, "Your organization is suspended") {
		t.Errorf("%d\n%s", a.status, a.body)
	}
}

// Only the operator can suspend an organization, either through the API or in the console. The console shows how many
// users are affected. Changes from the identity provider are still stored during the suspension.
func TestSuspension_isControlledByOperator(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	id := f.provisionUser("sam")
	path := "/api/v1/organizations/" + string(f.id)
	env.wantProblem(adminRequest{method: "PATCH", path: path, session: f.owner, body: `{"suspended":true}`},
		http.StatusForbidden, "suspended")
	env.wantProblem(adminRequest{method: "PATCH", path: path, body: `{"suspended":"yes"}`}, http.StatusBadRequest, "suspended")
	for range 2 {
		if got := env.mustDo(http.StatusOK,
			adminRequest{method: "PATCH", path: path, body: `{"suspended":true}`}); got["suspended"] != true {
			t.Errorf("suspended: %v", got)
		}
	}
	if got := env.do(adminRequest{method: "GET", path: path, session: f.owner}); got.status != http.StatusUnauthorized {
		t.Errorf("the owner's session from before the suspension: %d", got.status)
	}
	f.provisionUser("late")
	f.mustSendSCIM("PUT", "/Users/"+id,
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"sam","active":false}`)
	operator := env.signInAsOperator()
	const page = "/region/organizations"
	if got := env.postFormWithLinkCookie(page, operator, "do=resume", "id="+string(f.id)); got.status != http.StatusOK ||
		!strings.Contains(got.body, `value="suspend"`) {
		t.Errorf("resuming: %d\n%s", got.status, got.body)
	}
	if got := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path + "/users/" + id}); got["active"] != false {
		t.Errorf("the deactivation during the suspension is lost: %v", got)
	}
	if got := env.postFormWithLinkCookie(page, operator, "do=suspend", "id="+string(f.id),
		"name=Acme"); got.status != http.StatusOK || !strings.Contains(got.body, "could no longer sign in") {
		t.Errorf("confirmation page: %d\n%s", got.status, got.body)
	}
	if got := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path}); got["suspended"] != false {
		t.Error("the organization was suspended without confirmation")
	}
	if got := env.postFormWithLinkCookie(page, operator, "do=suspend-now",
		"id="+string(f.id)); got.status != http.StatusOK || !strings.Contains(got.body, `value="resume"`) {
		t.Errorf("suspended: %d\n%s", got.status, got.body)
	}
}
