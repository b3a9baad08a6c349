package admin_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// harnessAt is newHarness for a ledger of another level.
func harnessAt(t *testing.T, level uint64) *harness {
	t.Helper()
	h := newHarness(t)
	h.Ledger = fsmtest.New(t, state.Identity{Region: admintest.Identity.Region, Cluster: admintest.Identity.Cluster}, level)
	h.Restart(t, h.DNS)
	return h
}

// company is an organization with owners of every kind. The id of each person is their name followed by "-id".
type company struct {
	*harness
	t   *testing.T
	org string
}

func newCompany(t *testing.T, level uint64) *company {
	t.Helper()
	c := &company{harness: harnessAt(t, level), t: t}
	c.org = c.CreateOrganization(t, "acme")
	for _, name := range []string{"member", "gone", "owner", "deleted", "mapped", "inactive", "deleted-mapped", "dormant"} {
		c.user(c.org, directory.SourceSCIM, name, name+"@acme.example")
	}
	c.user(c.org, directory.SourceInvited, "invited", "invited@acme.example")
	for _, id := range []directory.ResourceID{"owner-id", "deleted-id", "invited-id"} {
		c.must(&command.ChangeGrants{Put: []command.Grant{{User: id, Role: directory.RoleOwner}}})
	}
	group := func(id directory.ResourceID, members ...directory.ResourceID) {
		fields := command.GroupFields{DisplayName: string(id), DisplayNameKey: string(id), Attributes: "{}"}
		c.must(&command.CreateGroup{ID: id, Source: directory.SourceSCIM, GroupFields: fields, Members: members})
	}
	group("board", "mapped-id", "inactive-id", "dormant-id")
	group("founders", "deleted-mapped-id")
	group("staff", "member-id", "owner-id")
	c.must(&command.PutAccess{Settings: directory.AccessSettings{OwnerByGroup: true, Auto: directory.AccessRules{
		Roles: []directory.GroupRole{{Group: "board", Role: directory.RoleOwner}, {Group: "founders", Role: directory.RoleOwner}},
	}}})
	c.must(&command.ReplaceUser{ID: "inactive-id", UserFields: command.UserFields{UserName: "inactive", UserNameKey: "inactive", Attributes: "{}"}})
	// This one is a member, until a conversion makes the group count again.
	c.must(&command.ConvertUsers{IDs: []directory.ResourceID{"dormant-id"}, To: directory.SourceInvited})
	c.must(&command.ChangeGrants{Drop: []command.Grant{{User: "dormant-id", Role: directory.RoleOwner}}})
	for _, id := range []directory.ResourceID{"gone-id", "deleted-id", "deleted-mapped-id"} {
		c.must(&command.DeleteUser{ID: id})
	}
	c.Ledger.Advance(2 * time.Minute)
	return c
}

func (c *company) must(p command.Payload) {
	c.t.Helper()
	c.Ledger.Must(directory.OrganizationID(c.org), p)
}

// key creates a key of the organization and returns its caller.
func (c *company) key(rights ...string) api.Caller {
	c.t.Helper()
	return c.callerOf(c.t, apitest.Run(c.t, c.harness, api.Do.CreateOrganizationKey, apitest.At(c.org), api.NewKey{Name: "Program", Rights: rights}))
}

func (h *harness) callerOf(t *testing.T, key api.CreatedKey) api.Caller {
	t.Helper()
	caller, err := h.CallerByKey(t.Context(), string(key.Secret), "")
	if err != nil {
		t.Fatal(err)
	}
	return caller
}

// fingerprint describes the people, their access, and the logs.
func (c *company) fingerprint() (lines []string) {
	o := c.StoredOrganization(c.org)
	for user := range o.AllUsers() {
		lines = append(lines, fmt.Sprint(user.ID, user.Version, o.Access(user, 0).Role))
	}
	return append(lines, fmt.Sprint(
		len(slices.Collect(o.DeletedUsers())), len(slices.Collect(o.Audit())), len(slices.Collect(o.SyncLog())), o.Size(), o.GrantCount(), o.Rules().Settings().Version,
	))
}

// request is an operation that a test runs as different callers.
type request struct {
	api.Row
	run func(*company, api.Caller) error
}

