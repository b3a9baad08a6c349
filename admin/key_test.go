package admin_test

import (
	"reflect"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Keys and links are there after a restore as they were, and uses are noted by the id.
func TestKeys_areKept(t *testing.T) {
	h := newHarness(t)
	id := run(t, h, api.Do.CreateOrganization, at(), api.NewOrganization{Slug: "acme", OrganizationFields: api.OrganizationFields{Name: "Acme"}}).ID
	end := h.ledger.Now().Add(time.Hour).UTC().Truncate(time.Microsecond)
	key := run(t, h, api.Do.CreateKey, at(), api.NewRegionKey{
		NewKey: api.NewKey{Name: " Payroll ", Rights: []string{"people:read"}, Expires: &end}, Organizations: []string{"acme"},
	})
	link := run(t, h, api.Do.CreateSetupLink, at(id), api.NewSetupLink{Steps: []string{"sign-in", "domains", "sign-in"}, ReturnURL: "https://product.example/"})
	h.ledger.Must("", &command.TouchTokens{Uses: []command.TokenUse{{ID: directory.TokenID(key.ID), At: directory.Time(h.ledger.Now().UnixMicro()), IP: "192.0.2.1"}}})
	h.reload(t)
	keys := run(t, h, api.Do.ListKeys, at()).Keys
	if len(keys) != 1 || keys[0].LastUsed == nil || keys[0].LastIP != "192.0.2.1" {
		t.Fatalf("keys %+v", keys)
	}
	kept := keys[0]
	if kept.LastUsed, kept.LastIP = nil, ""; !reflect.DeepEqual(kept, key.Key) {
		t.Errorf("key %+v, was %+v", kept, key.Key)
	}
	if kept.Name != "Payroll" || !kept.Expires.Equal(end) || !reflect.DeepEqual(kept.Organizations, []string{id}) {
		t.Errorf("key %+v", kept)
	}
	links := run(t, h, api.Do.ListSetupLinks, at(id)).Links
	if len(links) != 1 || !reflect.DeepEqual(links[0], link.SetupLink) || !reflect.DeepEqual(links[0].Steps, []string{"domains", "sign-in"}) ||
		links[0].Expires.Sub(links[0].Created).Round(time.Minute) != 14*24*time.Hour {
		t.Errorf("links %+v, was %+v", links, link.SetupLink)
	}
}

// What an owner made is marked once the owner is none any more.
func TestKeys_makerLeft(t *testing.T) {
	h := newHarness(t)
	id := run(t, h, api.Do.CreateOrganization, at(), api.NewOrganization{Slug: "acme", OrganizationFields: api.OrganizationFields{
		Name: "Acme", Domains: []string{"acme.example"},
	}}).ID
	ann := run(t, h, api.Do.InviteUser, at(id), api.NewUser{Email: "ann@acme.example"}).ID
	run(t, h, api.Do.GiveRole, at(id, ann, "owner"), api.RoleGiven{})
	as := asOwner(id)
	as.Actor = "user:" + ann
	run(t, h, api.Do.CreateOrganizationKey, as, api.NewKey{Name: "x", Rights: []string{"people:read"}})
	left := func() bool {
		t.Helper()
		return run(t, h, api.Do.ListOrganizationKeys, at(id)).Keys[0].MakerLeft
	}
	if left() {
		t.Error("she is an owner")
	}
	run(t, h, api.Do.TakeRole, at(id, ann, "owner"))
	if !left() {
		t.Error("she is no owner")
	}
	run(t, h, api.Do.GiveRole, at(id, ann, "owner"), api.RoleGiven{})
	run(t, h, api.Do.DeleteUser, at(id, ann))
	if !left() {
		t.Error("she is deleted")
	}
}

// What a key makes ends with it, and may be told to end sooner, not later.
func TestKeys_outliveNobody(t *testing.T) {
	h := newHarness(t)
	now := h.ledger.Now()
	in := func(d time.Duration) *time.Time { at := now.Add(d).UTC().Truncate(time.Microsecond); return &at }
	made := run(t, h, api.Do.CreateKey, at(), api.NewRegionKey{NewKey: api.NewKey{Name: "x", Rights: []string{"keys:write"}, Expires: in(time.Hour)}})
	as, err := h.CallerByKey(t.Context(), string(made.Secret), "192.0.2.1")
	if err != nil {
		t.Fatal(err)
	}
	child := api.NewRegionKey{NewKey: api.NewKey{Name: "y", Rights: []string{"keys:read"}}}
	if got := run(t, h, api.Do.CreateKey, api.At{Caller: as}, child); !got.Expires.Equal(made.Expires) {
		t.Errorf("it ends at %s, its maker at %s", got.Expires, made.Expires)
	}
	child.Expires = in(2 * time.Hour)
	refused(t, h, api.Do.CreateKey, api.At{Caller: as}, directory.KindInvalid, "expires_at", child)
	h.ledger.Advance(time.Hour)
	if _, err := h.CallerByKey(t.Context(), string(made.Secret), ""); directory.KindOf(err) != directory.KindUnauthenticated {
		t.Errorf("after its end: %v", err)
	}
	if keys := run(t, h, api.Do.ListKeys, at()).Keys; len(keys) != 0 {
		t.Errorf("keys %+v", keys)
	}
}
