package console_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/directory"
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
	for range 2 {
		problem := env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: path}, http.StatusConflict, "cascade")
		regiontest.WantTexts(t, fmt.Sprint(problem["code"], problem["detail"]), "descendants_remain", "the key is revoked", "Offspring")
		if keys := env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/keys"}).Body; strings.Contains(keys, `"id":"`+id) {
			t.Errorf("the key is not revoked: %s", keys)
		}
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: path + "?cascade=false"})
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/keys", Token: child})
	if list := env.MustDo(http.StatusOK,
		regiontest.AdminRequest{Method: "GET", Path: path + "/descendants"})["descendants"].([]any); len(list) != 1 {
		t.Errorf("descendants %v", list)
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: path + "?cascade=true"})
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/keys", Token: child}, http.StatusUnauthorized, "")
}

func TestConsole_preselectsChildKeysForRevocation(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	for isDeclined, want := range map[bool]int{true: http.StatusOK, false: http.StatusUnauthorized} {
		id, child := createParentAndChildKeys(f)
		page := f.SubmitAsOwner("/keys", url.Values{"do": {"revoke"}, "id": {id}, "name": {"First"}})
		regiontest.WantTexts(t, page.Body, "First", "Offspring")
		form := regiontest.DefaultFormValues(t, page, "revoke")
		if isDeclined {
			form.Del("cascade")
		}
		f.SubmitAsOwner("/keys", form)
		if _, exists := f.ReadView().Key(f.ID, directory.KeyID(id)); exists {
			t.Errorf("declined: %t; the key is not revoked", isDeclined)
		}
		if got := env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/keys", Token: child}); got.Status != want {
			t.Errorf("declined: %t; the second key gets %d, want %d", isDeclined, got.Status, want)
		}
	}
}
