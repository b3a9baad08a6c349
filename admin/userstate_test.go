package admin_test

import (
	"strings"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestUpdateUser_onlyOwnersCanActivateUsers(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	ann := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{Email: "ann@acme.example"}).ID
	wantRejected := func(authority api.Authority, patch string, want directory.Kind) {
		t.Helper()
		if _, err := api.Run(t.Context(), h.Service, api.Do.UpdateUser, newCallWithAuthority(authority, org, ann),
			parseUserPatch(t, patch)); directory.KindOf(err) != want {
			t.Errorf("%s: %v, want %v", patch, err, want)
		}
	}
	wantRejected(api.Administrator, `{"active":false}`, directory.KindForbidden)
	apitest.Run(t, h, api.Do.UpdateUser, newCallWithAuthority(api.Owner, org, ann), parseUserPatch(t, `{"active":false}`))
	if renamed := apitest.Run(t, h, api.Do.UpdateUser, newCallWithAuthority(api.Administrator, org, ann),
		parseUserPatch(t, `{"display_name":"Ann"}`)); renamed.Active {
		t.Error("changing the name reactivated the user")
	}
	if stored, _ := h.StoredOrganization(org).User(directory.ResourceID(ann)); !strings.Contains(
		stored.Attributes.Text(), `"active":false`) {
		t.Errorf("the SCIM document does not mark the user as inactive: %s", stored.Attributes.Text())
	}
	wantRejected(api.Administrator, `{"active":true}`, directory.KindForbidden)
	wantRejected(api.Owner, `{"active":true,"email":"lee@acme.example"}`, directory.KindInvalid)
	if !apitest.Run(t, h, api.Do.UpdateUser, newCallWithAuthority(api.Owner, org, ann),
		parseUserPatch(t, `{"active":true}`)).Active {
		t.Error("the user was not reactivated")
	}
}
