package admin_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/scim/schema"
)

// parseUserPatch parses a JSON patch of a user.
func parseUserPatch(t *testing.T, text string) (patch api.Patch[api.UserChange]) {
	t.Helper()
	if err := patch.UnmarshalJSON([]byte(text)); err != nil {
		t.Fatal(err)
	}
	return patch
}

// Changing an invited user's email address also changes the userName. The display name changes too, unless it was set
// explicitly.
func TestUpdateUser_changesEmail(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	ann := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{Email: "ann@acme.example"})
	got := apitest.Run(t, h, api.Do.UpdateUser, newCallWithAuthority(api.Administrator, org, ann.ID),
		parseUserPatch(t, `{"email":" Ann.Lee@Acme.example "}`))
	if got.UserName != "Ann.Lee@Acme.example" || fmt.Sprint(got.Emails) != "[ann.lee@acme.example]" ||
		got.DisplayName != got.UserName || got.Invitation == nil {
		t.Errorf("after changing the email address: %+v", got)
	}
	stored, _ := h.StoredOrganization(org).User(directory.ResourceID(ann.ID))
	person, err := schema.Decode(schema.User(), []byte(stored.Attributes.Text()))
	if err != nil || schema.GetString(person, "userName") != got.UserName ||
		fmt.Sprint(schema.Emails(person)) != "[Ann.Lee@Acme.example]" {
		t.Errorf("unexpected SCIM document %s, error %v", stored.Attributes, err)
	}
	if renamed := apitest.Run(t, h, api.Do.UpdateUser, apitest.AsOperator(org, ann.ID),
		parseUserPatch(t, `{"email":"ann.lee@acme.example","display_name":"Ann"}`)); renamed.DisplayName != "Ann" ||
		renamed.UserName != got.UserName {
		t.Errorf("after changing only the display name: %+v", renamed)
	}
	kim := h.createUser(org, directory.SourceJIT, "kim", "kim@acme.example")
	if updated := apitest.Run(t, h, api.Do.UpdateUser, apitest.AsOperator(org, kim),
		parseUserPatch(t, `{"email":"kim.lee@acme.example"}`)); updated.UserName != "kim" ||
		updated.Emails[0] != "kim.lee@acme.example" {
		t.Errorf("a userName that is not an email address should be unchanged: %+v", updated)
	}
}

func TestUpdateUser_rejectsInvalidEmailChanges(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	ann := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{Email: "ann@acme.example"}).ID
	boss := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org),
		api.NewUser{Email: "boss@acme.example", Role: "owner"}).ID
	other := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org),
		api.NewUser{Email: "al@acme.example", Role: "administrator"}).ID
	h.createUser(org, directory.SourceSCIM, "sam", "sam@acme.example")
	for name, test := range map[string]struct {
		authority api.Authority
		id        string
		address   string
		kind      directory.Kind
		field     string
	}{
		"an owner by an administrator": {api.Administrator, boss, "eve@acme.example", directory.KindForbidden, ""},
		"an administrator by another":  {api.Administrator, other, "eve@acme.example", directory.KindForbidden, "email"},
		"the last owner":               {api.Owner, boss, "bos@acme.example", directory.KindConflict, ""},
		"another user's address":       {api.Owner, ann, "SAM@acme.example", directory.KindConflict, "email"},
		"no address":                   {api.Owner, ann, "ann", directory.KindInvalid, "email"},
		"empty":                        {api.Owner, ann, "", directory.KindInvalid, "email"},
		"too long": {
			api.Owner, ann, strings.Repeat("a", 250) + "@b.example", directory.KindInvalid, "email",
		},
		"nobody": {api.Owner, "nobody", "eve@acme.example", directory.KindNotFound, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := api.Run(t.Context(), h.Service, api.Do.UpdateUser,
				newCallWithAuthority(test.authority, org, test.id), parseUserPatch(t, `{"email":"`+test.address+`"}`))
			apitest.WantError(t, err, test.kind, test.field)
		})
	}
	apitest.Run(t, h, api.Do.GiveRole, api.Call{
		Caller: apitest.AsOperator(org).Caller, Organization: org, ID: ann, ChildID: "owner",
	}, api.RoleGiven{})
	apitest.Run(t, h, api.Do.UpdateUser, newCallWithAuthority(api.Owner, org, boss),
		parseUserPatch(t, `{"email":"chief@acme.example"}`))
}

// If several users are given the same email address concurrently, exactly one update succeeds.
func TestUpdateUser_oneConcurrentEmailChangeWins(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	var all sync.WaitGroup
	errs := make([]error, 8)
	for i := range errs {
		id := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org),
			api.NewUser{Email: fmt.Sprintf("p%d@acme.example", i)}).ID
		patch := parseUserPatch(t, `{"email":"one@acme.example"}`)
		all.Go(func() {
			_, errs[i] = api.Run(t.Context(), h.Service, api.Do.UpdateUser, apitest.AsOperator(org, id), patch)
		})
	}
	all.Wait()
	got := 0
	for _, err := range errs {
		if err == nil {
			got++
		} else {
			apitest.WantError(t, err, directory.KindConflict, "email")
		}
	}
	if got != 1 {
		t.Errorf("%d users got the address, want 1", got)
	}
}
