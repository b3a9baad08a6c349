package api_test

import (
	"context"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/scim/scimtest"
	"domicile/test/product/regiontest"
)

// TestSCIMConversations replays typical request sequences from identity providers over real HTTP.
func TestSCIMConversations(t *testing.T) {
	env := regiontest.NewSCIMEnv(t)
	conversations, err := scimtest.Conversations()
	if err != nil {
		t.Fatal(err)
	}
	runner := scimtest.Runner{Tenant: func(_ context.Context, profile string) (scimtest.Tenant, error) {
		orgProfile := map[string]directory.SCIMProfile{
			"entra": directory.ProfileEntra, "strict": directory.ProfileStrict,
		}[profile]
		if orgProfile == "" {
			orgProfile = directory.ProfileInterop
		}
		org, token := env.CreateOrganization(orgProfile)
		return scimtest.Tenant{Base: env.BaseURL(org), Token: token}, nil
	}}
	report := runner.RunAll(t.Context(), conversations)
	for _, failure := range report.Failures() {
		t.Error(failure)
	}
	var table strings.Builder
	if err := report.Tally().Print(&table); err != nil {
		t.Fatal(err)
	}
	t.Log("\n" + table.String())
}

// The SCIM request sequences must also pass with the strict profile, unless they depend on a quirk.
func TestSCIMConversations_passWithStrictProfile(t *testing.T) {
	env := regiontest.NewSCIMEnv(t)
	conversations, err := scimtest.Conversations()
	if err != nil {
		t.Fatal(err)
	}
	runner := scimtest.Runner{Tenant: func(context.Context, string) (scimtest.Tenant, error) {
		org, token := env.CreateOrganization(directory.ProfileStrict)
		return scimtest.Tenant{Base: env.BaseURL(org), Token: token}, nil
	}}
	needsQuirk := map[string]bool{"entra-02-create-default-mapping": true}
	for _, c := range conversations {
		if needsQuirk[c.ID] || c.IdP == "interop" {
			continue
		}
		for _, failure := range runner.Run(t.Context(), c).Failures {
			t.Error(failure)
		}
	}
}
