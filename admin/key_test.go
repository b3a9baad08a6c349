package admin_test

import (
	"reflect"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// API keys and setup links are unchanged after a snapshot is restored. Key usage is recorded by key ID.
func TestKeys_surviveSnapshot(t *testing.T) {
	h := newHarness(t)
	id := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme", OrganizationFields: api.OrganizationFields{Name: "Acme"},
	}).ID
	end := h.Ledger.Now().Add(time.Hour).UTC().Truncate(time.Microsecond)
	key := apitest.Run(t, h, api.Do.CreateKey, apitest.AsOperator(), api.NewRegionKey{
		NewKey:        api.NewKey{Name: " Payroll ", Permissions: []string{"people:read"}, Expires: &end},
		Organizations: []string{"acme"},
	})
	link := apitest.Run(t, h, api.Do.CreateSetupLink, apitest.AsOperator(id), api.NewSetupLink{
		Steps: []string{"sign-in", "domains", "sign-in"}, ReturnURL: "https://product.example/",
	})
	h.Ledger.MustApply("", &command.TouchTokens{
		Uses: []command.TokenUse{
			{ID: directory.TokenID(key.ID), At: directory.Time(h.Ledger.Now().UnixMicro()), IP: "192.0.2.1"},
		},
	})
	h.reloadFromSnapshot(t)
	keys := apitest.Run(t, h, api.Do.ListKeys, apitest.AsOperator()).Keys
	if len(keys) != 1 || keys[0].LastUsed == nil || keys[0].LastIP != "192.0.2.1" {
		t.Fatalf("keys %+v", keys)
	}
	restored := keys[0]
	if restored.LastUsed, restored.LastIP = nil, ""; !reflect.DeepEqual(restored, key.Key) {
		t.Errorf("key %+v, was %+v", restored, key.Key)
	}
	if restored.Name != "Payroll" || !restored.Expires.Equal(end) || !reflect.DeepEqual(restored.Organizations, []string{id}) {
		t.Errorf("key %+v", restored)
	}
	links := apitest.Run(t, h, api.Do.ListSetupLinks, apitest.AsOperator(id)).Links
	if len(links) != 1 || !reflect.DeepEqual(links[0], link.SetupLink) ||
		!reflect.DeepEqual(links[0].Steps, []string{"domains", "sign-in"}) ||
		links[0].Expires.Sub(links[0].Created).Round(time.Minute) != 14*24*time.Hour {
		t.Errorf("links %+v, was %+v", links, link.SetupLink)
	}
}

// A key is flagged once the user who created it is no longer an owner.
func TestKeys_areFlaggedWhenCreatorLosesAccess(t *testing.T) {
	h := newHarness(t)
	id := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme",
		OrganizationFields: api.OrganizationFields{
			Name: "Acme", Domains: []string{"acme.example"},
		},
	}).ID
	ann := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(id), api.NewUser{Email: "ann@acme.example"}).ID
	apitest.Run(t, h, api.Do.GiveRole, apitest.AsOperator(id, ann, "owner"), api.RoleGiven{})
	call := apitest.AsOwner(id)
	call.Actor = "user:" + ann
	apitest.Run(t, h, api.Do.CreateOrganizationKey, call, api.NewKey{Name: "x", Permissions: []string{"people:read"}})
	flagged := func() bool {
		t.Helper()
		return apitest.Run(t, h, api.Do.ListOrganizationKeys, apitest.AsOperator(id)).Keys[0].CreatorLeft
	}
	if flagged() {
		t.Error("the key is flagged although its creator is an owner")
	}
	apitest.Run(t, h, api.Do.TakeRole, apitest.AsOperator(id, ann, "owner"))
	if !flagged() {
		t.Error("the key is not flagged although its creator is no longer an owner")
	}
	apitest.Run(t, h, api.Do.GiveRole, apitest.AsOperator(id, ann, "owner"), api.RoleGiven{})
	apitest.Run(t, h, api.Do.DeleteUser, apitest.AsOperator(id, ann))
	if !flagged() {
		t.Error("the key is not flagged although its creator was deleted")
	}
}

// By default, a key expires together with the key that created it. It can be set to expire sooner, but not later.
func TestKeys_cannotOutliveCreator(t *testing.T) {
	h := newHarness(t)
	now := h.Ledger.Now()
	in := func(d time.Duration) *time.Time {
		at := now.Add(d).UTC().Truncate(time.Microsecond)
		return &at
	}
	parent := apitest.Run(t, h, api.Do.CreateKey, apitest.AsOperator(), api.NewRegionKey{
		NewKey: api.NewKey{Name: "x", Permissions: []string{"keys:write"}, Expires: in(time.Hour)},
	})
	caller, err := h.AuthenticateKey(t.Context(), string(parent.Secret), "192.0.2.1")
	if err != nil {
		t.Fatal(err)
	}
	child := api.NewRegionKey{NewKey: api.NewKey{Name: "y", Permissions: []string{"keys:read"}}}
	if got := apitest.Run(t, h, api.Do.CreateKey, api.Call{Caller: caller}, child); !got.Expires.Equal(parent.Expires) {
		t.Errorf("the key expires at %s, but its creator at %s", got.Expires, parent.Expires)
	}
	child.Expires = in(2 * time.Hour)
	apitest.WantRejected(t, h, api.Do.CreateKey, api.Call{Caller: caller}, directory.KindInvalid, "expires_at", child)
	h.Ledger.Advance(time.Hour)
	if _, err := h.AuthenticateKey(t.Context(), string(parent.Secret),
		""); directory.KindOf(err) != directory.KindUnauthenticated {
		t.Errorf("after the key expired: %v", err)
	}
	if keys := apitest.Run(t, h, api.Do.ListKeys, apitest.AsOperator()).Keys; len(keys) != 0 {
		t.Errorf("keys %+v", keys)
	}
}
