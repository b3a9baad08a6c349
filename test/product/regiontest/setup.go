package regiontest

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"domicile/console"
	"domicile/internal/api"
	"domicile/oidc/oidctest"
)

// AcmeSecret is the client secret of the tenant "acme".
const AcmeSecret = "client secret of acme"

// SaveCredentials completes the credentials step with correct values, followed by the given ones.
func (tn *Tenant) SaveCredentials(b *oidctest.Browser, query string, fields ...string) Reply {
	tn.Env.T.Helper()
	return tn.FillIn(b, "/setup/credentials"+query, "save", append([]string{
		"issuer", tn.Provider.Issuer(), "client_id", "client-acme", "client_secret", AcmeSecret,
	}, fields...)...)
}

// WantProgress checks the steps that an owner sees. A finished step is prefixed with +, and a waiting one with ?.
func (tn *Tenant) WantProgress(want string) {
	tn.Env.T.Helper()
	steps, err := console.LoadSetupSteps(&console.Request{
		Context: tn.Env.T.Context(), Console: tn.Env.Nodes[0].Services().Console,
		Caller:       api.Caller{Authority: api.Owner, Organization: string(tn.ID)},
		Organization: console.Organization{ID: string(tn.ID), Slug: tn.Slug},
	})
	var got []string
	for _, step := range steps {
		name := strings.TrimPrefix(step.URL, "/console/acme/setup/")
		if step.Done {
			name = "+" + name
		} else if step.WaitsFor != "" {
			name = "?" + name
		}
		got = append(got, name)
	}
	if err != nil || strings.Join(got, " ") != want {
		tn.Env.T.Errorf("got %v, %v\nwant %s", got, err, want)
	}
}

var invalidFieldPattern = regexp.MustCompile(`<(?:input|textarea) id="([^"]*)"[^>]*aria-invalid`)

// ListInvalidFields returns the IDs of the form fields that a page marks as invalid.
func ListInvalidFields(page Reply) (names []string) {
	for _, match := range invalidFieldPattern.FindAllStringSubmatch(page.Body, -1) {
		names = append(names, match[1])
	}
	return names
}

// OpenSetupLink creates a setup link and returns a browser that has opened it.
func (tn *Tenant) OpenSetupLink(in api.NewSetupLink) *oidctest.Browser {
	e := tn.Env
	e.T.Helper()
	link, err := RunAs(tn, api.Operator, api.Do.CreateSetupLink, in, "")
	if err != nil {
		e.T.Fatal(err)
	}
	address, _ := url.Parse(string(link.URL))
	b := e.NewBrowser()
	if a := e.Get(b, address.Path); a.Status != http.StatusSeeOther {
		e.T.Fatalf("opening the link: %d\n%s", a.Status, a.Body)
	}
	return b
}
