package scim_test

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/scim"
)

func TestRootAddress_isAConflictThatSaysWhatToDo(t *testing.T) {
	w := newWorld(t)
	existing := w.create(t, scim.Users, user("root@acme.example"))
	other := w.create(t, scim.Users, user("bo"))
	org := command.OrganizationFields(w.organizationNow().Record().OrganizationFields)
	org.RootEmail = "root@acme.example"
	w.ledger.Must(w.org, &command.UpdateOrganization{OrganizationFields: org})

	w.patch(t, scim.Users, existing, `{"op":"replace","path":"active","value":false}`)
	if u, _ := w.organizationNow().User(directory.ResourceID(existing)); u.Active {
		t.Error("the user who had the address before is still active")
	}
	w.patch(t, scim.Users, existing, `{"op":"replace","path":"userName","value":"ada"}`)

	withEmail := fmt.Sprintf(`{"schemas":[%q],"userName":"cy","emails":[{"value":"root@acme.example"}]}`, userURN)
	errs := make(map[string]error)
	_, errs["POST with the name"] = w.Create(t.Context(), w.actor, scim.Users, []byte(user("Root@acme.example")), scim.Query{})
	_, errs["POST with the address"] = w.Create(t.Context(), w.actor, scim.Users, []byte(withEmail), scim.Query{})
	_, errs["PUT"] = w.replace(scim.Users, other, withEmail, scim.Conditions{})
	_, errs["PATCH"] = w.tryPatch(scim.Users, other, `{"op":"replace","path":"userName","value":"root@acme.example"}`, scim.Conditions{})
	for name, err := range errs {
		if fault := scim.FaultOf(err); fault.Status != 409 || fault.ScimType != "uniqueness" || !strings.Contains(fault.Detail, "--root-email") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