func requestOf[In, Out any](o api.Operation[In, Out], in In, ids ...string) request {
	ids = append(ids, "", "")
	return request{o.Row, func(c *company, caller api.Caller) error {
		_, err := api.Run(c.t.Context(), c.Service, o, api.At{Caller: caller, Organization: c.org, ID: ids[0], Below: ids[1]}, in)
		return err
	}}
}

func convert(to string, ids ...string) request {
	return requestOf(api.Do.ConvertUsers, api.UserConversion{IDs: ids, To: to})
}

func changesToOwners(t *testing.T) map[string]request {
	do, none := api.Do, api.None{}
	return map[string]request{
		"invite an owner":                      requestOf(do.InviteUser, api.NewUser{Email: "new@acme.example", Role: "owner"}),
		"resend an owner's invitation":         requestOf(do.SendInvitation, api.InvitationAgain{}, "invited-id"),
		"restore an owner":                     requestOf(do.RestoreUser, none, "deleted-id"),
		"restore an owner by group":            requestOf(do.RestoreUser, none, "deleted-mapped-id"),
		"convert an owner among others":        convert("invited", "member-id", "owner-id"),
		"convert an owner by group":            convert("invited", "mapped-id"),
		"convert a deactivated owner":          convert("invited", "inactive-id"),
		"convert a member into an owner":       convert("scim", "dormant-id"),
		"rename everybody":                     requestOf(do.RenameUsers, api.UserRenaming{}),
		"rename everybody as a dry run":        requestOf(do.RenameUsers, api.UserRenaming{DryRun: true}),
		"change an owner's name":               requestOf(do.UpdateUser, changes(t, `{"display_name":"X"}`), "owner-id"),
		"change a deactivated owner's name":    requestOf(do.UpdateUser, changes(t, `{"display_name":"X"}`), "inactive-id"),
		"change an owner's address":            requestOf(do.UpdateUser, changes(t, `{"email":"eve@acme.example"}`), "invited-id"),
		"delete an owner":                      requestOf(do.DeleteUser, api.UserDeletion{}, "owner-id"),
		"delete and erase a deactivated owner": requestOf(do.DeleteUser, api.UserDeletion{Erase: true}, "inactive-id"),
		"erase a deleted owner":                requestOf(do.EraseUser, none, "deleted-mapped-id"),
		"promote a member":                     requestOf(do.GiveRole, api.RoleGiven{}, "member-id", "owner"),
		"demote by giving a lower role":        requestOf(do.GiveRole, api.RoleGiven{}, "owner-id", "administrator"),
		"give a role to an owner by group":     requestOf(do.GiveRole, api.RoleGiven{}, "mapped-id", "administrator"),
		"take the role":                        requestOf(do.TakeRole, none, "owner-id", "owner"),
		"delete the group of owners":           requestOf(do.DeleteGroup, none, "board"),
		"delete the group of a deleted owner":  requestOf(do.DeleteGroup, none, "founders"),
		"preview rules that make no owners":    requestOf(do.PreviewAccess, api.AccessTrial{}),
		"preview a conversion into an owner": requestOf(do.PreviewAccess, api.AccessTrial{
			AccessFields: presentRules, Conversion: api.Conversion{Convert: []string{"dormant-id"}},
		}),
	}
}

var presentRules = api.AccessFields{
	OwnerByGroup: true, Auto: api.AutoAccess{Roles: []api.GroupRole{{Group: "board", Role: "owner"}, {Group: "founders", Role: "owner"}}},
}

