package api_test

import (
	"net/http"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// Redirect URIs are compared exactly, so normalization removes only surrounding white space and quotes. A value with
// several URIs or a wildcard is rejected, because saving it would make every sign-in fail.
func TestAdmin_trimsAndValidatesRedirectURIs(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: "/api/v1/applications",
		Body: `{"name":"Shop","redirect_uris":["http://127.0.0.1/cb ","\"https://Shop.example/cb\""],"post_logout_redirect_uris":["\u201chttps://shop.example/\u201d"]}`})
	if !regiontest.EqualJSON(created["redirect_uris"], []string{"http://127.0.0.1/cb", "https://Shop.example/cb"}) ||
		!regiontest.EqualJSON(created["post_logout_redirect_uris"], []string{"https://shop.example/"}) {
		t.Errorf("created application = %v", created)
	}
	for uri, reason := range map[string]string{
		"https://a.example/cb https://b.example/cb": "multiple URLs",
		"https://a.example/cb,https://b.example/cb": "multiple URLs", "https://a.example/*": "contains a wildcard",
	} {
		problem := env.WantProblem(regiontest.AdminRequest{
			Method: "POST", Path: "/api/v1/applications", Body: `{"name":"Shop","redirect_uris":["` + uri + `"]}`,
		}, http.StatusBadRequest, "redirect_uris[0]")
		if !strings.Contains(problem["detail"].(string), reason) {
			t.Errorf("%s: %v", uri, problem["detail"])
		}
	}
	link := regiontest.AdminRequest{
		Method: "POST", Path: env.CreateOrganization("acme") + "/setup-links",
		Body: `{"steps":["Sign_In, domains"],"return_url":"'https://app.example/settings' "}`,
	}
	if created := env.MustDo(http.StatusCreated, link); created["return_url"] != "https://app.example/settings" ||
		!regiontest.EqualJSON(created["steps"], []string{"domains", "sign-in"}) {
		t.Errorf("the link is %v", created)
	}
}

// Filters and group mappings ignore case, quotes and white space when they match group names. If a filter's syntax is
// not supported, the error shows the correct syntax.
func TestAccess_matchesGroupNamesLeniently(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	path := env.CreateOrganization("rep")
	rep := directory.OrganizationID(path[len(regiontest.OrganizationsPath)+1:])
	for _, name := range []string{"eng-web", "IT", "Ops ", "Site\u00a0A", "Sales, EMEA"} {
		env.Ledger.MustApply(rep, &command.CreateGroup{
			ID:     directory.ResourceID(directory.Fold(name)),
			Source: directory.SourceSCIM, GroupFields: command.GroupFields{
				DisplayName: name, DisplayNameKey: directory.Fold(name), ExternalID: name,
			},
		})
	}
	put := func(rules string) map[string]any {
		preview := env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "POST", Path: path + "/access/preview", Body: `{"mode":"auto","auto":` + rules + `}`,
		})["preview"].(string)
		return env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "PUT", Path: path + "/access", Body: `{"mode":"auto","auto":` + rules + `,"preview":"` + preview + `"}`,
		})
	}
	for filter, teams := range map[string]string{
		"eng-*, it": "eng-web IT", "eng-*; it": "eng-web IT", `\"eng-*\"`: "eng-web", "Ops": "Ops ", "ops ": "Ops ",
		"Site A": "Site\u00a0A", "site\u00a0a": "Site\u00a0A",
		"Sales, EMEA": "Sales, EMEA", "sales*, it": "IT Sales, EMEA",
	} {
		access := put(`{"filter":["` + filter + `"]}`)
		var names []string
		for _, team := range env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "GET", Path: path + "/teams",
		})["teams"].([]any) {
			names = append(names, team.(map[string]any)["name"].(string))
		}
		if got := strings.Join(names, " "); got != teams {
			t.Errorf("filter %s creates teams %q, want %q: %v", filter, got, teams, access["auto"])
		}
	}
	for _, filter := range []string{"^eng-.*$", "eng%"} {
		problem := env.WantProblem(regiontest.AdminRequest{
			Method: "PUT", Path: path + "/access", Body: `{"mode":"auto","auto":{"filter":["it","` + filter + `"]}}`,
		}, http.StatusBadRequest, "auto.filter[1]")
		if detail := problem["detail"].(string); !strings.Contains(detail, `"eng-*"`) && !strings.Contains(detail, `"eng*"`) {
			t.Errorf("%s: %s", filter, detail)
		}
	}
	for _, name := range []string{"Ops", "Ops ", "site a", "Site\u00a0A", "“IT”"} {
		put(`{"roles":[{"group":"` + name + `","role":"Administrator "}]}`)
	}
}
