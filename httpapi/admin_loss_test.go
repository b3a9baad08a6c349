package httpapi_test

import (
	"net/http"
	"testing"
)

// When the identity provider removes access, the change is listed as a loss. The access can be restored, and the
// restore can be undone later. Throughout, SCIM returns the data that the identity provider sent.
func TestRestoreLoss_isReversible(t *testing.T) {
	p := newProvisionedOrg(t, 0)
	env := p.adminEnv
	path := p.path
	scim := p.mustSendSCIM
	user := scim(http.StatusCreated, "POST", "/Users",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"ada","active":true}`)["id"].(string)
	group := scim(http.StatusCreated, "POST", "/Groups",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Staff","members":[{"value":"`+user+
			`"}]}`)["id"].(string)
	scim(http.StatusOK, "PUT", "/Groups/"+group,
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Staff","members":[]}`)

	losses := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path + "/losses"})["losses"].([]any)
	if len(losses) != 1 {
		t.Fatalf("losses: %v", losses)
	}
	loss := path + "/losses/" + losses[0].(map[string]any)["id"].(string)
	teams := func() int {
		t.Helper()
		return len(env.mustDo(http.StatusOK,
			adminRequest{method: "GET", path: path + "/users/" + user + "/access"})["teams"].([]any))
	}
	env.wantProblem(adminRequest{method: "POST", path: loss + "/restore", body: `{"users":["nobody"]}`},
		http.StatusBadRequest, "users")
	env.wantProblem(adminRequest{method: "POST", path: loss + "/restore", body: `{"users":"all"}`}, http.StatusBadRequest,
		"users")
	env.wantProblem(adminRequest{method: "POST", path: path + "/losses/x/restore", body: `{}`}, http.StatusNotFound, "")
	for range 2 {
		if got := env.mustDo(http.StatusOK,
			adminRequest{method: "POST", path: loss + "/restore", body: `{}`}); got["restored"] != 1.0 || teams() != 1 {
			t.Fatalf("restored: %v, %d teams", got, teams())
		}
	}
	if members := scim(http.StatusOK, "GET", "/Groups/"+group, "")["members"]; members != nil && len(members.([]any)) != 0 {
		t.Errorf("SCIM returned restored members: %v", members)
	}
	for range 2 {
		if got := env.do(adminRequest{method: "DELETE", path: loss + "/restore"}); got.status != http.StatusNoContent ||
			teams() != 0 {
			t.Fatalf("ended: %d, %d teams", got.status, teams())
		}
	}
}
