package admin_test

import (
	"encoding/json"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestAgentBan_canBeLiftedButNotAddedWithoutAgentGrants(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	owner := apitest.AsOwner(org)
	id := apitest.Run(t, h, api.Do.CreateApplication, apitest.AsOperator(), api.NewApplication{ApplicationFields: api.ApplicationFields{
		Name: "Plugin", RedirectURIs: []string{"https://plugin.example/callback"}, AgentGrants: true,
	}}).ID
	apitest.Run(t, h, api.Do.ForbidAgentApplication, apitest.AsOwner(org, id), api.None{})
	var off api.Patch[api.ApplicationFields]
	if err := json.Unmarshal([]byte(`{"agent_grants":false}`), &off); err != nil {
		t.Fatal(err)
	}
	apitest.Run(t, h, api.Do.UpdateApplication, apitest.AsOperator("", id), off)

	if listed := apitest.Run(t, h, api.Do.ListAgentApplications, owner).Applications; len(listed) != 1 || !listed[0].Forbidden {
		t.Fatalf("the owner sees %+v", listed)
	}
	apitest.Run(t, h, api.Do.UpdateOrganization, owner, apitest.ParseOrganizationPatch(`{"agent_idle":600}`))
	apitest.Run(t, h, api.Do.AllowAgentApplication, apitest.AsOwner(org, id), api.None{})
	if listed := apitest.Run(t, h, api.Do.ListAgentApplications, owner).Applications; len(listed) != 0 {
		t.Errorf("after lifting the ban, the owner sees %+v", listed)
	}
	apitest.WantRejected(t, h, api.Do.UpdateOrganization, owner, directory.KindInvalid, "forbidden_applications",
		apitest.ParseOrganizationPatch(`{"forbidden_applications":["`+id+`"]}`))
}
