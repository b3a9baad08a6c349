package google

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

func (w *workspace) makeOwner(name string) {
	call := api.Call{Caller: api.Caller{Actor: "operator", Authority: api.Operator}, Organization: "acme", ID: string(w.user(name).ID), ChildID: "owner"}
	if _, err := api.Run(w.t.Context(), w.Nodes[0].Services().Console, do.GiveRole, call, api.RoleGiven{}); err != nil {
		w.t.Fatal(err)
	}
}

func TestSync_holdsTheDeselectionOfAnOwnerButNotTheSuspension(t *testing.T) {
	w := newWorkspace(t, "ann", "bob")
	w.putGroup("eng", "bob")
	w.Start(true)
	w.makeOwner("ann")
	w.Select(false, id("eng"))
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantState("active", "ann")
	w.change(suspend, "ann")
	w.wantOutcome(w.Sync(), "none")
	w.wantState("inactive", "ann")
}

func TestSync_deactivatesALeaverWhileAnOwnersDeselectionWaits(t *testing.T) {
	w := newWorkspace(t, "ann", "bob")
	w.putGroup("eng", "bob")
	w.Start(true)
	w.makeOwner("ann")
	w.Select(false, id("eng"))
	plan := w.Sync().Plan
	w.change(remove, "bob")
	if later := w.Sync().Plan; plan == "" || later != plan {
		t.Errorf("the plan was %q, and is %q", plan, later)
	}
	w.wantState("inactive", "bob")
	w.wantState("active", "ann")
	w.wantOutcome(w.Approve(), "none")
	w.wantState("inactive", "ann")
}

func TestSync_holdsTheDeselectionOfAGroupThatMayMakeAnOwner(t *testing.T) {
	w := newWorkspace(t, "ann", "bob")
	w.putGroup("admins", "ann")
	w.putGroup("eng", "bob")
	w.Start(true, id("admins"), id("eng"))
	w.makeOwner("ann")
	settings := *w.State().Rules().Settings()
	settings.OwnerByGroup = true
	w.Propose(&command.PutAccess{Settings: settings})
	w.Select(true)
	w.wantFinding(w.Sync(), "loses_access", 1, address("ann"))
	w.wantMembers("admins", "ann")
	w.wantOutcome(w.Approve(), "none")
	if w.group("admins") != nil {
		t.Error("the group remains after the approval")
	}
}

// newWorkspaceWithOwners selects the groups admins, which makes ann and bob owners, and eng.
func newWorkspaceWithOwners(t *testing.T) *workspace {
	w := newWorkspace(t, "ann", "bob", "cat", "dan")
	w.putGroup("admins", "ann", "bob")
	w.putGroup("eng", "cat")
	w.Start(false, id("admins"), id("eng"))
	settings := *w.State().Rules().Settings()
	settings.OwnerByGroup, settings.Waiting = true, false
	settings.Auto.Roles = []directory.GroupRole{{Group: w.group("admins").ID, Role: directory.RoleOwner}}
	w.Propose(&command.PutAccess{Settings: settings})
	if role := w.State().DeriveAccess(w.user("ann"), 0).Role; role != directory.RoleOwner {
		t.Fatalf("the group makes ann %s", role)
	}
	return w
}

func TestSync_holdsNothingWhenGoogleEndsTheMembershipThatMadeAnOwner(t *testing.T) {
	w := newWorkspaceWithOwners(t)
	w.putGroup("admins", "bob")
	w.wantOutcome(w.Sync(), "none")
	w.wantState("inactive", "ann")
}

func TestSync_keepsHoldingTheDeactivationOfAManualOwner(t *testing.T) {
	w := newWorkspaceWithOwners(t)
	w.makeOwner("ann")
	w.putGroup("admins")
	for range 2 {
		w.wantOutcome(w.Sync(), "none", "removals_held")
		w.wantState("active", "ann")
		w.wantState("inactive", "bob")
	}
}

func TestSync_onlyRemovesMembersFromAGroupWhoseDeletionWaits(t *testing.T) {
	w := newWorkspaceWithOwners(t)
	w.Select(false, id("eng"))
	w.failAt("members.list", omitting("ann"))
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantMembers("admins", "ann", "bob")

	w.putGroup("admins", "bob", "cat", "dan")
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantMembers("admins", "bob")
	w.wantState("inactive", "ann")
	w.wantState("active", "bob")
	w.wantOutcome(w.Approve(), "none")
	w.wantState("inactive", "bob")
}

func TestSync_deletesAHeldGroupOnceGoogleHasDeletedIt(t *testing.T) {
	w := newWorkspaceWithOwners(t)
	w.Select(true)
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.Customer.DeleteGroup(id("admins"))
	w.wantOutcome(w.Sync(), "none")
	if w.group("admins") != nil {
		t.Error("the group still makes owners")
	}
}

func TestSync_holdsNoGroupForOwnersWhomGoogleHasDeleted(t *testing.T) {
	w := newWorkspaceWithOwners(t)
	w.Select(true)
	w.change(remove, "ann", "bob")
	w.wantOutcome(w.Sync(), "none")
	if w.group("admins") != nil {
		t.Error("the group remains, although no owner is left in it")
	}
}

