package google

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

// largeRemovals each take access from the users u000 to u011 of newHeldWorkspace.
var largeRemovals = map[string]func(*workspace){
	"a deleted group":    func(w *workspace) { w.Customer.DeleteGroup(id("project")) },
	"an emptied group":   func(w *workspace) { w.putGroup("project") },
	"a deselected group": func(w *workspace) { w.Select(true, id("admins"), id("small")) },
	"deleted accounts":   func(w *workspace) { w.change(remove, numbered(12)...) },
}

// newHeldWorkspace returns a workspace with 41 users, in which a large removal waits.
func newHeldWorkspace(t *testing.T, removeMany func(*workspace)) *workspace {
	w := newWorkspace(t, append(numbered(37), "cy", "dee", "eve")...)
	w.putGroup("project", numbered(12)...)
	w.putGroup("admins", "dee", "eve", "u000")
	w.putGroup("small", "eve")
	w.Start(true, id("project"), id("admins"), id("small"))
	removeMany(w)
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantLargeRemoval(false)
	return w
}

func (w *workspace) wantLargeRemoval(isApplied bool) {
	w.t.Helper()
	remaining := 0
	if project := w.group("project"); project != nil {
		for number := range w.State().MembersOf(project.Number) {
			if user, _ := w.State().UserByNumber(number); user.Active {
				remaining++
			}
		}
	}
	if want := map[bool]int{false: 12, true: 0}[isApplied]; remaining != want {
		w.t.Errorf("the project has %d active members, want %d", remaining, want)
	}
}

func TestRemovals_thatWaitHoldBackNoOthers(t *testing.T) {
	t.Parallel()
	for name, removeMany := range largeRemovals {
		t.Run(name, func(t *testing.T) {
			w := newHeldWorkspace(t, removeMany)
			session := w.NewBrowser()
			w.SignIn(session, address("cy"))
			w.change(remove, "cy")
			w.putGroup("admins", "eve", "u000")
			w.Customer.DeleteGroup(id("small"))
			sync := w.Sync()
			w.wantOutcome(sync, "none", "removals_held")
			w.wantFinding(sync, "loses_access", 12)
			w.wantState("inactive", "cy")
			w.WantSignedIn(session, false)
			w.wantMembers("admins", "eve", "u000")
			if w.group("small") != nil {
				t.Error("the small group remains")
			}
			w.wantLargeRemoval(false)
			w.wantEmails("removals_held")

			w.Ledger.Advance(48 * time.Hour)
			w.wantOutcome(w.wantNobodyChanged(), "none", "removals_held")
			w.wantOutcome(w.Approve(), "none")
			w.wantLargeRemoval(true)
		})
	}
}

func TestRemovals_deactivateALeaverWhoseGroupWaits(t *testing.T) {
	w := newHeldWorkspace(t, largeRemovals["a deleted group"])
	w.change(remove, "u000")
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantState("inactive", "u000")
}

func TestRemovals_approvalAppliesAlthoughOneMorePersonHasLeft(t *testing.T) {
	t.Parallel()
	for name, removeMany := range largeRemovals {
		for _, runsBetween := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/a run between: %t", name, runsBetween), func(t *testing.T) {
				w := newHeldWorkspace(t, removeMany)
				reviewed := w.Sync().Plan
				if w.change(remove, "cy"); runsBetween {
					w.Sync()
				}
				regiontest.MustRunAsOwner(w.Tenant, do.ApproveGooglePlan, api.GoogleApproval{Plan: reviewed}, "")
				w.wantOutcome(w.Sync(), "none")
				w.wantLargeRemoval(true)
				w.wantState("inactive", "cy")
			})
		}
	}
}

