package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// createParentAndChildKeys creates an API key for the organization and uses it to create a second key. It returns the ID of
// the first key and the Authorization header for the second.
func (f *orgFixture) createParentAndChildKeys() (id, child string) {
	f.env.t.Helper()
	first := f.env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: f.path + "/keys", body: `{"name":"First","rights":["keys:write"]}`,
	})
	second := f.env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: f.path + "/keys", body: `{"name":"Offspring","rights":["keys:read"]}`,
		token: "Bearer " + first["key"].(string),
	})
	return first["id"].(string), "Bearer " + second["key"].(string)
}

func TestRevokeKey_revokesChildKeysOnlyIfRequested(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	id, child := f.createParentAndChildKeys()
	path := f.path + "/keys/" + id
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: path})
	env.mustDo(http.StatusOK, adminRequest{method: "GET", path: f.path + "/keys", token: child})
	if list := env.mustDo(http.StatusOK,
		adminRequest{method: "GET", path: path + "/descendants"})["descendants"].([]any); len(list) != 1 {
		t.Errorf("descendants %v", list)
	}
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: path + "?cascade=true"})
	env.wantProblem(adminRequest{method: "GET", path: f.path + "/keys", token: child}, http.StatusUnauthorized, "")
}

func TestConsole_offersToRevokeChildKeys(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	for button, want := range map[string]int{"revoke-only": http.StatusOK, "revoke-all": http.StatusUnauthorized} {
		id, child := f.createParentAndChildKeys()
		// The page's script adds sure=true after showing its own confirmation dialog. Even so, the server must list the
		// key's child keys before revoking it.
		page := f.submitAsOwner("/keys", url.Values{"do": {"revoke"}, "id": {id}, "name": {"First"}, "sure": {"true"}})
		if !strings.Contains(page.body, "First") || !strings.Contains(page.body, "Offspring") ||
			!strings.Contains(page.body, `value="`+button+`"`) {
			t.Fatalf("unexpected confirmation page:\n%s", page.body)
		}
		f.submitAsOwner("/keys", url.Values{"do": {button}, "id": {id}, "sure": {"true"}})
		env.wantProblem(adminRequest{method: "DELETE", path: f.path + "/keys/" + id}, http.StatusNotFound, "")
		if got := env.do(adminRequest{method: "GET", path: f.path + "/keys", token: child}); got.status != want {
			t.Errorf("after %s the second key gets %d, want %d", button, got.status, want)
		}
	}
}
