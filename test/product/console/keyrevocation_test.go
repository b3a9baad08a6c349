package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/test/product/regiontest"
)

// createParentAndChildKeys creates an API key for the organization and uses it to create a second key. It returns the ID of
// the first key and the Authorization header for the second.
func createParentAndChildKeys(f *regiontest.OrgFixture) (id, child string) {
	f.Env.T.Helper()
	first := f.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/keys", Body: `{"name":"First","rights":["keys:write"]}`,
	})
	second := f.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/keys", Body: `{"name":"Offspring","rights":["keys:read"]}`,
		Token: "Bearer " + first["key"].(string),
	})
	return first["id"].(string), "Bearer " + second["key"].(string)
}

func TestRevokeKey_revokesChildKeysOnlyIfRequested(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	id, child := createParentAndChildKeys(f)
	path := f.Path + "/keys/" + id
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: path})
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/keys", Token: child})
	if list := env.MustDo(http.StatusOK,
		regiontest.AdminRequest{Method: "GET", Path: path + "/descendants"})["descendants"].([]any); len(list) != 1 {
		t.Errorf("descendants %v", list)
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: path + "?cascade=true"})
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/keys", Token: child}, http.StatusUnauthorized, "")
}

func TestConsole_offersToRevokeChildKeys(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	for button, want := range map[string]int{"revoke-only": http.StatusOK, "revoke-all": http.StatusUnauthorized} {
		id, child := createParentAndChildKeys(f)
		// Even with sure=true, the server must list the key's child keys before revoking it.
		page := f.SubmitAsOwner("/keys", url.Values{"do": {"revoke"}, "id": {id}, "name": {"First"}, "sure": {"true"}})
		if !strings.Contains(page.Body, "First") || !strings.Contains(page.Body, "Offspring") ||
			!strings.Contains(page.Body, `value="`+button+`"`) {
			t.Fatalf("unexpected confirmation page:\n%s", page.Body)
		}
		f.SubmitAsOwner("/keys", url.Values{"do": {button}, "id": {id}, "sure": {"true"}})
		env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/keys/" + id}, http.StatusNotFound, "")
		if got := env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/keys", Token: child}); got.Status != want {
			t.Errorf("after %s the second key gets %d, want %d", button, got.Status, want)
		}
	}
}
