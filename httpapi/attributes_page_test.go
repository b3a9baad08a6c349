package httpapi_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
)

func TestAttributesPage_preservesWithheldCustomAttributes(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	urn := f.params["urn"]
	wantList := func(want ...string) {
		t.Helper()
		if got := fetchJSON[api.Organization](env,
			adminRequest{method: "GET", path: f.path}).Withheld; !slices.Equal(got, want) {
			t.Fatalf("%q are withheld, want %q", got, want)
		}
	}
	env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: f.path, body: `{"withheld_attributes":["custom"]}`})
	f.submitAsOwner("/attributes", url.Values{"do": {"withhold"}, "name": {"title"}})
	f.submitAsOwner("/attributes", url.Values{"do": {"release"}, "name": {urn + ":x"}})
	wantList("custom", "title")
	if page := f.openPage("/attributes").body; !strings.Contains(page, "Stop withholding all custom attributes") ||
		strings.Contains(page, `value="`+urn+`:x"`) {
		t.Errorf("the page does not show that all custom attributes are withheld:\n%s", page)
	}

	env.mustDo(http.StatusOK, adminRequest{
		method: "PUT", path: f.path + "/schemas/" + urn,
		body: `{"resource":"User","id":"` + urn +
			`","name":"X","attributes":[{"name":"x","type":"string"},{"name":"salary","type":"string"}]}`,
	})
	user := f.mustSendSCIM("POST", "/Users",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","`+urn+`"],"userName":"ada@acme.example","`+urn+
			`":{"salary":"1"}}`)
	read := adminRequest{
		method: "GET", path: f.path + "/users/" + user["id"].(string),
		token: env.createAPIKeyAuthHeader(`"rights":["people:read"],"attributes":["custom"]`),
	}
	if got := fetchJSON[api.User](env, read).Attributes; len(got) != 0 {
		t.Errorf("the API key can read withheld attributes: %s", got)
	}

	f.submitAsOwner("/attributes", url.Values{"do": {"release"}, "name": {"custom"}})
	if page := f.openPage("/attributes").body; !strings.Contains(page, "<strong>salary</strong>") ||
		!strings.Contains(page, `value="`+urn+`:salary"`) {
		t.Errorf("the page does not offer to withhold the salary alone:\n%s", page)
	}
	wantList("title")
	if got := fetchJSON[api.User](env, read).Attributes; len(got) != 1 {
		t.Errorf("the API key reads %s, want the salary", got)
	}
}
