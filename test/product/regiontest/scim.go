package regiontest

import (
	"net/http"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// SCIMEnv is a test region with an organization and a SCIM token, for making requests as an identity provider would.
type SCIMEnv struct {
	*Env
	Org   directory.OrganizationID
	Token string
}

// NewSCIMEnv returns a SCIMEnv whose organization has the interop profile.
func NewSCIMEnv(t testing.TB) *SCIMEnv {
	t.Helper()
	env := &SCIMEnv{Env: NewEnv(t, true)}
	env.Org, env.Token = env.CreateOrganization(directory.ProfileInterop)
	return env
}

// CreateOrganization creates an organization and returns its ID and a SCIM token.
func (env *SCIMEnv) CreateOrganization(profile directory.SCIMProfile) (directory.OrganizationID, string) {
	env.T.Helper()
	org := directory.OrganizationID(seal.NewID())
	env.Ledger.MustApply(org, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "o-" + string(org[:8]), Name: "Organization", Profile: profile, SCIM: directory.SCIMActive,
	}})
	return org, env.CreateSCIMToken(org)
}

// CreateSCIMToken creates a SCIM token for the organization and returns it.
func (e *Env) CreateSCIMToken(org directory.OrganizationID) string {
	e.T.Helper()
	secret, hash := seal.MintToken("dom_" + Identity.Region + "_")
	e.Ledger.MustApply(org, &command.CreateToken{Tokens: []command.NewToken{{
		ID: directory.TokenID(seal.NewID()), Hash: directory.Hash(hash), Name: "test", Hint: "test",
	}}})
	return secret.Reveal()
}

// BaseURL returns an organization's SCIM base URL.
func (env *SCIMEnv) BaseURL(org directory.OrganizationID) string {
	return env.Server.URL + "/scim/v2/" + string(org)
}

// MustSendSCIM sends a SCIM write request, as the organization's identity provider would. It checks that the request
// succeeds and returns the decoded response.
func (f *OrgFixture) MustSendSCIM(method, path, body string) map[string]any {
	f.Env.T.Helper()
	if f.Params["bearer"] == "" {
		created := f.Env.MustDo(http.StatusCreated, AdminRequest{
			Method: "POST", Path: f.Path + "/scim-tokens", Body: `{"name":"x"}`,
		})
		f.Params["bearer"] = "Bearer " + created["token"].(string)
	}
	statuses := map[string]int{"POST": http.StatusCreated, "PUT": http.StatusOK, "PATCH": http.StatusOK, "DELETE": http.StatusNoContent}
	return f.Env.MustDo(statuses[method], AdminRequest{
		Method: method, Path: "/scim/v2/" + string(f.ID) + path, Body: body, Token: f.Params["bearer"],
		ContentType: "application/scim+json",
	})
}

// ProvisionUser creates a user through SCIM and returns the user's ID.
func (f *OrgFixture) ProvisionUser(name string) string {
	f.Env.T.Helper()
	return f.MustSendSCIM("POST", "/Users",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"`+name+`","active":true}`)["id"].(string)
}
