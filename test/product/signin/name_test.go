package signin_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/test/product/regiontest"
)

// setName sets the organization's name and returns the tenant.
func setName(tn *regiontest.Tenant, name string) *regiontest.Tenant {
	tn.Env.T.Helper()
	tn.UpdateOrg(func(f *command.OrganizationFields) { f.Name = name })
	return tn
}

// Users can enter the organization's display name. An ambiguous name selects no organization and gets the same response
// as an unknown name.
func TestSignIn_findsOrganizationByName(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	zuse := setName(e.AddTenant("zuse-ag", "zuse-ag.example"), "Zuse Apparatebau")
	cafe := setName(e.AddTenant("cafe", "cafe.example"), "Müller & Söhne, Café/Bar")
	accents := setName(e.AddTenant("sole", "sole.example"), "Sólé")
	noAccents := setName(e.AddTenant("sole2", "sole2.example"), "Sole")
	setName(e.AddTenant("twin1", "twin1.example"), "Twin Works")
	setName(e.AddTenant("twin2", "twin2.example"), "twin works")
	setName(e.AddTenant("off", "off.example"), "Zuse  Apparatebau!").PutConnection(false)
	setName(e.AddTenant("fake", "fake.example"), "zuse-ag") // a slug takes precedence over another organization's name
	for input, want := range map[string]*regiontest.Tenant{
		"Zuse Apparatebau": zuse, " zuse apparatebau\u00a0": zuse, "ZUSE-APPARATEBAU": zuse, "zuse-ag": zuse,
		"https://eu.example/login/zuse-ag": zuse,
		"Müller & Söhne, Café/Bar":         cafe, "muller sohne cafe bar": cafe, "Mueller & Soehne Cafe Bar": cafe,
		"Cafe":            cafe,
		"zuse-ag.example": zuse, "kim@zuse-ag.example": zuse, "sólé": accents, "SOLE": accents, "Sole": accents,
		"sole2": noAccents,
	} {
		if authURL, page := e.StartSignIn(e.NewBrowser(), url.Values{"organization": {input}}); !strings.HasPrefix(authURL,
			want.Provider.Issuer()) {
			t.Errorf("%q redirects to %q, want the identity provider of %s: %d", input, authURL, want.Slug, page.Status)
		}
	}
	_, unknown := e.StartSignIn(e.NewBrowser(), url.Values{"organization": {"Nobody Ltd"}})
	for _, input := range []string{"Twin Works", "twinworks", "Zuse", "!", "/", "?"} {
		authURL, page := e.StartSignIn(e.NewBrowser(), url.Values{"organization": {input}})
		if authURL != "" || page.Status != http.StatusNotFound || page.Body != unknown.Body ||
			!strings.Contains(page.Body, "could not identify an organization") {
			t.Errorf("%q redirects to %q, %d\n%s", input, authURL, page.Status, page.Body)
		}
	}
}

// If the DNS record was created under the wrong name, the domains page shows both the wrong name and the correct one.
func TestDomainsPage_explainsMisnamedDNSRecord(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/domains", Body: `{"name":"corp.example"}`, Session: f.Owner,
	})
	env.DNS.SetTXT("_domicile-challenge.corp.example.corp.example", created["record"].(map[string]any)["value"].(string))
	page := f.SubmitAsOwner("/domains", url.Values{"do": {"verify"}, "domain": {"corp.example"}})
	for _, part := range []string{
		"The record has the wrong name:", "<code>_domicile-challenge.corp.example.corp.example</code>",
		`data-copy="_domicile-challenge"`,
	} {
		if !strings.Contains(page.Body, part) {
			t.Errorf("status %d, page does not contain %s\n%s", page.Status, part, page.Body)
		}
	}
}
