package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestConsole_activatesInactiveUser(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	id := f.createResource("/users", `{"email":"lee@acme.example"}`)
	if got := env.do(adminRequest{
		method: "PATCH", path: f.path + "/users/" + id, body: `{"active":false}`,
	}); got.status != http.StatusOK {
		t.Fatalf("deactivated: %d\n%s", got.status, got.body)
	}
	const button = `value="activate"`
	if got := f.submitAsOwner("/people/"+id,
		url.Values{"do": {"save"}, "display_name": {"Lee"}}); !strings.Contains(got.body, button) {
		t.Errorf("saving the name activated the user, or the page has no activate button: %d\n%s", got.status, got.body)
	} else if strings.Contains(got.body, "Not in any team") {
		t.Error("the page claims that the user has no teams, which is unknown for inactive users")
	}
	if got := f.submitAsOwner("/people/"+id,
		url.Values{"do": {"activate"}, "active": {"true"}}); got.status != http.StatusOK || strings.Contains(got.body, button) {
		t.Errorf("activated: %d\n%s", got.status, got.body)
	}
}
