package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/test/product/regiontest"
)

func TestConsole_activatesInactiveUser(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	id := f.CreateResource("/users", `{"email":"lee@acme.example"}`)
	if got := env.Do(regiontest.AdminRequest{
		Method: "PATCH", Path: f.Path + "/users/" + id, Body: `{"active":false}`,
	}); got.Status != http.StatusOK {
		t.Fatalf("deactivated: %d\n%s", got.Status, got.Body)
	}
	const button = `value="activate"`
	if got := f.SubmitAsOwner("/people/"+id,
		url.Values{"do": {"save"}, "display_name": {"Lee"}}); !strings.Contains(got.Body, button) {
		t.Errorf("saving the name activated the user, or the page has no activate button: %d\n%s", got.Status, got.Body)
	} else if strings.Contains(got.Body, "Not in any team") {
		t.Error("the page claims that the user has no teams, which is unknown for inactive users")
	}
	if got := f.SubmitAsOwner("/people/"+id,
		url.Values{"do": {"activate"}, "active": {"true"}}); got.Status != http.StatusOK || strings.Contains(got.Body, button) {
		t.Errorf("activated: %d\n%s", got.Status, got.Body)
	}
}
