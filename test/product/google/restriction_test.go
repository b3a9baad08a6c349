package google

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

func (w *workspace) wantStatusAtSource(name string, want bool) {
	w.t.Helper()
	if got := w.user(name).IsActiveAtSource(); got != want {
		w.t.Errorf("%s's status at the source is %t, want %t", name, got, want)
	}
}

func TestSync_followsGoogleWithoutLiftingABlock(t *testing.T) {
	w := newWorkspace(t, "ann", "bob")
	w.Start(true)
	ann := w.user("ann").ID
	regiontest.MustRunAsOwner(w.Tenant, do.BlockUser, api.None{}, string(ann))
	w.wantFinding(w.wantOnlyReport(), "kept_out", 0)

	w.change(suspend, "ann")
	w.Sync()
	w.wantStatusAtSource("ann", false)
	w.change(func(u *googletest.User) { u.Suspended, u.Email = false, address("ann.lee") }, "ann")
	w.Sync()
	w.wantStatusAtSource("ann", true)
	w.wantState("inactive", "ann")
	if got := w.user("ann").UserName; got != address("ann.lee") {
		t.Errorf("the blocked user's name is %s", got)
	}
	w.wantOnlyReport()

	w.Propose(&command.BlockUser{ID: ann})
	w.wantState("active", "ann")
}

func TestSync_keepsOutAnUnblockedUserWhoseAccountHasEnded(t *testing.T) {
	for name, end := range map[string]func(*googletest.User){"suspended": suspend, "deleted": remove} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann", "bob")
			w.Start(true)
			w.Propose(&command.BlockUser{ID: w.user("ann").ID, Blocked: true})
			w.change(end, "ann")
			w.Sync()
			w.Propose(&command.BlockUser{ID: w.user("ann").ID})
			w.wantState("inactive", "ann")
		})
	}
}

func TestSync_takesOverABlockedUser(t *testing.T) {
	w := newWorkspace(t, "ann", "bob")
	w.signIn("ann")
	w.Propose(&command.BlockUser{ID: w.user("ann").ID, Blocked: true})
	w.Start(true)
	if ann := w.user("ann"); ann.Source != directory.SourceSCIM || !ann.Is(directory.Blocked) {
		t.Errorf("ann is %+v", ann)
	}
	w.wantStatusAtSource("ann", true)
	w.wantOnlyReport()
}

// newWorkspaceWithReusedRecord returns a workspace in which an earlier identity provider gave Ann's record to Andre.
func newWorkspaceWithReusedRecord(t *testing.T) *workspace {
	w := newWorkspace(t, "andre", "bob")
	w.addUser(directory.SourceSCIM, "ann", "00u-ann")
	ann, _ := w.State().User("user-ann")
	w.Propose(&command.ReplaceUser{ID: ann.ID, UserFields: command.UserFieldsOf(ann).WithActive(false)})
	w.replaceUser("user-ann", "andre", address("andre"), true)
	w.Start(true)
	return w
}

func TestSync_leavesAnUnconfirmedUserToTheOwner(t *testing.T) {
	w := newWorkspaceWithReusedRecord(t)
	w.wantState("inactive", "andre")
	w.wantOnlyReport()
	w.change(suspend, "andre")
	w.Sync()
	w.wantStatusAtSource("andre", false)
	w.change(unsuspend, "andre")
	w.Sync()
	w.wantState("inactive", "andre")
	w.answer("user-ann", directory.HoldSamePerson)
	w.wantState("active", "andre")
}

func TestSync_managesTheNewUserOfAReusedRecord(t *testing.T) {
	w := newWorkspaceWithReusedRecord(t)
	created := w.answer("user-ann", directory.HoldDifferentPerson).User
	w.putGroup("staff", "andre")
	w.Select(true, id("staff"))
	w.Sync()
	w.wantMembers("staff", "andre")
	if andre := w.user("andre"); string(andre.ID) != created || !andre.Active {
		t.Errorf("andre is %+v, want the active user %s", andre, created)
	}
	w.change(suspend, "andre")
	w.Sync()
	w.wantState("inactive", "andre")
}

// The former user's ID is the new user's SCIM ID.
func TestSync_tellsARestoredFormerUserFromTheNewUser(t *testing.T) {
	w := newWorkspace(t, "ann", "andre")
	w.addUser(directory.SourceSCIM, "ann", id("ann"))
	w.replaceUser("user-ann", "ann", address("ann"), false)
	w.replaceUser("user-ann", "andre", address("andre"), true)
	w.answer("user-ann", directory.HoldDifferentPerson)
	w.Propose(&command.RestoreUser{ID: "user-ann"})
	w.replaceUser("user-ann", "ann", address("ann"), true)
	w.Start(true)
	w.change(suspend, "ann")
	w.Sync()
	w.wantState("inactive", "ann")
	w.wantState("active", "andre")
}
