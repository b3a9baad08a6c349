package google

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

// addUnsuspendableUsers adds suspended accounts. SCIM rejects the deactivation of their users, whose attributes hold Ann's user name.
func (w *workspace) addUnsuspendableUsers(names ...string) {
	w.hire(names...)
	w.change(suspend, names...)
	for _, name := range names {
		fields := regiontest.NewUserFields(address(name), true, address(name))
		fields.ExternalID, fields.Attributes = id(name), fmt.Sprintf(`{"active":true,"userName":%q}`, address("ann"))
		w.Propose(&command.CreateUser{ID: directory.ResourceID("user-" + name), Source: directory.SourceSCIM, UserFields: fields})
	}
}

func TestSync_reportsARejectedSuspensionOnceWhileRunsFailEarly(t *testing.T) {
	for name, count := range map[string]int{"all listed": 1, "some listed": directory.MaxGoogleFindings + 2} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann", "zoe")
			w.Start(true)
			w.addUnsuspendableUsers(numbered(count)...)
			w.failAfterUsers(count + 2) // The first page also has the administrator and Ann.
			for range 3 {
				sync := w.Sync()
				w.wantOutcome(sync, "unavailable", "suspended_has_access")
				w.wantFinding(sync, "suspended_has_access", count)
			}
			w.wantEmails("suspended_has_access")
		})
	}
}

func TestSync_reportsAFurtherRejectedSuspensionAlthoughTheRunFailsEarly(t *testing.T) {
	w := newWorkspace(t, "ann", "yan", "zoe")
	w.Start(true)
	w.failAfterUsers(4)
	w.addUnsuspendableUsers("bob")
	w.wantFinding(w.Sync(), "suspended_has_access", 1, address("bob"))
	w.addUnsuspendableUsers("cy")
	w.wantFinding(w.Sync(), "suspended_has_access", 2, address("bob"), address("cy"))
	w.wantEmails("suspended_has_access", "suspended_has_access")
}

func TestFindings_reportTheSuspendedAccountOfTheRootUser(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		end                     func(*googletest.User)
		hasSignedIn, isSelected bool
	}{
		"suspended":                {suspend, true, true},
		"archived":                 {func(u *googletest.User) { u.Archived = true }, true, true},
		"deleted":                  {remove, true, true},
		"renamed and suspended":    {func(u *googletest.User) { u.Suspended, u.Email = true, address("root.left") }, true, true},
		"outside the selection":    {suspend, true, false},
		"before the first sign-in": {suspend, false, true},
		"with capitals at Google":  {func(u *googletest.User) { u.Suspended, u.Email = true, "Root@acme.example" }, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann", "root")
			if test.hasSignedIn {
				w.OpenLocalSession(w.ID, address("root"), "")
			}
			w.putGroup("eng", "ann")
			w.wantOutcome(w.Start(test.isSelected, id("eng")), "none")
			w.change(test.end, "root")
			sync := w.Sync()
			w.wantOutcome(sync, "none", "suspended_has_access")
			w.wantFinding(sync, "suspended_has_access", 1, address("root"))
			if items := itemsOf(sync.Findings, "suspended_has_access"); len(items) != 1 || !items[0].IsRoot {
				t.Errorf("the items are %+v", items)
			}
			w.wantOnlyReport()
			w.wantEmails("suspended_has_access")

			w.UpdateOrg(func(f *command.OrganizationFields) { f.RootEmail = "it@acme.example" })
			w.wantOutcome(w.Sync(), "none")
		})
	}
}

func TestFindings_nameTheNextHolderOfADeletedUsersAddress(t *testing.T) {
	t.Parallel()
	for name, erase := range map[string]bool{"deleted": false, "erased": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: erase}, string(w.addUser(directory.SourceJIT, "sam", "")))
			w.Start(true)
			w.hire("sam")
			w.wantFinding(w.Sync(), "kept_out", 1)
			w.wantQuestions()
			for _, name := range []string{"sam", "sam.lee"} {
				w.change(renameTo(name), "sam")
				if items := w.namedFindings("kept_out"); len(items) != 1 || items[0].Account != address(name) {
					t.Fatalf("the items are %+v, want %s", items, address(name))
				}
			}
			w.readmit("sam.lee")
			w.wantFinding(w.Sync(), "kept_out", 0)
			w.wantState("active", "sam")
			w.wantQuestions()
		})
	}
}

