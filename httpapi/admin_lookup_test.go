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

func (o *office) lookUp(name string) (found api.DomainLookup) {
	o.t.Helper()
	got := o.do(ask{method: "GET", path: "/api/v1/domains/" + url.PathEscape(name)})
	if err := json.Unmarshal([]byte(got.body), &found); err != nil || got.status != http.StatusOK {
		o.t.Fatalf("%s: %d %s", name, got.status, got.body)
	}
	return found
}

func TestLookUpDomain(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	acme := o.tenant("acme", "acme.example", "xn--bcher-kva.example")
	sub := acme.subsidiary("xn--bcher-kva.example")
	acme.propose(&command.PutDomain{Name: "claimed.example", Challenge: strings.Repeat("c", 52)})
	want := func(name string, want api.DomainLookup) {
		t.Helper()
		if found := o.lookUp(name); found != want {
			t.Errorf("%s: %+v, want %+v", name, found, want)
		}
	}
	known := api.DomainLookup{Name: "acme.example", Known: true, Organization: string(acme.id), Slug: "acme"}
	leads := known
	leads.SignsIn, leads.Connection = true, string(acme.connection)
	want(" ACME.example.", leads)
	leads.Name, leads.Connection = "xn--bcher-kva.example", string(sub.connection)
	want("bücher.example", leads)
	for _, name := range []string{"globex.example", "mail.acme.example", "claimed.example"} {
		want(name, api.DomainLookup{Name: name})
	}
	for _, name := range []string{"acme", "*.acme.example", "%20", "%ff", strings.Repeat("a", 3000) + ".example"} {
		o.refused(ask{method: "GET", path: "/api/v1/domains/" + name}, http.StatusNotFound, "")
	}

	acme.change(func(f *command.OrganizationFields) { f.Suspended = true })
	want("acme.example", known)
	acme.change(func(f *command.OrganizationFields) { f.Suspended = false })
	acme.connect(false)
	sub.connect(false)
	want("acme.example", known)
	acme.movesAway()
	want("acme.example", api.DomainLookup{Name: "acme.example", MovedTo: "https://eu.example.com"})
}

// Only a key for all of the region learns who its customers are.
func TestLookUpDomain_needsAKey(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	acme := o.tenant("acme", "acme.example")
	key := func(path, rest string) string {
		return "Bearer " + o.must(http.StatusCreated, ask{method: "POST", path: path, body: `{"name":"Shop",` + rest + `}`})["key"].(string)
	}
	for token, want := range map[string]int{
		"-": http.StatusUnauthorized,
		key("/api/v1/keys", `"rights":["domains:read"]`):                                http.StatusOK,
		key("/api/v1/keys", `"rights":["people:read"]`):                                 http.StatusForbidden,
		key("/api/v1/keys", `"rights":["domains:read"],"organizations":["acme"]`):       http.StatusForbidden,
		key(organizationsPath+"/"+string(acme.id)+"/keys", `"rights":["domains:read"]`): http.StatusForbidden,
	} {
		if got := o.do(ask{method: "GET", path: "/api/v1/domains/acme.example", token: token}); got.status != want {
			t.Errorf("%d, want %d: %s", got.status, want, got.body)
		}
	}
}