func TestRemovals_approvalCoversNoSecondLargeRemoval(t *testing.T) {
	w := newHeldWorkspace(t, largeRemovals["a deleted group"])
	leavers := numbered(37)[20:]
	w.change(remove, leavers...)
	sync := w.Approve()
	w.wantLargeRemoval(true)
	w.wantOutcome(sync, "none", "removals_held")
	w.wantFinding(sync, "loses_access", len(leavers))
	w.wantNobodyChanged()
	w.wantState("active", leavers...)
	w.Approve()
	w.wantState("inactive", leavers...)
}

func TestRemovals_approvalSparesWhoeverHasReturned(t *testing.T) {
	w := newHeldWorkspace(t, largeRemovals["deleted accounts"])
	w.change(undelete, "u000")
	w.wantOutcome(w.Approve(), "none")
	w.wantState("active", "u000")
	w.wantState("inactive", numbered(12)[1:]...)
}

func TestRemovals_keepWaitingThroughFailedRuns(t *testing.T) {
	t.Parallel()
	for _, method := range []string{"users.list", "users.get", "groups.list", "groups.get", "members.list", "members.hasMember"} {
		for name, removeMany := range largeRemovals {
			t.Run(method+"/"+name, func(t *testing.T) {
				w := newHeldWorkspace(t, removeMany)
				w.failAt(method, googletest.Down)
				w.Sync()
				w.wantLargeRemoval(false)
				w.Customer.SetFault(nil)
				w.change(remove, "cy")
				w.wantOutcome(w.Sync(), "none", "removals_held")
				w.wantLargeRemoval(false)
				w.wantState("inactive", "cy")
			})
		}
	}
}

func TestRemovals_approvalOutlastsAFailedRun(t *testing.T) {
	w := newHeldWorkspace(t, largeRemovals["deleted accounts"])
	w.failAt("users.list", googletest.Down)
	w.Approve()
	w.Customer.SetFault(nil)
	w.wantOutcome(w.Sync(), "none")
	w.wantLargeRemoval(true)
}

func TestRemovals_ofTheLastDayCountTowardTheThresholds(t *testing.T) {
	t.Parallel()
	names := numbered(40)
	for name, removeFirst := range map[string]func(w *workspace, count int){
		"deleted accounts": func(w *workspace, count int) { w.change(remove, names[:count]...) },
		"removed members":  func(w *workspace, count int) { w.putGroup("eng", names[count:]...) },
		"both": func(w *workspace, count int) {
			w.change(remove, names[:min(count, 4)]...)
			w.putGroup("eng", names[count:]...)
		},
	} {
		for pause, want := range map[time.Duration][]string{time.Hour: {"removals_held"}, 11 * time.Hour: {"removals_held"}, 25 * time.Hour: nil} {
			t.Run(fmt.Sprint(name, " every ", pause), func(t *testing.T) {
				w := newWorkspace(t, names...)
				w.putGroup("eng", names...)
				w.Start(true, id("eng"))
				for _, count := range []int{4, 8} {
					removeFirst(w, count)
					w.wantOutcome(w.Sync(), "none")
					w.Ledger.Advance(pause)
				}
				removeFirst(w, 12)
				w.wantOutcome(w.Sync(), "none", want...)
			})
		}
	}
}

func TestRemovals_countOnceForSomebodyWhoLeavesInTwoSteps(t *testing.T) {
	names := numbered(40)
	w := newWorkspace(t, names...)
	w.putGroup("eng", names...)
	w.Start(true, id("eng"))
	w.putGroup("eng", names[6:]...)
	w.Sync()
	w.change(remove, names[:6]...)
	w.wantOutcome(w.Sync(), "none")
	w.wantState("inactive", names[:6]...)
}

func TestRemovals_areNotReleasedByUnrelatedChanges(t *testing.T) {
	names := numbered(41)
	w := newWorkspace(t, names...)
	w.putGroup("project", names[:12]...)
	w.putGroup("rest", names[12:]...)
	w.Start(false, id("project"), id("rest"))
	w.Customer.DeleteGroup(id("project"))
	w.Sync()
	w.change(suspend, names[:3]...)
	w.Sync()
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantState("active", names[3:12]...)
}

