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

// changes is a patch of a user, as it comes over the API.
func changes(t *testing.T, text string) (patch api.Patch[api.UserChange]) {
	t.Helper()
	if err := patch.UnmarshalJSON([]byte(text)); err != nil {
		t.Fatal(err)
	}
	return patch
}

// The address of an invited person is also their user name, and their name where nobody gave them one.
func TestUpdateUser_address(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	ann := apitest.Run(t, h, api.Do.InviteUser, apitest.At(org), api.NewUser{Email: "ann@acme.example"})
	got := apitest.Run(t, h, api.Do.UpdateUser, as(api.Administrator, org, ann.ID), changes(t, `{"email":" Ann.Lee@Acme.example "}`))
	if got.UserName != "Ann.Lee@Acme.example" || fmt.Sprint(got.Emails) != "[ann.lee@acme.example]" || got.DisplayName != got.UserName || got.Invitation == nil {
		t.Errorf("moved: %+v", got)
	}
	stored, _ := h.StoredOrganization(org).User(directory.ResourceID(ann.ID))
	person, err := schema.Decode(schema.User(), []byte(stored.Attributes.Text()))
	if err != nil || schema.String(person, "userName") != got.UserName || fmt.Sprint(schema.Emails(person)) != "[Ann.Lee@Acme.example]" {
		t.Errorf("her document is %s, %v", stored.Attributes, err)
	}
	if again := apitest.Run(t, h, api.Do.UpdateUser, apitest.At(org, ann.ID), changes(t, `{"email":"ann.lee@acme.example","display_name":"Ann"}`)); again.DisplayName != "Ann" || again.UserName != got.UserName {
		t.Errorf("the same address, another name: %+v", again)
	}
	kim := h.user(org, directory.SourceJIT, "kim", "kim@acme.example")
	if moved := apitest.Run(t, h, api.Do.UpdateUser, apitest.At(org, kim), changes(t, `{"email":"kim.lee@acme.example"}`)); moved.UserName != "kim" || moved.Emails[0] != "kim.lee@acme.example" {
		t.Errorf("a user name that is no address stays: %+v", moved)
	}
}

func TestUpdateUser_addressRefused(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	ann := apitest.Run(t, h, api.Do.InviteUser, apitest.At(org), api.NewUser{Email: "ann@acme.example"}).ID
	boss := apitest.Run(t, h, api.Do.InviteUser, apitest.At(org), api.NewUser{Email: "boss@acme.example", Role: "owner"}).ID
	other := apitest.Run(t, h, api.Do.InviteUser, apitest.At(org), api.NewUser{Email: "al@acme.example", Role: "administrator"}).ID
	h.user(org, directory.SourceSCIM, "sam", "sam@acme.example")
	for name, test := range map[string]struct {
		who     api.Authority
		id      string
		address string
		kind    directory.Kind
		field   string
	}{
		"an owner by an administrator": {api.Administrator, boss, "eve@acme.example", directory.KindForbidden, ""},
		"an administrator by another":  {api.Administrator, other, "eve@acme.example", directory.KindForbidden, "email"},
		"the last owner":               {api.Owner, boss, "bos@acme.example", directory.KindConflict, ""},
		"the address of another":       {api.Owner, ann, "SAM@acme.example", directory.KindConflict, "email"},
		"no address":                   {api.Owner, ann, "ann", directory.KindInvalid, "email"},
		"empty":                        {api.Owner, ann, "", directory.KindInvalid, "email"},
		"too long":                     {api.Owner, ann, strings.Repeat("a", 250) + "@b.example", directory.KindInvalid, "email"},
		"nobody":                       {api.Owner, "nobody", "eve@acme.example", directory.KindNotFound, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := api.Run(t.Context(), h.Service, api.Do.UpdateUser, as(test.who, org, test.id), changes(t, `{"email":"`+test.address+`"}`))
			apitest.WantError(t, err, test.kind, test.field)
		})
	}
	apitest.Run(t, h, api.Do.GiveRole, api.At{Caller: apitest.At(org).Caller, Organization: org, ID: ann, Below: "owner"}, api.RoleGiven{})
	apitest.Run(t, h, api.Do.UpdateUser, as(api.Owner, org, boss), changes(t, `{"email":"chief@acme.example"}`))
}

// Of several who want one address at the same time one gets it.
func TestUpdateUser_addressOnce(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	var all sync.WaitGroup
	errs := make([]error, 8)
	for i := range errs {
		id := apitest.Run(t, h, api.Do.InviteUser, apitest.At(org), api.NewUser{Email: fmt.Sprintf("p%d@acme.example", i)}).ID
		patch := changes(t, `{"email":"one@acme.example"}`)
		all.Go(func() { _, errs[i] = api.Run(t.Context(), h.Service, api.Do.UpdateUser, apitest.At(org, id), patch) })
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
		t.Errorf("%d people have the address", got)
	}
}
