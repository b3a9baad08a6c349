package scim_test

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/scim"
)

func TestRootEmail_conflictErrorSuggestsFix(t *testing.T) {
	env := newTestEnv(t)
	existing := env.create(t, scim.Users, userJSON("root@acme.example"))
	other := env.create(t, scim.Users, userJSON("bo"))
	org := command.OrganizationFields(env.currentOrganization().Record().OrganizationFields)
	org.RootEmail = "root@acme.example"
	env.ledger.MustApply(env.org, &command.UpdateOrganization{OrganizationFields: org})

	env.patch(t, scim.Users, existing, `{"op":"replace","path":"active","value":false}`)
	if u, _ := env.currentOrganization().User(directory.ResourceID(existing)); u.Active {
		t.Error("the user who had the address before is still active")
	}
	env.patch(t, scim.Users, existing, `{"op":"replace","path":"userName","value":"ada"}`)

	withEmail := fmt.Sprintf(`{"schemas":[%q],"userName":"cy","emails":[{"value":"root@acme.example"}]}`, userURN)
	errs := make(map[string]error)
	_, errs["POST with the name"] = env.Create(t.Context(), env.actor, scim.Users, []byte(userJSON("Root@acme.example")),
		scim.Query{})
	_, errs["POST with the address"] = env.Create(t.Context(), env.actor, scim.Users, []byte(withEmail), scim.Query{})
	_, errs["PUT"] = env.replace(scim.Users, other, withEmail, scim.Conditions{})
	_, errs["PATCH"] = env.tryPatch(scim.Users, other, `{"op":"replace","path":"userName","value":"root@acme.example"}`,
		scim.Conditions{})
	for name, err := range errs {
		if scimErr := scim.ToError(err); scimErr.Status != 409 || scimErr.ScimType != "uniqueness" ||
			!strings.Contains(scimErr.Detail, "--root-email") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
