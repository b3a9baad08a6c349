package console_test

import (
	"net/http"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

func TestExplain_namesOnlyActorsThatCallerMayList(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	kim, team := provisionNamedUser(f, "kim", "Kim Kestrel"), f.Params["team"]
	access := f.Path + "/users/" + kim + "/access"
	signIn := func(name, fields string) regiontest.AdminRequest {
		id := f.CreateResource("/users", `{"email":"`+name+`@acme.example",`+fields+`}`)
		session, _ := f.OpenLocalSession(name+"@acme.example", directory.ResourceID(id))
		return regiontest.AdminRequest{Session: session, Site: "same-origin"}
	}
	send := func(caller regiontest.AdminRequest, method, path, body string) string {
		caller.Method, caller.Path, caller.Body = method, path, body
		got := env.Do(caller)
		if got.Status != http.StatusOK {
			t.Fatalf("%s %s: %d %s", method, path, got.Status, got.Body)
		}
		return got.Body
	}
	regionKey := func(rights string) regiontest.AdminRequest {
		return regiontest.AdminRequest{Token: env.CreateAPIKeyAuthHeader(`"rights":[` + rights + `]`)}
	}
	owner, administrator := regiontest.AdminRequest{Session: f.Owner, Site: "same-origin"}, signIn("admin", `"role":"administrator"`)
	lead := signIn("lead", `"teams":[{"team":"`+team+`","role":"administrator"}]`)
	terraform := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/keys", Body: `{"name":"Terraform","rights":["teams:write"]}`,
	})["key"].(string)

	token, secret := createToken(f, "")
	f.Params["bearer"] = "Bearer " + secret
	putSCIMGroup(f, "Sales", kim)
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/scim-tokens/" + token})
	send(owner, "PUT", f.Path+"/users/"+kim+"/roles/administrator", `{}`)
	send(regiontest.AdminRequest{Token: "Bearer " + terraform}, "PUT", f.Path+"/teams/"+f.CreateResource("/teams", `{"name":"Ops"}`)+"/members/"+kim, `{}`)
	send(regionKey(`"teams:write"`), "PUT", f.Path+"/teams/"+f.CreateResource("/teams", `{"name":"QA"}`)+"/members/"+kim, `{}`)

	for _, c := range []struct{ reader, response, names string }{
		{"the operator", send(regiontest.AdminRequest{}, "GET", access, ""), "Root user, Okta, Terraform, Mirror"},
		{"an owner", send(owner, "GET", access, ""), "Root user, Okta, Terraform"},
		{"an administrator", send(administrator, "GET", access, ""), "Root user"},
		{"a key for teams", send(regionKey(`"teams:read"`), "GET", access, ""), ""},
		{"a key for teams and users", send(regionKey(`"teams:read","people:read"`), "GET", access, ""), "Root user"},
		{"a team's administrator", send(lead, "PUT", f.Path+"/teams/"+team+"/members/"+kim, `{}`), ""},
	} {
		for _, name := range []string{"Root user", "Okta", "Terraform", "Mirror"} {
			if want := strings.Contains(c.names, name); strings.Contains(c.response, `"`+name+`"`) != want {
				t.Errorf("%s should see %q: %t\n%s", c.reader, name, want, c.response)
			}
		}
	}
}
