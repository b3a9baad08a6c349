package google

import "testing"

// fillMemory makes the region refuse growth, until the function that it returns is called.
func (w *workspace) fillMemory() (addMemory func()) {
	set := func(isFull bool) {
		for _, node := range w.Nodes {
			node.Services().GoogleSync.SCIM.RefusesGrowth = func() bool { return isFull }
		}
	}
	set(true)
	return func() { set(false) }
}

func TestLowMemory_runRemovesAccessAndCreatesUsersLater(t *testing.T) {
	w := newWorkspace(t, "ann", "bob", "cy", "dee")
	w.putGroup("eng", "ann", "dee")
	w.Start(true, id("eng"))
	addMemory := w.fillMemory()
	w.hire("abe")
	w.change(suspend, "bob")
	w.change(remove, "cy")
	w.putGroup("eng", "abe", "ann")
	if sync := w.Sync(); sync.Failure != "not_written" {
		t.Errorf("the run's failure is %s", sync.Failure)
	}
	w.wantState("missing", "abe")
	w.wantState("inactive", "bob", "cy")
	w.wantMembers("eng", "ann")

	addMemory()
	w.wantOutcome(w.Sync(), "none")
	w.wantMembers("eng", "abe", "ann")
}

func TestLowMemory_newHireCanSignIn(t *testing.T) {
	w := newWorkspaceWithoutJIT(t, "ann")
	w.putGroup("staff", "ann")
	w.Start(false, id("staff"))
	w.fillMemory()
	w.hire("bob")
	w.putGroup("staff", "ann", "bob")
	w.signIn("bob")
	w.wantMembers("staff", "ann", "bob")
}
