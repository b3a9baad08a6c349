package google

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func newWorkspaceOfV041(t *testing.T, names ...string) *workspace {
	t.Parallel()
	w := &workspace{regiontest.NewGoogleEnvAtLevel(t, levels.V0_41), t}
	w.hire(names...)
	return w
}

func (w *workspace) raiseLevel() { w.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max}) }

// markAsOldRelease stores a record that runs of v0.41 wrote.
func (w *workspace) markAsOldRelease(name string, excluded bool) {
	w.Propose(&command.BeginGoogleRun{Marks: []command.GoogleMark{{Key: w.State().GoogleAccount(name).Key, Excluded: excluded}}})
}

func TestUpgrade_firstRunChangesNobody(t *testing.T) {
	w := newWorkspaceOfV041(t, "active", "signed", "suspended", "deleted", "deselected", "deactivated", "removed", "erased", "outside")
	members := []string{"active", "signed", "suspended", "deleted", "deactivated", "removed", "erased"}
	w.addUser(directory.SourceJIT, "outside", id("outside"))
	w.linkAsOldRelease("user-outside", "outside")
	w.putGroup("staff", append(members, "deselected")...)
	w.Start(false, id("staff"))
	w.linkAsOldRelease(w.user("signed").ID, "signed")
	w.change(suspend, "suspended")
	w.change(remove, "deleted")
	w.putGroup("staff", members...)
	w.deactivateAsOwner("deactivated")
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, w.detach("removed"))
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: true}, w.detach("erased"))
	w.wantFinding(w.Sync(), "kept_out", 3)

	w.raiseLevel()
	w.wantFinding(w.wantNobodyChanged(), "kept_out", 3)
	w.wantQuestions()
	for _, name := range []string{"active", "signed", "suspended", "deleted", "deselected"} {
		if binding, ok := w.State().GoogleBinding(id(name)); !ok || binding.User != w.user(name).ID {
			t.Errorf("%s has the binding %+v", name, binding)
		}
	}
	w.wantOnlyReport()
	for _, name := range []string{"deselected", "deactivated", "removed", "erased"} {
		if got := w.classifySignIn(name); got != noUser {
			t.Errorf("the sign-in of %s gave %s", name, got)
		}
	}
	w.change(unsuspend, "suspended")
	w.Sync()
	w.wantState("active", "suspended")
}

func TestUpgrade_keepsARemovalWaitingThatWaitedBefore(t *testing.T) {
	t.Parallel()
	for name, runsFirst := range map[string]bool{"approved at once": false, "approved after a run": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspaceOfV041(t, numbered(40)...)
			w.putGroup("project", numbered(12)...)
			w.Start(true, id("project"))
			w.putGroup("project")
			w.wantOutcome(w.Sync(), "none", "removals_held")
			if w.raiseLevel(); runsFirst {
				w.wantOutcome(w.wantNobodyChanged(), "none", "removals_held")
			}
			w.wantOutcome(w.Approve(), "none")
			w.wantLargeRemoval(true)
		})
	}
}

// Gil has signed in with the account "gil", but runs of v0.41 have managed him by the ID of the account "new".
func TestUpgrade_readsWhatEarlierRunsChoseForAUserWithTwoIDs(t *testing.T) {
	t.Parallel()
	choice := "user-gil@\x00" + id("new")
	for name, test := range map[string]struct {
		record    func(*workspace)
		questions []string
		keptOut   []string // the addresses that must not sign in as Gil
	}{
		"the externalId":   {func(w *workspace) { w.markAsOldRelease(choice, false) }, nil, []string{"gil"}},
		"left to an owner": {func(w *workspace) { w.markAsOldRelease(choice, true) }, []string{"gil", "new"}, []string{"gil", "new"}},
		"nothing":          {func(*workspace) {}, []string{"gil", "new"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspaceOfV041(t, "gil", "new")
			w.addUser(directory.SourceSCIM, "gil", id("gil"))
			w.linkAsOldRelease("user-gil", "gil")
			w.replaceUser("user-gil", "new", address("new"), true)
			w.Connect()
			w.markAsOldRelease(id("new"), false)
			test.record(w)
			w.Select(true)
			w.Sync()
			w.Approve()

			w.raiseLevel()
			w.wantNobodyChanged()
			w.wantQuestions(test.questions...)
			for _, name := range test.keptOut {
				w.wantKeptFromGil(name)
			}
			if len(test.questions) > 0 {
				w.answerInTurn(newIsGil)
			}
			w.wantKeptFromGil("gil")
			w.wantSignIn("new", "user-gil")
			w.wantSuspensionsToEndAccess()
		})
	}
}
