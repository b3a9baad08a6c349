package httpapi_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/internal/api"
)

func (env *adminEnv) lookUpDomain(name string) (found api.DomainLookup) {
	env.t.Helper()
	got := env.do(adminRequest{method: "GET", path: "/api/v1/domains/" + url.PathEscape(name)})
	if err := json.Unmarshal([]byte(got.body), &found); err != nil || got.status != http.StatusOK {
		env.t.Fatalf("%s: %d %s", name, got.status, got.body)
	}
	return found
}

func TestLookUpDomain(t *testing.T) {
	t.Parallel()
	env := newAdminEnv(t)
	acme := env.addTenant("acme", "acme.example", "xn--bcher-kva.example")
	sub := acme.addSecondConnection("xn--bcher-kva.example")
	acme.propose(&command.PutDomain{Name: "claimed.example", Challenge: strings.Repeat("c", 52)})
	want := func(name string, want api.DomainLookup) {
		t.Helper()
		if found := env.lookUpDomain(name); found != want {
			t.Errorf("%s: %+v, want %+v", name, found, want)
		}
	}
	known := api.DomainLookup{Name: "acme.example", Known: true, Organization: string(acme.id), Slug: "acme"}
	withSignIn := known
	withSignIn.SignsIn, withSignIn.Connection = true, string(acme.connection)
	want(" ACME.example.", withSignIn)
	withSignIn.Name, withSignIn.Connection = "xn--bcher-kva.example", string(sub.connection)
	want("bücher.example", withSignIn)
	for _, name := range []string{"globex.example", "mail.acme.example", "claimed.example"} {
		want(name, api.DomainLookup{Name: name})
	}
	for _, name := range []string{"acme", "*.acme.example", "%20", "%ff", strings.Repeat("a", 3000) + ".example"} {
		env.wantProblem(adminRequest{method: "GET", path: "/api/v1/domains/" + name}, http.StatusNotFound, "")
	}

	acme.updateOrg(func(f *command.OrganizationFields) { f.Suspended = true })
	want("acme.example", known)
	acme.updateOrg(func(f *command.OrganizationFields) { f.Suspended = false })
	acme.putConnection(false)
	sub.putConnection(false)
	want("acme.example", known)
	acme.moveToOtherRegion()
	want("acme.example", api.DomainLookup{Name: "acme.example", MovedTo: "https://eu.example.com"})
}

// Only a region-wide API key may look up domains, because the result reveals who the customers are.
func TestLookUpDomain_requiresRegionWideAPIKey(t *testing.T) {
	t.Parallel()
	env := newAdminEnv(t)
	acme := env.addTenant("acme", "acme.example")
	createKey := func(path, rest string) string {
		return "Bearer " + env.mustDo(http.StatusCreated, adminRequest{
			method: "POST", path: path, body: `{"name":"Shop",` + rest + `}`,
		})["key"].(string)
	}
	for token, want := range map[string]int{
		"-": http.StatusUnauthorized,
		createKey("/api/v1/keys", `"rights":["domains:read"]`):                                http.StatusOK,
		createKey("/api/v1/keys", `"rights":["people:read"]`):                                 http.StatusForbidden,
		createKey("/api/v1/keys", `"rights":["domains:read"],"organizations":["acme"]`):       http.StatusForbidden,
		createKey(organizationsPath+"/"+string(acme.id)+"/keys", `"rights":["domains:read"]`): http.StatusForbidden,
	} {
		if got := env.do(adminRequest{method: "GET", path: "/api/v1/domains/acme.example", token: token}); got.status != want {
			t.Errorf("%d, want %d: %s", got.status, want, got.body)
		}
	}
}
