package console_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func TestAttributesPage_preservesWithheldCustomAttributes(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	urn := f.Params["urn"]
	wantList := func(want ...string) {
		t.Helper()
		if got := regiontest.FetchJSON[api.Organization](env,
			regiontest.AdminRequest{Method: "GET", Path: f.Path}).Withheld; !slices.Equal(got, want) {
			t.Fatalf("%q are withheld, want %q", got, want)
		}
	}
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: f.Path, Body: `{"withheld_attributes":["custom"]}`})
	f.SubmitAsOwner("/attributes", url.Values{"do": {"withhold"}, "name": {"title"}})
	f.SubmitAsOwner("/attributes", url.Values{"do": {"release"}, "name": {urn + ":x"}})
	wantList("custom", "title")
	if page := f.OpenPage("/attributes").Body; !strings.Contains(page, "Stop withholding all custom attributes") ||
		strings.Contains(page, `value="`+urn+`:x"`) {
		t.Errorf("the page does not show that all custom attributes are withheld:\n%s", page)
	}

	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: f.Path + "/schemas/" + urn,
		Body: `{"resource":"User","id":"` + urn +
			`","name":"X","attributes":[{"name":"x","type":"string"},{"name":"salary","type":"string"}]}`,
	})
	user := f.MustSendSCIM("POST", "/Users",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","`+urn+`"],"userName":"ada@acme.example","`+urn+
			`":{"salary":"1"}}`)
	read := regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/users/" + user["id"].(string),
		Token: env.CreateAPIKeyAuthHeader(`"rights":["people:read"],"attributes":["custom"]`),
	}
	if got := regiontest.FetchJSON[api.User](env, read).Attributes; len(got) != 0 {
		t.Errorf("the API key can read withheld attributes: %s", got)
	}

	f.SubmitAsOwner("/attributes", url.Values{"do": {"release"}, "name": {"custom"}})
	if page := f.OpenPage("/attributes").Body; !strings.Contains(page, "<strong>salary</strong>") ||
		!strings.Contains(page, `value="`+urn+`:salary"`) {
		t.Errorf("the page does not offer to withhold the salary alone:\n%s", page)
	}
	wantList("title")
	if got := regiontest.FetchJSON[api.User](env, read).Attributes; len(got) != 1 {
		t.Errorf("the API key reads %s, want the salary", got)
	}
}
