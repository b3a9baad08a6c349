package httpapi_test

import (
	"net/http"
	"testing"

	"domicile/fsm/directory"
)

// A user's role in the organization or in a team determines what the user may do. A role change takes effect with the
// next request.
func TestAuthz_enforcesRoles(t *testing.T) {
	o := newAdminEnv(t)
	e := o.newOrgFixture("acme")
	ann, team := e.path+"/users/"+e.params["user"], e.path+"/teams/"+e.params["team"]
	other := e.path + "/teams/" + e.create("/teams", `{"name":"Support"}`)
	asAnn := func(method, path, body string, want int) {
		t.Helper()
		if got := o.do(adminRequest{method: method, path: path, session: e.member, body: body}); got.status != want {
			t.Errorf("%s %s: status %d, want %d: %s", method, path, got.status, want, got.body)
		}
	}
	asAnn("GET", team+"/members", "", http.StatusForbidden)

	o.mustDo(http.StatusOK, adminRequest{
		method: "PUT", path: team + "/members/" + e.params["user"], body: `{"role":"administrator"}`,
	})
	asAnn("GET", team+"/members", "", http.StatusOK)
	asAnn("PATCH", team, `{"name":"Billing"}`, http.StatusOK)
	asAnn("GET", other+"/members", "", http.StatusForbidden)
	asAnn("GET", e.path+"/teams", "", http.StatusForbidden)

	o.mustDo(http.StatusOK, adminRequest{method: "PUT", path: ann + "/roles/administrator", body: `{}`})
	asAnn("GET", e.path+"/teams", "", http.StatusOK)
	asAnn("GET", e.path+"/users", "", http.StatusOK)
	asAnn("GET", e.path+"/scim-tokens", "", http.StatusForbidden)
	asAnn("PUT", ann+"/roles/owner", `{}`, http.StatusForbidden)

	o.mustDo(http.StatusOK, adminRequest{method: "PUT", path: ann + "/roles/owner", body: `{}`})
	asAnn("GET", e.path+"/scim-tokens", "", http.StatusOK)
	asAnn("DELETE", ann+"/roles/owner", `{}`, http.StatusNoContent)
	asAnn("GET", e.path+"/scim-tokens", "", http.StatusForbidden)
}

// The last owner cannot be removed, because only the operator could assign a new one.
func TestAuthz_protectsLastOwner(t *testing.T) {
	o := newAdminEnv(t)
	created := o.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: organizationsPath, body: `{"slug":"solo","name":"Solo"}`,
	})
	e := &orgFixture{env: o, id: directory.OrganizationID(created["id"].(string)), slug: "solo"}
	e.path = organizationsPath + "/" + string(e.id)
	ann := e.create("/users", `{"email":"ann@solo.example","role":"owner"}`)
	bob := e.create("/users", `{"email":"bob@solo.example"}`)
	session, _ := e.signInLocal("ann@solo.example", directory.ResourceID(ann))
	asAnn := func(method, path, body string, want int) {
		t.Helper()
		if got := o.do(adminRequest{
			method: method, path: e.path + "/users/" + path, session: session, body: body,
		}); got.status != want {
			t.Errorf("%s %s: status %d, want %d: %s", method, path, got.status, want, got.body)
		}
	}
	asAnn("DELETE", ann+"/roles/owner", `{}`, http.StatusConflict)
	asAnn("DELETE", ann, `{}`, http.StatusConflict)
	asAnn("PUT", bob+"/roles/owner", `{}`, http.StatusOK)
	asAnn("DELETE", ann+"/roles/owner", `{}`, http.StatusNoContent)
	// the operator is allowed to remove the last owner
	o.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: e.path + "/users/" + bob + "/roles/owner"})
}
