package httpapi_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/test/product/regiontest"
)

// Every API operation must reject a query parameter that it does not define.
func TestAPI_rejectsUnknownQueryParameters(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	org := env.CreateOrganization("acme")
	id := strings.TrimPrefix(org, regiontest.OrganizationsPath+"/")
	paths := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "GET", Path: "/api/v1/openapi.json",
	})["paths"].(map[string]any)
	operations := 0
	for path, methods := range paths {
		path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(strings.Replace(path, regiontest.OrganizationsPath+"/{id}",
			regiontest.OrganizationsPath+"/"+id, 1), "nobody")
		for method := range methods.(map[string]any) {
			operations++
			method = strings.ToUpper(method)
			problem := env.WantProblem(regiontest.AdminRequest{
				Method: method, Path: path + "?_=1&no_such=1",
			}, http.StatusBadRequest,
				"no_such")
			if detail := problem["detail"].(string); !strings.Contains(detail, `unknown query parameter "no_such"`) {
				t.Errorf("%s %s: %s", method, path, detail)
			}
			if method != http.MethodGet || strings.HasSuffix(path, "/backup") || strings.HasSuffix(path, "/snapshot") {
				continue
			}
			if got := env.Do(regiontest.AdminRequest{
				Method: method, Path: path + "?page_size=2&page_token=&_=1&_dc=x",
			}); got.Status == http.StatusBadRequest && strings.Contains(got.Body, "unknown query parameter") {
				t.Errorf("%s %s rejects parameters that released clients and scripts send: %s", method, path, got.Body)
			}
		}
	}
	if operations < 150 {
		t.Errorf("only %d operations", operations)
	}

	for name, want := range map[string]struct{ method, path, detail string }{
		"sessions of one user":      {"DELETE", org + "/sessions?user=nobody", "/users/{user}/sessions"},
		"sessions of an empty user": {"DELETE", org + "/sessions?user=", "/users/{user}/sessions"},
		"wrong letter case":         {"GET", org + "/users?Source=scim", `unknown query parameter "Source"`},
		"event type":                {"GET", org + "/events?type=user.", `unknown query parameter "type"`},
		"a limit":                   {"GET", org + "/events?limit=5", `unknown query parameter "limit"`},
		"a domain": {
			"GET", regiontest.OrganizationsPath + "?domain=acme.example", `unknown query parameter "domain"`,
		},
		"conflicting values": {"GET", org + "/users?source=scim&source=invited", "source is specified more than once"},
		"invalid escape":     {"DELETE", org + "/sessions?user=%zz", "cannot parse the query string"},
		"a semicolon":        {"DELETE", org + "/sessions?user=a;b=c", "cannot parse the query string"},
	} {
		got := env.Do(regiontest.AdminRequest{Method: want.method, Path: want.path})
		if got.Status != http.StatusBadRequest ||
			!strings.Contains(got.Body, strings.Trim(strings.ReplaceAll(want.detail, `"`, `\"`), " ")) {
			t.Errorf("%s: %d %s", name, got.Status, got.Body)
		}
	}
	both := env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: org + "/users?" + url.Values{"limit": {"5"}, "sort": {"name"}}.Encode(),
	}, http.StatusBadRequest, "limit")
	if also, _ := both["also"].([]any); len(also) != 1 {
		t.Errorf("want an error for each of two unknown parameters, got %v", both)
	}
	// authentication comes before the query check
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: org + "/users?limit=5", Token: "-"}, http.StatusUnauthorized, "")
}
