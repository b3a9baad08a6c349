package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
)

// setName sets the organization's name and returns the tenant.
func (tn *tenant) setName(name string) *tenant {
	tn.env.t.Helper()
	tn.updateOrg(func(f *command.OrganizationFields) { f.Name = name })
	return tn
}

// Users can enter the organization's display name. An ambiguous name selects no organization and gets the same response
// as an unknown name.
func TestSignIn_findsOrganizationByName(t *testing.T) {
	e := newTestEnv(t, false)
	zuse := e.addTenant("zuse-ag", "zuse-ag.example").setName("Zuse Apparatebau")
	cafe := e.addTenant("cafe", "cafe.example").setName("Müller & Söhne, Café/Bar")
	accents := e.addTenant("sole", "sole.example").setName("Sólé")
	noAccents := e.addTenant("sole2", "sole2.example").setName("Sole")
	e.addTenant("twin1", "twin1.example").setName("Twin Works")
	e.addTenant("twin2", "twin2.example").setName("twin works")
	e.addTenant("off", "off.example").setName("Zuse  Apparatebau!").putConnection(false)
	e.addTenant("fake", "fake.example").setName("zuse-ag") // a slug takes precedence over another organization's name
	for input, want := range map[string]*tenant{
		"Zuse Apparatebau": zuse, " zuse apparatebau\u00a0": zuse, "ZUSE-APPARATEBAU": zuse, "zuse-ag": zuse,
		"https://eu.example/login/zuse-ag": zuse,
		"Müller & Söhne, Café/Bar":         cafe, "muller sohne cafe bar": cafe, "Mueller & Soehne Cafe Bar": cafe,
		"Cafe":            cafe,
		"zuse-ag.example": zuse, "kim@zuse-ag.example": zuse, "sólé": accents, "SOLE": accents, "Sole": accents,
		"sole2": noAccents,
	} {
		if authURL, page := e.startSignIn(e.newBrowser(), url.Values{"organization": {input}}); !strings.HasPrefix(authURL,
			want.provider.Issuer()) {
			t.Errorf("%q redirects to %q, want the identity provider of %s: %d", input, authURL, want.slug, page.status)
		}
	}
	_, unknown := e.startSignIn(e.newBrowser(), url.Values{"organization": {"Nobody Ltd"}})
	for _, input := range []string{"Twin Works", "twinworks", "Zuse", "!", "/", "?"} {
		authURL, page := e.startSignIn(e.newBrowser(), url.Values{"organization": {input}})
		if authURL != "" || page.status != http.StatusNotFound || page.body != unknown.body ||
			!strings.Contains(page.body, "could not identify an organization") {
			t.Errorf("%q redirects to %q, %d\n%s", input, authURL, page.status, page.body)
		}
	}
}

// If the DNS record was created under the wrong name, the domains page shows both the wrong name and the correct one.
func TestDomainsPage_explainsMisnamedDNSRecord(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	created := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: f.path + "/domains", body: `{"name":"corp.example"}`, session: f.owner,
	})
	env.dns.SetTXT("_domicile-challenge.corp.example.corp.example", created["record"].(map[string]any)["value"].(string))
	page := f.submitAsOwner("/domains", url.Values{"do": {"verify"}, "domain": {"corp.example"}})
	for _, part := range []string{
		"The record has the wrong name:", "<code>_domicile-challenge.corp.example.corp.example</code>",
		`data-copy="_domicile-challenge"`,
	} {
		if !strings.Contains(page.body, part) {
			t.Errorf("status %d, page does not contain %s\n%s", page.status, part, page.body)
		}
	}
}