func TestRemovals_ofEveryUserAreNotReleasedByANewHire(t *testing.T) {
	w := newWorkspace(t, "ann", "bob", "cy")
	w.putGroup("staff", "ann", "bob")
	w.Start(false, id("staff"))
	w.putGroup("staff")
	w.Sync()
	w.putGroup("staff", "cy")
	w.Sync()
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantState("active", "ann", "bob", "cy")
}

func TestRemovals_inSmallPartsDoNotPassBesideOneThatWaits(t *testing.T) {
	w := newHeldWorkspace(t, largeRemovals["a deleted group"])
	leavers := numbered(37)[12:]
	for part := range slices.Chunk(leavers, 5) {
		w.change(remove, part...)
		w.Sync()
	}
	w.wantState("inactive", leavers[:10]...)
	w.wantState("active", leavers[10:]...)
}

func TestRemovals_countNeitherApprovedRemovalsNorSuspensions(t *testing.T) {
	w := newHeldWorkspace(t, largeRemovals["deleted accounts"])
	w.Approve()
	w.change(suspend, numbered(30)[12:]...)
	w.Sync()
	w.change(remove, "cy")
	w.wantOutcome(w.Sync(), "none")
	w.wantState("inactive", "cy")
}

func TestRemovals_ofEveryUserWaitHoweverFewTheyAre(t *testing.T) {
	t.Parallel()
	for name, loseAll := range map[string]func(*workspace){
		"emptied":              func(w *workspace) { w.putGroup("staff") },
		"deleted":              func(w *workspace) { w.Customer.DeleteGroup(id("staff")) },
		"nested group deleted": func(w *workspace) { w.Customer.DeleteGroup(id("inner")) },
		"replaced by an empty group": func(w *workspace) {
			w.putGroup("empty")
			w.Select(false, id("empty"))
		},
		"only a suspended member is left": func(w *workspace) { w.putGroup("staff", "suspended") },
	} {
		for _, size := range []int{1, 3, 8} {
			t.Run(fmt.Sprint(name, " with ", size), func(t *testing.T) {
				names := numbered(size)
				w := newWorkspace(t, append(numbered(size), "suspended")...)
				w.putGroup("inner", names...)
				w.putGroup("staff", "inner", "suspended")
				w.addUser(directory.SourceInvited, "guest", "") // A user who was never selected does not make the loss partial.
				w.Start(false, id("staff"))
				w.change(suspend, "suspended")
				w.Sync()
				loseAll(w)
				w.Sync()
				w.wantEmails("removals_held")
				for range 3 {
					w.wantOutcome(w.Sync(), "none", "removals_held")
					w.wantState("active", names...)
					w.Ledger.Advance(25 * time.Hour)
				}
				w.wantOutcome(w.Approve(), "none")
				w.wantState("inactive", names...)
			})
		}
	}
}

func TestRemovals_ofEveryUserEndWhenTheGroupIsFilledAgain(t *testing.T) {
	w := newWorkspace(t, "ann", "bob", "cy")
	w.putGroup("staff", "ann", "bob", "cy")
	w.Start(false, id("staff"))
	w.putGroup("staff")
	w.Sync()
	w.change(remove, "cy")
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantState("inactive", "cy") // Her deletion is not a result of the emptied group.
	w.putGroup("staff", "ann")
	w.wantOutcome(w.Sync(), "none")
	w.wantState("active", "ann")
	w.wantState("inactive", "bob")
	w.wantMembers("staff", "ann", "cy") // Google can still restore Cy.
}

func TestRemovals_deactivateTheOnlyUserWhoseAccountIsDeleted(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.putGroup("staff", "ann")
	w.Start(false, id("staff"))
	w.change(remove, "ann")
	w.wantOutcome(w.Sync(), "none")
	w.wantState("inactive", "ann")
}
