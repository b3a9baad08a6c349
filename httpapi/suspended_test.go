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

func (s *appEnv) setSuspended(suspended bool) {
	s.testEnv.t.Helper()
	s.updateOrg(func(f *command.OrganizationFields) { f.Suspended = suspended })
}

// Users of a suspended organization cannot access applications, and see the reason when they sign in. Owners can still
// sign in to the console, but not to applications.
func TestSuspended_blocksApplications(t *testing.T) {
	s := newAppEnv(t, false)
	s.propose(&command.ChangeGrants{
		Put: []command.Grant{{User: s.addProvisionedUser("ada", "ada@acme.example"), Role: directory.RoleOwner}},
	})
	b := s.newSignedInBrowser(appUserEmail)
	code := s.obtainCode(b)
	s.setSuspended(true)
	if a := s.get(b, apps.PathVerify); a.status != http.StatusUnauthorized {
		t.Errorf("a session from before the suspension: status %d, want 401", a.status)
	}
	if a := s.doFromBackend(http.MethodPost, apps.PathToken,
		tokenRequestForm(code)); a.status != http.StatusBadRequest ||
		!strings.Contains(a.body, string(authserver.CodeInvalidGrant)) {
		t.Errorf("redeeming a code from before the suspension: %d %s", a.status, a.body)
	}
	if a := s.signIn(s.browser(), appUserEmail); a.status != http.StatusForbidden ||
		!strings.Contains(a.body, "Your organization is suspended") {
		t.Errorf("signing in: %d\n%s", a.status, a.body)
	}
	owner := s.newSignedInBrowser("ada@acme.example")
	if a := s.get(owner, apps.PathVerify); a.status != http.StatusForbidden {
		t.Errorf("forward auth with an owner's session: status %d, want 403", a.status)
	}
	if params := s.appCallbackParams(s.get(owner,
		s.authorizePath())); params.Get("error") != string(authserver.CodeAccessDenied) || params.Has("code") {
		t.Errorf("the application received %v", params)
	}
	if a := s.get(owner, "/api/v1/session"); a.status != http.StatusUnauthorized {
		t.Errorf("an owner's session: %d %s", a.status, a.body)
	}
	for _, path := range []string{"/", "/console/acme"} {
		if a := s.get(owner, path); a.status != http.StatusOK || !strings.Contains(a.body, "This organization is suspended.") {
			t.Errorf("%s does not show the suspension notice: %d\n%s", path, a.status, a.body)
		}
	}
	s.setSuspended(false)
	if a := s.get(s.newSignedInBrowser(appUserEmail), apps.PathVerify); a.status != http.StatusOK {
		t.Errorf("afterwards: %d", a.status)
	}
}

// Invited users see the suspension notice only after they have entered the correct code.
func TestSuspended_blocksEmailCodeSignIn(t *testing.T) {
	p := newLocalEnv(t)
	(&appEnv{testEnv: p.testEnv, tenant: p.tenant}).setSuspended(true)
	b := p.browser()
	p.post(b, "/login/local/mail", url.Values{"email": {invitedEmail}, "organization": {"acme"}})
	a := p.post(b, "/login/local/code", url.Values{"code": {p.extractFromEmail(invitedEmail, emailCodePattern)}})
	if a.status != http.StatusForbidden || !strings.Contains(a.body, "Your organization is suspended") {
		t.Errorf("%d\n%s", a.status, a.body)
	}
}

// The operator can suspend an organization through the API, or on a page that shows how many users are affected. Owners
// cannot. Changes that the identity provider sends during the suspension are stored.
func TestSuspended_isControlledByOperator(t *testing.T) {
	o := newAdminEnv(t)
	e := o.newOrgFixture("acme")
	id := e.provisionUser("sam")
	path := "/api/v1/organizations/" + string(e.id)
	o.wantProblem(adminRequest{method: "PATCH", path: path, session: e.owner, body: `{"suspended":true}`},
		http.StatusForbidden, "suspended")
	o.wantProblem(adminRequest{method: "PATCH", path: path, body: `{"suspended":"yes"}`}, http.StatusBadRequest, "suspended")
	for range 2 {
		if got := o.mustDo(http.StatusOK,
			adminRequest{method: "PATCH", path: path, body: `{"suspended":true}`}); got["suspended"] != true {
			t.Errorf("suspended: %v", got)
		}
	}
	if got := o.do(adminRequest{method: "GET", path: path, session: e.owner}); got.status != http.StatusUnauthorized {
		t.Errorf("the owner's session from before the suspension: %d", got.status)
	}
	e.provisionUser("late")
	e.mustSCIM("PUT", "/Users/"+id,
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"sam","active":false}`)
	operator := o.signInAsOperator()
	const page = "/region/organizations"
	if got := o.postFormWithLinkCookie(page, operator, "do=resume", "id="+string(e.id)); got.status != http.StatusOK ||
		!strings.Contains(got.body, `value="suspend"`) {
		t.Errorf("resuming: %d\n%s", got.status, got.body)
	}
	if got := o.mustDo(http.StatusOK, adminRequest{method: "GET", path: path + "/users/" + id}); got["active"] != false {
		t.Errorf("the deactivation during the suspension is lost: %v", got)
	}
	if got := o.postFormWithLinkCookie(page, operator, "do=suspend", "id="+string(e.id),
		"name=Acme"); got.status != http.StatusOK || !strings.Contains(got.body, "could no longer sign in") {
		t.Errorf("confirmation page: %d\n%s", got.status, got.body)
	}
	if got := o.mustDo(http.StatusOK, adminRequest{method: "GET", path: path}); got["suspended"] != false {
		t.Error("the organization was suspended without confirmation")
	}
	if got := o.postFormWithLinkCookie(page, operator, "do=suspend-now",
		"id="+string(e.id)); got.status != http.StatusOK || !strings.Contains(got.body, `value="resume"`) {
		t.Errorf("suspended: %d\n%s", got.status, got.body)
	}
}