func TestOwners_areChangedOnlyByThoseWhoMay(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		for name, r := range changesToOwners(t) {
			t.Run(fmt.Sprintf("level %d/%s", level, name), func(t *testing.T) {
				c := newCompany(t, level)
				callers := []api.Caller{as(api.Administrator, c.org).Caller}
				if level >= command.TenthLevel {
					callers = append(callers, c.key("people:write"))
				}
				before := c.fingerprint()
				for _, caller := range callers {
					if err := r.run(c, caller); directory.KindOf(err) != directory.KindForbidden {
						t.Errorf("as %s: %v", caller.Actor, err)
					}
				}
				if after := c.fingerprint(); !slices.Equal(after, before) {
					t.Errorf("a refusal changed\n%v to\n%v", before, after)
				}
				if err := r.run(c, apitest.AsOwner(c.org).Caller); err != nil {
					t.Errorf("as an owner: %v", err)
				}
				if err := c.Ledger.FSM.View().Check(); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

func TestOwners_administratorsManageEverybodyElse(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		c := newCompany(t, level)
		admin := as(api.Administrator, c.org)
		team := apitest.Run(t, c.harness, api.Do.CreateTeam, admin, api.TeamFields{Name: "Payments"}).ID
		rules := presentRules
		rules.Auto.Filter = []string{"board"}
		digest := apitest.Run(t, c.harness, api.Do.PreviewAccess, admin, api.AccessTrial{AccessFields: rules}).Digest
		for _, r := range []request{
			requestOf(api.Do.PutAccess, api.AccessChange{AccessFields: rules, Preview: digest}),
			requestOf(api.Do.PutTeamMember, api.Given{}, team, "owner-id"),
			requestOf(api.Do.DeleteTeam, api.None{}, team),
			requestOf(api.Do.DeleteGroup, api.None{}, "staff"),
			requestOf(api.Do.RestoreUser, api.None{}, "gone-id"),
			convert("invited", "member-id", "invited-id"), // The owner has this source already.
			requestOf(api.Do.GiveRole, api.RoleGiven{}, "member-id", "administrator"),
			requestOf(api.Do.DeleteUser, api.UserDeletion{}, "member-id"),
		} {
			if err := r.run(c, admin.Caller); err != nil {
				t.Errorf("level %d, %s: %v", level, r.ID, err)
			}
		}
	}
}

func TestOwners_promotionDuringARequestIsSeen(t *testing.T) {
	for kind, r := range map[command.Kind]request{
		command.KindDeleteUser:   requestOf(api.Do.DeleteUser, api.UserDeletion{}, "member-id"),
		command.KindMoveUser:     requestOf(api.Do.UpdateUser, changes(t, `{"email":"eve@acme.example"}`), "member-id"),
		command.KindConvertUsers: convert("invited", "member-id"),
		command.KindChangeGrants: requestOf(api.Do.GiveRole, api.RoleGiven{}, "member-id", "administrator"),
	} {
		c := newCompany(t, command.MaxLevel)
		c.meanwhile(kind, func() error {
			c.must(&command.ChangeGrants{Put: []command.Grant{{User: "member-id", Role: directory.RoleOwner}}})
			return nil
		})
		if err := r.run(c, as(api.Administrator, c.org).Caller); directory.KindOf(err) != directory.KindForbidden {
			t.Errorf("%s: %v", kind, err)
		}
	}
}

func TestDeleteUser_administratorsCannotErase(t *testing.T) {
	c := newCompany(t, command.MaxLevel)
	apitest.WantRefusal(t, c.harness, api.Do.DeleteUser, as(api.Administrator, c.org, "member-id"), directory.KindForbidden, "", api.UserDeletion{Erase: true})
	apitest.Run(t, c.harness, api.Do.DeleteUser, apitest.AsOwner(c.org, "member-id"), api.UserDeletion{Erase: true})
}

func TestOwners_operatorIsNotChecked(t *testing.T) {
	c := newCompany(t, command.MaxLevel)
	c.Ledger.Before(func(sent command.Command) error {
		if sent.ProtectOwners {
			t.Errorf("%s is checked", sent.Payload.Kind())
		}
		return nil
	})
	apitest.Run(t, c.harness, api.Do.DeleteUser, apitest.At(c.org, "owner-id"))
}

func TestOwners_signInIsProtectedFromKeys(t *testing.T) {
	c := newCompany(t, command.MaxLevel)
	var root api.Patch[api.OrganizationChange]
	if err := root.UnmarshalJSON([]byte(`{"root":{"email":"root@acme.example"}}`)); err != nil {
		t.Fatal(err)
	}
	regionKey := apitest.Run(t, c.harness, api.Do.CreateKey, apitest.At(), api.NewRegionKey{NewKey: api.NewKey{Name: "x", Rights: []string{"organizations:write"}}})
	if err := requestOf(api.Do.UpdateOrganization, root).run(c, c.callerOf(t, regionKey)); err != nil {
		t.Fatalf("a key of the region sets the root user's address: %v", err)
	}
	c.must(&command.PutRecovery{Email: "root@acme.example", Handle: "root", Hashes: []directory.Hash{{1}}})
	c.must(&command.PutConnection{ID: "idp", Issuer: "https://idp.example", ClientID: "client", ClientSecret: []byte("sealed"), Enabled: true})
	c.must(&command.PutLink{Connection: "idp", Subject: "1", User: "owner-id"})
	c.must(&command.PutLink{Connection: "idp", Subject: "2", User: "member-id"})
	narrow, wide := c.key("people:write"), c.key("people:write", "owners:write")
	for _, r := range []request{requestOf(api.Do.DeleteCredentials, api.None{}, "root"), requestOf(api.Do.DeleteLinks, api.None{}, "owner-id")} {
		apitest.WantError(t, r.run(c, narrow), directory.KindForbidden, "")
		if err := r.run(c, wide); err != nil {
			t.Errorf("%s with owners:write: %v", r.ID, err)
		}
	}
	for _, r := range []request{requestOf(api.Do.DeleteLinks, api.None{}, "member-id"), requestOf(api.Do.EndUserSessions, api.None{}, "owner-id")} {
		if err := r.run(c, narrow); err != nil {
			t.Errorf("%s: %v", r.ID, err)
		}
	}
}

func TestKeys_onlyExistingOnesInviteOwnersWithPeopleWrite(t *testing.T) {
	c := newCompany(t, command.NinthLevel)
	existing := apitest.Run(t, c.harness, api.Do.CreateOrganizationKey, apitest.At(c.org), api.NewKey{Name: "HR", Rights: []string{"people:write", "keys:write"}})
	c.Ledger.Must("", &command.RaiseLevel{Level: command.TenthLevel})
	c.Ledger.Advance(time.Second)
	child := apitest.Run(t, c.harness, api.Do.CreateOrganizationKey, api.At{Caller: c.callerOf(t, existing), Organization: c.org},
		api.NewKey{Name: "Child", Rights: []string{"people:write", "keys:write"}})
	c.reload(t)
	keys := apitest.Run(t, c.harness, api.Do.ListOrganizationKeys, apitest.At(c.org)).Keys
	if got := fmt.Sprint(keys[0].Rights, keys[1].Rights); got != "[people:write keys:write owners:write] [people:write keys:write]" {
		t.Errorf("the list shows %s", got)
	}
	for i, test := range []struct {
		caller api.Caller
		may    bool
	}{
		{c.callerOf(t, existing), true},
		{c.callerOf(t, child), false},
		{c.key("people:write"), false},
		{c.key("people:write", "owners:write"), true},
		{c.key("people:write", "teams:write"), true},
	} {
		err := requestOf(api.Do.InviteUser, api.NewUser{Email: fmt.Sprintf("owner%d@acme.example", i), Role: "owner"}).run(c, test.caller)
		if test.may && err != nil || !test.may && directory.KindOf(err) != directory.KindForbidden {
			t.Errorf("with %v: %v", test.caller.Rights, err)
		}
	}
	apitest.WantRefusal(t, c.harness, api.Do.CreateOrganizationKey, api.At{Caller: c.callerOf(t, child), Organization: c.org}, directory.KindForbidden, "",
		api.NewKey{Name: "Wider", Rights: []string{"people:write", "owners:write"}})
}

func TestKeys_withTeamsRightsMakeAndPreviewOwners(t *testing.T) {
	c := newCompany(t, command.MaxLevel)
	if err := requestOf(api.Do.GiveRole, api.RoleGiven{}, "member-id", "owner").run(c, c.key("teams:write")); err != nil {
		t.Error(err)
	}
	if err := requestOf(api.Do.PreviewAccess, api.AccessTrial{}).run(c, c.key("teams:read")); err != nil {
		t.Error(err)
	}
}

func TestTakeOver_ofAGroupOfOwnersNeedsAnOwner(t *testing.T) {
	c := newCompany(t, command.MaxLevel)
	c.must(&command.DeleteGroup{ID: "board"})
	c.must(&command.CreateGroup{ID: "board-2", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "board", DisplayNameKey: "board", Attributes: "{}"}})
	apitest.WantRefusal(t, c.harness, api.Do.TakeOverGroups, as(api.Administrator, c.org), directory.KindForbidden, "")
	apitest.Run(t, c.harness, api.Do.TakeOverGroups, apitest.AsOwner(c.org))
}
