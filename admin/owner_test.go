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
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// newHarnessAtLevel is like newHarness, but starts the ledger at the given level.
func newHarnessAtLevel(t *testing.T, level uint64) *harness {
	t.Helper()
	h := newHarness(t)
	h.Ledger = fsmtest.New(t, state.Identity{Region: admintest.Identity.Region, Cluster: admintest.Identity.Cluster}, level)
	h.Restart(t, h.DNS)
	return h
}

// ownersFixture is an organization with every kind of owner. Each user's ID is the user's name followed by "-id".
type ownersFixture struct {
	*harness
	t   *testing.T
	org string
}

func newOwnersFixture(t *testing.T, level uint64) *ownersFixture {
	t.Helper()
	f := &ownersFixture{harness: newHarnessAtLevel(t, level), t: t}
	f.org = f.CreateOrganization(t, "acme")
	for _, name := range []string{"member", "gone", "owner", "deleted", "mapped", "inactive", "deleted-mapped", "dormant"} {
		f.createUser(f.org, directory.SourceSCIM, name, name+"@acme.example")
	}
	f.createUser(f.org, directory.SourceInvited, "invited", "invited@acme.example")
	for _, id := range []directory.ResourceID{"owner-id", "deleted-id", "invited-id"} {
		f.mustApply(&command.ChangeGrants{Put: []command.Grant{{User: id, Role: directory.RoleOwner}}})
	}
	group := func(id directory.ResourceID, members ...directory.ResourceID) {
		fields := command.GroupFields{DisplayName: string(id), DisplayNameKey: string(id), Attributes: "{}"}
		f.mustApply(&command.CreateGroup{ID: id, Source: directory.SourceSCIM, GroupFields: fields, Members: members})
	}
	group("board", "mapped-id", "inactive-id", "dormant-id")
	group("founders", "deleted-mapped-id")
	group("staff", "member-id", "owner-id")
	f.mustApply(&command.PutAccess{Settings: directory.AccessSettings{OwnerByGroup: true, Auto: directory.AccessRules{
		Roles: []directory.GroupRole{
			{Group: "board", Role: directory.RoleOwner}, {Group: "founders", Role: directory.RoleOwner},
		},
	}}})
	f.mustApply(&command.ReplaceUser{
		ID: "inactive-id", UserFields: command.UserFields{UserName: "inactive", UserNameKey: "inactive", Attributes: "{}"},
	})
	// Convert "dormant-id" to an invited user, so that the group mapping no longer grants the owner role. Converting
	// the user back to SCIM would restore the role.
	f.mustApply(&command.ConvertUsers{IDs: []directory.ResourceID{"dormant-id"}, To: directory.SourceInvited})
	f.mustApply(&command.ChangeGrants{Drop: []command.Grant{{User: "dormant-id", Role: directory.RoleOwner}}})
	for _, id := range []directory.ResourceID{"gone-id", "deleted-id", "deleted-mapped-id"} {
		f.mustApply(&command.DeleteUser{ID: id})
	}
	f.Ledger.Advance(2 * time.Minute)
	return f
}

func (f *ownersFixture) mustApply(p command.Payload) {
	f.t.Helper()
	f.Ledger.MustApply(directory.OrganizationID(f.org), p)
}

// newKeyCaller creates an API key for the organization and returns its caller.
func (f *ownersFixture) newKeyCaller(rights ...string) api.Caller {
	f.t.Helper()
	return f.authenticateKey(f.t,
		apitest.Run(f.t, f.harness, api.Do.CreateOrganizationKey, apitest.AsOperator(f.org),
			api.NewKey{Name: "Program", Permissions: rights}))
}

func (h *harness) authenticateKey(t *testing.T, key api.CreatedKey) api.Caller {
	t.Helper()
	caller, err := h.AuthenticateKey(t.Context(), string(key.Secret), "")
	if err != nil {
		t.Fatal(err)
	}
	return caller
}

// summarizeState summarizes the users, their roles and the logs, so that a test can detect changes.
func (f *ownersFixture) summarizeState() (lines []string) {
	o := f.StoredOrganization(f.org)
	for user := range o.AllUsers() {
		lines = append(lines, fmt.Sprint(user.ID, user.Version, o.DeriveAccess(user, 0).Role))
	}
	return append(lines, fmt.Sprint(
		len(slices.Collect(o.DeletedUsers())), len(slices.Collect(o.AuditRows())), len(slices.Collect(o.SyncLog())),
		o.Size(), o.GrantCount(), o.Rules().Settings().Version,
	))
}

// request is an operation that a test runs as different callers.
type request struct {
	api.Spec
	run func(*ownersFixture, api.Caller) error
}

