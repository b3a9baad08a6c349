package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// keyWithChild creates a key of the organization that creates another one. It returns the id of the first, and the token of the second.
func (e *estate) keyWithChild() (id, child string) {
	e.office.t.Helper()
	first := e.office.must(http.StatusCreated, ask{method: "POST", path: e.path + "/keys", body: `{"name":"First","rights":["keys:write"]}`})
	second := e.office.must(http.StatusCreated, ask{
		method: "POST", path: e.path + "/keys", body: `{"name":"Offspring","rights":["keys:read"]}`, token: "Bearer " + first["key"].(string),
	})
	return first["id"].(string), "Bearer " + second["key"].(string)
}

func TestRevokeKey_cascadesOnlyOnRequest(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	id, child := e.keyWithChild()
	path := e.path + "/keys/" + id
	o.must(http.StatusNoContent, ask{method: "DELETE", path: path})
	o.must(http.StatusOK, ask{method: "GET", path: e.path + "/keys", token: child})
	if list := o.must(http.StatusOK, ask{method: "GET", path: path + "/descendants"})["descendants"].([]any); len(list) != 1 {
		t.Errorf("descendants %v", list)
	}
	o.must(http.StatusNoContent, ask{method: "DELETE", path: path + "?cascade=true"})
	o.refused(ask{method: "GET", path: e.path + "/keys", token: child}, http.StatusUnauthorized, "")
}

func TestConsole_revokingAKeyAsksAboutThoseItCreated(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	for button, want := range map[string]int{"revoke-only": http.StatusOK, "revoke-all": http.StatusUnauthorized} {
		id, child := e.keyWithChild()
		// The script confirms the button by itself, which must not skip the list.
		page := e.send("/keys", url.Values{"do": {"revoke"}, "id": {id}, "name": {"First"}, "sure": {"true"}})
		if !strings.Contains(page.body, "First") || !strings.Contains(page.body, "Offspring") || !strings.Contains(page.body, `value="`+button+`"`) {
			t.Fatalf("the question is\n%s", page.body)
		}
		e.send("/keys", url.Values{"do": {button}, "id": {id}, "sure": {"true"}})
		o.refused(ask{method: "DELETE", path: e.path + "/keys/" + id}, http.StatusNotFound, "")
		if got := o.do(ask{method: "GET", path: e.path + "/keys", token: child}); got.status != want {
			t.Errorf("after %s the second key gets %d, want %d", button, got.status, want)
		}
	}
}
