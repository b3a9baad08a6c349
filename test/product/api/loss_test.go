package api_test

import (
	"net/http"
	"testing"

	"domicile/test/product/regiontest"
)

// When the identity provider removes access, the change is listed as a loss. The access can be restored, and the
// restore can be undone later. Throughout, SCIM returns the data that the identity provider sent.
func TestRestoreLoss_isReversible(t *testing.T) {
	p := newProvisionedOrg(t, 0)
	env := p.AdminEnv
	path := p.path
	scim := p.mustSendSCIM
	user := scim(http.StatusCreated, "POST", "/Users",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"ada","active":true}`)["id"].(string)
	group := scim(http.StatusCreated, "POST", "/Groups",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Staff","members":[{"value":"`+user+
			`"}]}`)["id"].(string)
	scim(http.StatusOK, "PUT", "/Groups/"+group,
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Staff","members":[]}`)

	losses := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path + "/losses"})["losses"].([]any)
	if len(losses) != 1 {
		t.Fatalf("losses: %v", losses)
	}
	loss := path + "/losses/" + losses[0].(map[string]any)["id"].(string)
	teams := func() int {
		t.Helper()
		return len(env.MustDo(http.StatusOK,
			regiontest.AdminRequest{Method: "GET", Path: path + "/users/" + user + "/access"})["teams"].([]any))
	}
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: loss + "/restore", Body: `{"users":["nobody"]}`},
		http.StatusBadRequest, "users")
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: loss + "/restore", Body: `{"users":"all"}`,
	}, http.StatusBadRequest,
		"users")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/losses/x/restore", Body: `{}`}, http.StatusNotFound, "")
	for range 2 {
		if got := env.MustDo(http.StatusOK,
			regiontest.AdminRequest{Method: "POST", Path: loss + "/restore", Body: `{}`}); got["restored"] != 1.0 || teams() != 1 {
			t.Fatalf("restored: %v, %d teams", got, teams())
		}
	}
	if members := scim(http.StatusOK, "GET", "/Groups/"+group, "")["members"]; members != nil && len(members.([]any)) != 0 {
		t.Errorf("SCIM returned restored members: %v", members)
	}
	for range 2 {
		if got := env.Do(regiontest.AdminRequest{Method: "DELETE", Path: loss + "/restore"}); got.Status != http.StatusNoContent ||
			teams() != 0 {
			t.Fatalf("ended: %d, %d teams", got.Status, teams())
		}
	}
}