func TestSync_holdsTheGroupOfAConvertedOwnerWhomAListOmits(t *testing.T) {
	for name, faults := range map[string]map[string]googletest.Fault{
		"users":                  {"users.list": omitting("ann")},
		"users, failed lookup":   {"users.list": omitting("ann"), "users.get": googletest.Down},
		"members":                {"members.list": omitting("ann")},
		"members, failed lookup": {"members.list": omitting("ann"), "members.hasMember": googletest.Down},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspaceWithOwners(t)
			w.putGroup("admins", "ann")
			w.Sync()
			w.detach("ann")
			w.Select(false, id("eng"))
			w.Customer.SetFault(func(r *googletest.Request) googletest.Fault {
				if r.Group == id("eng") {
					return googletest.Fault{}
				}
				return faults[r.Method]
			})
			failure := "none"
			if _, isInDoubt := faults["users.get"]; isInDoubt { // A conversion does not end the binding.
				failure = "partial"
			}
			w.wantOutcome(w.Sync(), failure, "removals_held")
			w.wantState("active", "ann")
			w.wantMembers("admins", "ann")

			w.Customer.SetFault(nil)
			w.putGroup("admins")
			if w.Sync(); w.group("admins") != nil {
				t.Error("the group remains, although Google has confirmed that the owner left it")
			}
		})
	}
}

func TestSync_reportsAHeldGroupThatCannotBeRead(t *testing.T) {
	for _, method := range []string{"groups.list", "members.list"} {
		t.Run(method, func(t *testing.T) {
			w := newWorkspaceWithOwners(t)
			w.Select(true)
			w.failAt(method, googletest.Down)
			sync := w.Sync()
			w.wantOutcome(sync, "none", "removals_held")
			w.wantFinding(sync, "unreadable_group", 1, "admins")
			w.wantMembers("admins", "ann", "bob")
			w.wantFinding(w.Approve(), "unreadable_group", 0)
			if w.group("admins") != nil {
				t.Error("the group remains after the approval")
			}
		})
	}
}

func TestSelection_needsAnOwnerOnceTheSyncHasStarted(t *testing.T) {
	w := newWorkspace(t)
	w.putGroup("eng")
	w.Start(true)
	guest := api.Caller{Authority: api.Owner, Organization: "acme", ViaSetupLink: true, Permissions: []string{"directory-sync:set-up"}}
	patch, _ := api.NewPatch[api.GoogleSelection](api.GoogleSelection{Groups: []string{id("eng")}})
	_, err := api.Run(t.Context(), w.Nodes[0].Services().Console, do.UpdateGoogleSync, api.Call{Caller: guest, Organization: "acme"}, patch)
	wantError(t, err, "once the sync has started")
}

func TestRequests_rejectEmptyValues(t *testing.T) {
	w := newWorkspace(t)
	w.Start(true)
	_, err := regiontest.RunAs(w.Tenant, api.Owner, do.ApproveGooglePlan, api.GoogleApproval{}, "")
	wantError(t, err, "plan is required")
	_, err = regiontest.RunAs(w.Tenant, api.Owner, do.ReadmitGoogleUser, api.GoogleReadmission{}, "")
	wantError(t, err, "email is required")
}

func TestDisconnection_revokesTheConsentWithoutItsConnection(t *testing.T) {
	w := newWorkspace(t)
	w.Start(true)
	w.Propose(&command.DeleteConnection{ID: w.Connection})
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
	if count := w.Customer.CountConsents(); count != 0 {
		t.Errorf("%d consents are left at Google", count)
	}
}

func TestImport_saysWhyItCannotAddASCIMToken(t *testing.T) {
	w := newWorkspace(t)
	w.Start(true)
	part := api.ImportPart{Organization: api.ImportOrganization{KnownAs: "acme"}, SCIM: &api.ImportSCIM{TokenSHA256: strings.Repeat("ab", 32)}}
	out, err := api.Run(t.Context(), w.Nodes[0].Services().Console, do.ImportPart,
		api.Call{Caller: api.Caller{Actor: "operator", Authority: api.Operator}}, part)
	if err != nil || !strings.Contains(strings.Join(out.SCIM.Notes, ""), "disconnect Google Workspace first") {
		t.Errorf("outcome %+v: %v", out.SCIM, err)
	}
}

func TestImport_addsNothingToWhatGoogleProvisions(t *testing.T) {
	w := newWorkspaceWithOwners(t)
	part := api.ImportPart{
		Organization: api.ImportOrganization{KnownAs: "acme"},
		Teams:        []api.ImportTeam{{Resource: []byte(`{"displayName":"admins"}`)}},
		People: []api.ImportPerson{
			{Resource: []byte(`{"userName":"cat@acme.example","emails":[{"value":"cat@acme.example"}]}`), In: []api.ImportPlace{{Team: 0}}},
			{Resource: []byte(`{"userName":"leaver@acme.example"}`), SCIMID: "7", In: []api.ImportPlace{{Team: 0}}},
		},
	}
	out, err := api.Run(t.Context(), w.Nodes[0].Services().Console, do.ImportPart,
		api.Call{Caller: api.Caller{Actor: "operator", Authority: api.Operator}}, part)
	if err != nil || !strings.Contains(strings.Join(out.People[1].Notes, ""), "Google Workspace") {
		t.Errorf("outcome %+v: %v", out.People, err)
	}
	w.wantMembers("admins", "ann", "bob")
}
