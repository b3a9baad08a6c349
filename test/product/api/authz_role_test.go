package api_test

import (
	"net/http"
	"testing"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// A user's role in the organization or in a team determines what the user may do. A role change takes effect with the
// next request.
func TestAuthz_enforcesRoles(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	ann, team := f.Path+"/users/"+f.Params["user"], f.Path+"/teams/"+f.Params["team"]
	other := f.Path + "/teams/" + f.CreateResource("/teams", `{"name":"Support"}`)
	asAnn := func(method, path, body string, want int) {
		t.Helper()
		if got := env.Do(regiontest.AdminRequest{Method: method, Path: path, Session: f.Member, Body: body}); got.Status != want {
			t.Errorf("%s %s: status %d, want %d: %s", method, path, got.Status, want, got.Body)
		}
	}
	asAnn("GET", team+"/members", "", http.StatusForbidden)

	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: team + "/members/" + f.Params["user"], Body: `{"role":"administrator"}`,
	})
	asAnn("GET", team+"/members", "", http.StatusOK)
	asAnn("PATCH", team, `{"name":"Billing"}`, http.StatusOK)
	asAnn("GET", other+"/members", "", http.StatusForbidden)
	asAnn("GET", f.Path+"/teams", "", http.StatusForbidden)

	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PUT", Path: ann + "/roles/administrator", Body: `{}`})
	asAnn("GET", f.Path+"/teams", "", http.StatusOK)
	asAnn("GET", f.Path+"/users", "", http.StatusOK)
	asAnn("GET", f.Path+"/scim-tokens", "", http.StatusForbidden)
	asAnn("PUT", ann+"/roles/owner", `{}`, http.StatusForbidden)

	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PUT", Path: ann + "/roles/owner", Body: `{}`})
	asAnn("GET", f.Path+"/scim-tokens", "", http.StatusOK)
	asAnn("DELETE", ann+"/roles/owner", `{}`, http.StatusNoContent)
	asAnn("GET", f.Path+"/scim-tokens", "", http.StatusForbidden)
}

// The last owner cannot be removed, because only the operator could then assign a new owner.
func TestAuthz_protectsLastOwner(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"solo","name":"Solo"}`,
	})
	f := &regiontest.OrgFixture{Env: env, ID: directory.OrganizationID(created["id"].(string)), Slug: "solo"}
	f.Path = regiontest.OrganizationsPath + "/" + string(f.ID)
	ann := f.CreateResource("/users", `{"email":"ann@solo.example","role":"owner"}`)
	bob := f.CreateResource("/users", `{"email":"bob@solo.example"}`)
	session, _ := f.OpenLocalSession("ann@solo.example", directory.ResourceID(ann))
	asAnn := func(method, path, body string, want int) {
		t.Helper()
		if got := env.Do(regiontest.AdminRequest{
			Method: method, Path: f.Path + "/users/" + path, Session: session, Body: body,
		}); got.Status != want {
			t.Errorf("%s %s: status %d, want %d: %s", method, path, got.Status, want, got.Body)
		}
	}
	asAnn("DELETE", ann+"/roles/owner", `{}`, http.StatusConflict)
	asAnn("DELETE", ann, `{}`, http.StatusConflict)
	asAnn("PUT", bob+"/roles/owner", `{}`, http.StatusOK)
	asAnn("DELETE", ann+"/roles/owner", `{}`, http.StatusNoContent)
	// the operator is allowed to remove the last owner
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/users/" + bob + "/roles/owner"})
}
