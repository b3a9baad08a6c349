package admin_test

import (
	"strings"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// While SCIM is on, only the identity provider can change provisioned users and groups. Once SCIM is off, they can be
// renamed and deleted manually.
func TestProvisionedResources_areReadOnlyWhileSCIMIsEnabled(t *testing.T) {
	h := newHarness(t)
	org := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme", OrganizationFields: api.OrganizationFields{Name: "Acme", SCIM: "active"},
	}).ID
	id := directory.OrganizationID(org)
	h.Ledger.MustApply(id, &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "ann", UserNameKey: "ann", Attributes: `{"userName":"ann","active":true}`,
	}})
	h.Ledger.MustApply(id, &command.CreateGroup{
		ID: "staff", Source: directory.SourceSCIM,
		GroupFields: command.GroupFields{DisplayName: "Staff", DisplayNameKey: "staff"},
	})
	_, err := api.Run(t.Context(), h.Service, api.Do.UpdateUser, apitest.AsOperator(org, "ann"),
		parseUserPatch(t, `{"display_name":"Ann"}`))
	apitest.WantError(t, err, directory.KindConflict, "")
	_, err = api.Run(t.Context(), h.Service, api.Do.UpdateUser, apitest.AsOperator(org, "ann"),
		parseUserPatch(t, `{"email":"ann@acme.example"}`))
	apitest.WantError(t, err, directory.KindConflict, "")
	_, err = api.Run(t.Context(), h.Service, api.Do.DeleteUser, apitest.AsOperator(org, "ann"), api.UserDeletion{})
	apitest.WantError(t, err, directory.KindConflict, "")
	_, err = api.Run(t.Context(), h.Service, api.Do.DeleteGroup, apitest.AsOperator(org, "staff"), api.None{})
	apitest.WantError(t, err, directory.KindConflict, "")

	var off api.Patch[api.OrganizationChange]
	if err := off.UnmarshalJSON([]byte(`{"scim":"off"}`)); err != nil {
		t.Fatal(err)
	}
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), off)
	_, err = api.Run(t.Context(), h.Service, api.Do.UpdateUser, apitest.AsOperator(org, "ann"),
		parseUserPatch(t, `{"display_name":" "}`))
	apitest.WantError(t, err, directory.KindInvalid, "display_name")
	if got := apitest.Run(t, h, api.Do.UpdateUser, apitest.AsOperator(org, "ann"),
		parseUserPatch(t, `{"display_name":"Ann \"A\" Lee"}`)).DisplayName; got != `Ann "A" Lee` {
		t.Errorf("unexpected display name %q", got)
	}
	o, _ := h.Ledger.FSM.View().Organization(id)
	if ann, _ := o.User("ann"); !strings.Contains(ann.Attributes.Text(), `"displayName":"Ann \"A\" Lee"`) {
		t.Errorf("the SCIM document lacks the new display name: %s", ann.Attributes)
	}
	apitest.Run(t, h, api.Do.DeleteUser, apitest.AsOperator(org, "ann"), api.UserDeletion{})
	apitest.Run(t, h, api.Do.DeleteGroup, apitest.AsOperator(org, "staff"), api.None{})
}
