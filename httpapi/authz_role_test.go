package httpapi_test

import (
	"net/http"
	"testing"

	"domicile/fsm/directory"
)

// A user's role in the organization or in a team determines what the user may do. A role change takes effect with the
// next request.
func TestAuthz_enforcesRoles(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	ann, team := f.path+"/users/"+f.params["user"], f.path+"/teams/"+f.params["team"]
	other := f.path + "/teams/" + f.createResource("/teams", `{"name":"Support"}`)
	asAnn := func(method, path, body string, want int) {
		t.Helper()
		if got := env.do(adminRequest{method: method, path: path, session: f.member, body: body}); got.status != want {
			t.Errorf("%s %s: status %d, want %d: %s", method, path, got.status, want, got.body)
		}
	}
	asAnn("GET", team+"/members", "", http.StatusForbidden)

	env.mustDo(http.StatusOK, adminRequest{
		method: "PUT", path: team + "/members/" + f.params["user"], body: `{"role":"administrator"}`,
	})
	asAnn("GET", team+"/members", "", http.StatusOK)
	asAnn("PATCH", team, `{"name":"Billing"}`, http.StatusOK)
	asAnn("GET", other+"/members", "", http.StatusForbidden)
	asAnn("GET", f.path+"/teams", "", http.StatusForbidden)

	env.mustDo(http.StatusOK, adminRequest{method: "PUT", path: ann + "/roles/administrator", body: `{}`})
	asAnn("GET", f.path+"/teams", "", http.StatusOK)
	asAnn("GET", f.path+"/users", "", http.StatusOK)
	asAnn("GET", f.path+"/scim-tokens", "", http.StatusForbidden)
	asAnn("PUT", ann+"/roles/owner", `{}`, http.StatusForbidden)

	env.mustDo(http.StatusOK, adminRequest{method: "PUT", path: ann + "/roles/owner", body: `{}`})
	asAnn("GET", f.path+"/scim-tokens", "", http.StatusOK)
	asAnn("DELETE", ann+"/roles/owner", `{}`, http.StatusNoContent)
	asAnn("GET", f.path+"/scim-tokens", "", http.StatusForbidden)
}

// The last owner cannot be removed, because only the operator could then assign a new owner.
func TestAuthz_protectsLastOwner(t *testing.T) {
	env := newAdminEnv(t)
	created := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: organizationsPath, body: `{"slug":"solo","name":"Solo"}`,
	})
	f := &orgFixture{env: env, id: directory.OrganizationID(created["id"].(string)), slug: "solo"}
	f.path = organizationsPath + "/" + string(f.id)
	ann := f.createResource("/users", `{"email":"ann@solo.example","role":"owner"}`)
	bob := f.createResource("/users", `{"email":"bob@solo.example"}`)
	session, _ := f.openLocalSession("ann@solo.example", directory.ResourceID(ann))
	asAnn := func(method, path, body string, want int) {
		t.Helper()
		if got := env.do(adminRequest{
			method: method, path: f.path + "/users/" + path, session: session, body: body,
		}); got.status != want {
			t.Errorf("%s %s: status %d, want %d: %s", method, path, got.status, want, got.body)
		}
	}
	asAnn("DELETE", ann+"/roles/owner", `{}`, http.StatusConflict)
	asAnn("DELETE", ann, `{}`, http.StatusConflict)
	asAnn("PUT", bob+"/roles/owner", `{}`, http.StatusOK)
	asAnn("DELETE", ann+"/roles/owner", `{}`, http.StatusNoContent)
	// the operator is allowed to remove the last owner
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: f.path + "/users/" + bob + "/roles/owner"})
}