func newRequest[In, Out any](o api.Operation[In, Out], in In, ids ...string) request {
	ids = append(ids, "", "")
	return request{o.Spec, func(f *ownersFixture, caller api.Caller) error {
		_, err := api.Run(f.t.Context(), f.Service, o, api.Call{
			Caller: caller, Organization: f.org, ID: ids[0], ChildID: ids[1],
		}, in)
		return err
	}}
}

func newConvertUsersRequest(to string, ids ...string) request {
	return newRequest(api.Do.ConvertUsers, api.UserConversion{IDs: ids, To: to})
}

func newOwnerChangeRequests(t *testing.T) map[string]request {
	do, none := api.Do, api.None{}
	return map[string]request{
		"invite an owner": newRequest(do.InviteUser,
			api.NewUser{Email: "new@acme.example", Role: "owner"}),
		"resend an owner's invitation":   newRequest(do.SendInvitation, api.InvitationAgain{}, "invited-id"),
		"restore an owner":               newRequest(do.RestoreUser, none, "deleted-id"),
		"restore an owner by group":      newRequest(do.RestoreUser, none, "deleted-mapped-id"),
		"convert an owner among others":  newConvertUsersRequest("invited", "member-id", "owner-id"),
		"convert an owner by group":      newConvertUsersRequest("invited", "mapped-id"),
		"convert a deactivated owner":    newConvertUsersRequest("invited", "inactive-id"),
		"convert a member into an owner": newConvertUsersRequest("scim", "dormant-id"),
		"rename all users":               newRequest(do.RenameUsers, api.UserRenaming{}),
		"rename all users as a dry run":  newRequest(do.RenameUsers, api.UserRenaming{DryRun: true}),
		"change an owner's name": newRequest(do.UpdateUser, parseUserPatch(t, `{"display_name":"X"}`),
			"owner-id"),
		"change a deactivated owner's name": newRequest(do.UpdateUser, parseUserPatch(t, `{"display_name":"X"}`),
			"inactive-id"),
		"change an owner's address": newRequest(do.UpdateUser,
			parseUserPatch(t, `{"email":"eve@acme.example"}`), "invited-id"),
		"delete an owner":                      newRequest(do.DeleteUser, api.UserDeletion{}, "owner-id"),
		"delete and erase a deactivated owner": newRequest(do.DeleteUser, api.UserDeletion{Erase: true}, "inactive-id"),
		"erase a deleted owner":                newRequest(do.EraseUser, none, "deleted-mapped-id"),
		"promote a member":                     newRequest(do.GiveRole, api.RoleGiven{}, "member-id", "owner"),
		"demote by giving a lower role":        newRequest(do.GiveRole, api.RoleGiven{}, "owner-id", "administrator"),
		"give a role to an owner by group":     newRequest(do.GiveRole, api.RoleGiven{}, "mapped-id", "administrator"),
		"remove the owner role":                newRequest(do.TakeRole, none, "owner-id", "owner"),
		"delete the group of owners":           newRequest(do.DeleteGroup, none, "board"),
		"delete the group of a deleted owner":  newRequest(do.DeleteGroup, none, "founders"),
		"preview mappings without owners":      newRequest(do.PreviewAccess, api.AccessTrial{}),
		"preview a conversion into an owner": newRequest(do.PreviewAccess, api.AccessTrial{
			AccessFields: currentMappings, Conversion: api.Conversion{Convert: []string{"dormant-id"}},
		}),
	}
}

var currentMappings = api.AccessFields{
	OwnerByGroup: true,
	Auto:         api.AutoAccess{Roles: []api.GroupRole{{Group: "board", Role: "owner"}, {Group: "founders", Role: "owner"}}},
}

