package admin_test

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// What the identity provider made is its own while SCIM is on. Once that is off, people may rename and delete it.
func TestLeftBehind(t *testing.T) {
	h := newHarness(t)
	org := run(t, h, api.Do.CreateOrganization, at(), api.NewOrganization{Slug: "acme", OrganizationFields: api.OrganizationFields{Name: "Acme", SCIM: "active"}}).ID
	id := directory.OrganizationID(org)
	h.ledger.Must(id, &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "ann", UserNameKey: "ann", Attributes: `{"userName":"ann","active":true}`,
	}})
	h.ledger.Must(id, &command.CreateGroup{ID: "staff", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "Staff", DisplayNameKey: "staff"}})
	_, err := api.Run(t.Context(), h.Service, api.Do.UpdateUser, at(org, "ann"), changes(t, `{"display_name":"Ann"}`))
	wantError(t, err, directory.KindConflict, "")
	_, err = api.Run(t.Context(), h.Service, api.Do.UpdateUser, at(org, "ann"), changes(t, `{"email":"ann@acme.example"}`))
	wantError(t, err, directory.KindConflict, "")
	_, err = api.Run(t.Context(), h.Service, api.Do.DeleteUser, at(org, "ann"), api.UserDeletion{})
	wantError(t, err, directory.KindConflict, "")
	_, err = api.Run(t.Context(), h.Service, api.Do.DeleteGroup, at(org, "staff"), api.None{})
	wantError(t, err, directory.KindConflict, "")

	var off api.Patch[api.OrganizationChange]
	if err := off.UnmarshalJSON([]byte(`{"scim":"off"}`)); err != nil {
		t.Fatal(err)
	}
	run(t, h, api.Do.UpdateOrganization, at(org), off)
	_, err = api.Run(t.Context(), h.Service, api.Do.UpdateUser, at(org, "ann"), changes(t, `{"display_name":" "}`))
	wantError(t, err, directory.KindInvalid, "display_name")
	if got := run(t, h, api.Do.UpdateUser, at(org, "ann"), changes(t, `{"display_name":"Ann \"A\" Lee"}`)).DisplayName; got != `Ann "A" Lee` {
		t.Errorf("she is called %q", got)
	}
	o, _ := h.ledger.FSM.View().Organization(id)
	if ann, _ := o.User("ann"); !strings.Contains(ann.Attributes.Text(), `"displayName":"Ann \"A\" Lee"`) {
		t.Errorf("her document is %s", ann.Attributes)
	}
	run(t, h, api.Do.DeleteUser, at(org, "ann"), api.UserDeletion{})
	run(t, h, api.Do.DeleteGroup, at(org, "staff"), api.None{})
}