func TestFindings_nameEveryAccountAndGroup(t *testing.T) {
	w := newWorkspace(t, "ann", "bob", "cy")
	w.Propose(&command.CreateGroup{ID: "old", Source: directory.SourceSCIM, GroupFields: command.GroupFields{
		DisplayName: "taken", DisplayNameKey: "taken", Attributes: "{}",
	}})
	groups := []string{"taken", "broken", "gone"}
	for _, name := range groups {
		w.putGroup(name, "ann")
	}
	w.Start(true, id("gone"))
	w.Select(true, id("taken"), id("broken"), id("gone"))
	w.Customer.DeleteGroup(id("gone"))
	w.deactivateAsOwner("bob")
	w.addNamesakes("dee", "eve")
	w.change(suspend, "eve")
	w.change(renameTo("cy.lee"), "cy")
	w.failChanges(w.user("cy").ID, directory.Errorf(directory.KindTooLarge, "", "the user would be too large"))
	w.Customer.SetFault(func(r *googletest.Request) googletest.Fault {
		return map[string]googletest.Fault{id("broken"): googletest.Down}[r.Group]
	})
	for range 2 { // The second run no longer has the deleted group.
		sync := w.Sync()
		w.wantFinding(sync, "group_conflict", 1, "taken")
		w.wantFinding(sync, "unreadable_group", 1, "broken")
		w.wantFinding(sync, "deleted_group", 1, "gone")
	}
	for kind, want := range map[string]string{"kept_out": "bob@", "conflict": "dee@", "suspended_has_access": "eve@", "rejected": "cy.lee@"} {
		items := w.namedFindings(kind)
		if !slices.ContainsFunc(items, func(item api.GoogleFindingItem) bool { return strings.HasPrefix(item.Account, want) }) {
			t.Errorf("the items of %s are %+v, want the account %s", kind, items, want)
		}
	}
}

func TestFindings_nameNobodyToACallerWhoMayNotListUsers(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.Start(true)
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, w.detach("ann"))
	w.addNamesakes("bob")
	w.Sync()
	call := api.Call{Organization: "acme", Caller: api.Caller{
		Authority: api.Owner, Organization: "acme", ViaSetupLink: true, Permissions: []string{"directory-sync:read", "directory-sync:set-up"},
	}}
	console := w.Nodes[0].Services().Console
	sync, err := api.Run(t.Context(), console, do.GetGoogleSync, call, api.None{})
	if err != nil {
		t.Fatal(err)
	}
	named, _ := api.Run(t.Context(), console, do.ListGoogleFindings, call, api.None{}) // It may reject the caller instead.
	if shown := fmt.Sprint(sync.Findings, named); strings.Contains(shown, "@acme.example") {
		t.Errorf("the caller sees %s", shown)
	}
}

func TestFindings_countEachDuplicateThatHoldsUpANewAccountOnce(t *testing.T) {
	w := newWorkspace(t, "gil")
	w.Start(true)
	hired := numbered(directory.MaxGoogleFindings + 20)
	for _, name := range hired {
		w.addDuplicate(name, "gil", address(name))
	}
	w.hire(hired...)
	w.wantFinding(w.Sync(), "conflict", len(hired), hired[0])
}

func TestFindings_reportADuplicateThatHasAColleaguesAddress(t *testing.T) {
	t.Parallel()
	for _, names := range [][]string{{"ann", "gil"}, {"gil", "ann"}} { // The order of the IDs must not matter.
		t.Run(names[0], func(t *testing.T) {
			w := newWorkspace(t, names...)
			w.Start(true)
			w.addDuplicate("1005", names[0], address(names[1]))
			w.wantFinding(w.Sync(), "conflict", 1, "1005")
			w.change(suspend, names[1])
			w.wantFinding(w.Sync(), "suspended_has_access", 1, "1005")
		})
	}
}

func TestFindings_reportTheRootUserWhoseAddressASuccessorHas(t *testing.T) {
	w := newWorkspace(t, "ann", "root")
	w.Start(true)
	w.change(func(u *googletest.User) { u.Suspended, u.Email = true, address("root.left") }, "root")
	w.change(renameTo("root"), "ann")
	w.wantFinding(w.Sync(), "suspended_has_access", 1, address("root"))
}

func TestFindings_noLongerDoubtAUserWhoIsBlocked(t *testing.T) {
	w := newWorkspace(t, "ann", "bob")
	w.Start(true)
	w.change(remove, "ann")
	w.failAt("users.get", googletest.Down)
	w.wantFinding(w.Sync(), "unconfirmed", 1)
	w.Propose(&command.BlockUser{ID: w.boundUser("ann"), Blocked: true})
	sync := w.Sync()
	w.wantOutcome(sync, "none")
	w.wantFinding(sync, "unconfirmed", 0)
}