func TestOwners_onlyAuthorizedCallersCanChangeOwners(t *testing.T) {
	for name, r := range newOwnerChangeRequests(t) {
		t.Run(name, func(t *testing.T) {
			f := newOwnersFixture(t, levels.Max)
			callers := []api.Caller{newCallWithAuthority(api.Administrator, f.org).Caller, f.newKeyCaller("people:write")}
			before := f.summarizeState()
			for _, caller := range callers {
				if err := r.run(f, caller); directory.KindOf(err) != directory.KindForbidden {
					t.Errorf("as %s: %v", caller.Actor, err)
				}
			}
			if after := f.summarizeState(); !slices.Equal(after, before) {
				t.Errorf("a rejected request changed the state from\n%v to\n%v", before, after)
			}
			if err := r.run(f, apitest.AsOwner(f.org).Caller); err != nil {
				t.Errorf("as an owner: %v", err)
			}
			if err := f.Ledger.FSM.View().Check(); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestOwners_administratorsCanManageOtherUsers(t *testing.T) {
	f := newOwnersFixture(t, levels.Max)
	admin := newCallWithAuthority(api.Administrator, f.org)
	team := apitest.Run(t, f.harness, api.Do.CreateTeam, admin, api.TeamFields{Name: "Payments"}).ID
	rules := currentMappings
	rules.Auto.Filter = []string{"board"}
	digest := apitest.Run(t, f.harness, api.Do.PreviewAccess, admin, api.AccessTrial{AccessFields: rules}).Digest
	for _, r := range []request{
		newRequest(api.Do.PutAccess, api.AccessChange{AccessFields: rules, Preview: digest}),
		newRequest(api.Do.PutTeamMember, api.Given{}, team, "owner-id"),
		newRequest(api.Do.DeleteTeam, api.None{}, team),
		newRequest(api.Do.DeleteGroup, api.None{}, "staff"),
		newRequest(api.Do.RestoreUser, api.None{}, "gone-id"),
		// The owner ("invited-id") is already an invited user, so only "member-id" is converted.
		newConvertUsersRequest("invited", "member-id", "invited-id"),
		newRequest(api.Do.GiveRole, api.RoleGiven{}, "member-id", "administrator"),
		newRequest(api.Do.DeleteUser, api.UserDeletion{}, "member-id"),
	} {
		if err := r.run(f, admin.Caller); err != nil {
			t.Errorf("%s: %v", r.ID, err)
		}
	}
}

func TestOwners_concurrentlyPromotedOwnerIsProtected(t *testing.T) {
	for kind, r := range map[command.Kind]request{
		command.KindDeleteUser:   newRequest(api.Do.DeleteUser, api.UserDeletion{}, "member-id"),
		command.KindMoveUser:     newRequest(api.Do.UpdateUser, parseUserPatch(t, `{"email":"eve@acme.example"}`), "member-id"),
		command.KindConvertUsers: newConvertUsersRequest("invited", "member-id"),
		command.KindChangeGrants: newRequest(api.Do.GiveRole, api.RoleGiven{}, "member-id", "administrator"),
	} {
		f := newOwnersFixture(t, levels.Max)
		f.runBeforeNextCommand(kind, func() error {
			f.mustApply(&command.ChangeGrants{Put: []command.Grant{{User: "member-id", Role: directory.RoleOwner}}})
			return nil
		})
		if err := r.run(f,
			newCallWithAuthority(api.Administrator, f.org).Caller); directory.KindOf(err) != directory.KindForbidden {
			t.Errorf("%s: %v", kind, err)
		}
	}
}

func TestDeleteUser_administratorsCannotErase(t *testing.T) {
	f := newOwnersFixture(t, levels.Max)
	apitest.WantRejected(t, f.harness, api.Do.DeleteUser, newCallWithAuthority(api.Administrator, f.org, "member-id"),
		directory.KindForbidden, "", api.UserDeletion{Erase: true})
	apitest.Run(t, f.harness, api.Do.DeleteUser, apitest.AsOwner(f.org, "member-id"), api.UserDeletion{Erase: true})
}

func TestOwners_operatorCanChangeOwners(t *testing.T) {
	f := newOwnersFixture(t, levels.Max)
	f.Ledger.SetBeforeApplyHook(func(sent command.Command) error {
		if sent.ProtectOwners {
			t.Errorf("the operator's %s command has ProtectOwners set", sent.Payload.Kind())
		}
		return nil
	})
	apitest.Run(t, f.harness, api.Do.DeleteUser, apitest.AsOperator(f.org, "owner-id"))
}

func TestOwners_signInMethodsAreProtected(t *testing.T) {
	f := newOwnersFixture(t, levels.Max)
	var root api.Patch[api.OrganizationChange]
	if err := root.UnmarshalJSON([]byte(`{"root":{"email":"root@acme.example"}}`)); err != nil {
		t.Fatal(err)
	}
	regionKey := apitest.Run(t, f.harness, api.Do.CreateKey, apitest.AsOperator(), api.NewRegionKey{
		NewKey: api.NewKey{Name: "x", Permissions: []string{"organizations:write"}},
	})
	if err := newRequest(api.Do.UpdateOrganization, root).run(f, f.authenticateKey(t, regionKey)); err != nil {
		t.Fatalf("setting the root user's address with a region key: %v", err)
	}
	f.mustApply(&command.PutRecovery{Email: "root@acme.example", Handle: "root", Hashes: []directory.Hash{{1}}})
	f.mustApply(&command.PutConnection{
		ID: "idp", Issuer: "https://idp.example", ClientID: "client", ClientSecret: []byte("sealed"), Enabled: true,
	})
	f.mustApply(&command.PutLink{Connection: "idp", Subject: "1", User: "owner-id"})
	f.mustApply(&command.PutLink{Connection: "idp", Subject: "2", User: "member-id"})
	narrow := f.newKeyCaller("people:write")
	wide := f.newKeyCaller("people:write", "owners:write")
	for _, r := range []request{
		newRequest(api.Do.DeleteCredentials, api.None{}, "root"), newRequest(api.Do.DeleteLinks, api.None{}, "owner-id"),
	} {
		apitest.WantError(t, r.run(f, narrow), directory.KindForbidden, "")
		if err := r.run(f, wide); err != nil {
			t.Errorf("%s with owners:write: %v", r.ID, err)
		}
	}
	for _, r := range []request{
		newRequest(api.Do.DeleteLinks, api.None{}, "member-id"), newRequest(api.Do.EndUserSessions, api.None{}, "owner-id"),
	} {
		if err := r.run(f, narrow); err != nil {
			t.Errorf("%s: %v", r.ID, err)
		}
	}
}

func TestKeys_legacyKeysCanStillInviteOwners(t *testing.T) {
	f := newOwnersFixture(t, levels.V0_11)
	existing := apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, apitest.AsOperator(f.org), api.NewKey{
		Name: "HR", Permissions: []string{"people:write", "keys:write"},
	})
	f.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
	f.Ledger.Advance(time.Second)
	child := apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, api.Call{
		Caller: f.authenticateKey(t, existing), Organization: f.org,
	},
		api.NewKey{Name: "Child", Permissions: []string{"people:write", "keys:write"}})
	f.reloadFromSnapshot(t)
	keys := apitest.Run(t, f.harness, api.Do.ListOrganizationKeys, apitest.AsOperator(f.org)).Keys
	if got := fmt.Sprint(keys[0].Permissions,
		keys[1].Permissions); got != "[people:write keys:write owners:write] [people:write keys:write]" {
		t.Errorf("the list shows %s", got)
	}
	for i, test := range []struct {
		caller  api.Caller
		allowed bool
	}{
		{f.authenticateKey(t, existing), true},
		{f.authenticateKey(t, child), false},
		{f.newKeyCaller("people:write"), false},
		{f.newKeyCaller("people:write", "owners:write"), true},
		{f.newKeyCaller("people:write", "teams:write"), false},
	} {
		err := newRequest(api.Do.InviteUser,
			api.NewUser{Email: fmt.Sprintf("owner%d@acme.example", i), Role: "owner"}).run(f, test.caller)
		if test.allowed && err != nil || !test.allowed && directory.KindOf(err) != directory.KindForbidden {
			t.Errorf("with %v: %v", test.caller.Permissions, err)
		}
	}
	apitest.WantRejected(t, f.harness, api.Do.CreateOrganizationKey, api.Call{
		Caller: f.authenticateKey(t, child), Organization: f.org,
	}, directory.KindForbidden, "",
		api.NewKey{Name: "Wider", Permissions: []string{"people:write", "owners:write"}})
}

func TestKeys_needOwnersPermissionToAssignOwnerRole(t *testing.T) {
	f := newOwnersFixture(t, levels.Max)
	giveOwner := newRequest(api.Do.GiveRole, api.RoleGiven{}, "member-id", "owner")
	if err := giveOwner.run(f, f.newKeyCaller("teams:write")); directory.KindOf(err) != directory.KindForbidden {
		t.Errorf("with teams:write alone: %v", err)
	}
	if err := giveOwner.run(f, f.newKeyCaller("teams:write", "owners:write")); err != nil {
		t.Error(err)
	}
	if err := newRequest(api.Do.PreviewAccess, api.AccessTrial{}).run(f, f.newKeyCaller("teams:read")); err != nil {
		t.Error(err)
	}
}

func TestTakeOverGroups_requiresOwnerToReplaceOwnerGroup(t *testing.T) {
	f := newOwnersFixture(t, levels.Max)
	f.mustApply(&command.DeleteGroup{ID: "board"})
	f.mustApply(&command.CreateGroup{
		ID: "board-2", Source: directory.SourceSCIM,
		GroupFields: command.GroupFields{DisplayName: "board", DisplayNameKey: "board", Attributes: "{}"},
	})
	apitest.WantRejected(t, f.harness, api.Do.TakeOverGroups, newCallWithAuthority(api.Administrator, f.org),
		directory.KindForbidden, "")
	apitest.Run(t, f.harness, api.Do.TakeOverGroups, apitest.AsOwner(f.org))
}
