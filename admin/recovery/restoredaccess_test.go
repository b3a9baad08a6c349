package recovery

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

const day = 24 * time.Hour

// waysToLoseATeam take Bob out of the team Support. The first is restored as a membership, and the second as a grant.
var waysToLoseATeam = map[string]func(*world){
	"group": func(w *world) {
		w.applyAsIdP(&command.UpdateGroup{ID: "devs", Mode: command.MembersDelta, Remove: []directory.ResourceID{"bob"}})
	},
	"mapping": func(w *world) {
		w.MustApply(acme, &command.PutAccess{ExpectVersion: w.mappingsVersion(), Settings: directory.AccessSettings{Mode: directory.AccessManual}})
	},
}

// forRestoredAccess runs a test in worlds in which Bob has just got the team Support back for 30 days.
func forRestoredAccess(t *testing.T, test func(w *world, loss uint64)) {
	for name, lose := range waysToLoseATeam {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			lose(w)
			test(w, w.restoreBobsTeam())
		})
	}
}

func (w *world) restoreBobsTeam() (loss uint64) {
	for l := range w.organization().Losses() {
		loss = max(loss, l.Seq)
	}
	w.MustApply(acme, &command.RestoreLoss{Loss: loss, Users: []directory.ResourceID{"bob"}})
	w.wantBobInTeamAfter(0, true)
	return loss
}

func (w *world) wantBobInTeamAfter(wait time.Duration, want bool) {
	w.t.Helper()
	w.Advance(wait)
	now, _ := w.sweepExpired(w.view()).Organization(acme)
	if got := now.IsInTeam(w.user("bob"), "support", directory.Time(w.Clock.Now().UnixMicro())); got != want {
		w.t.Errorf("after %s, Bob is in the team: %t", wait, got)
	}
}

func TestRecover_keepsTheEndOfRestoredAccess(t *testing.T) {
	forRestoredAccess(t, func(w *world, _ uint64) {
		name := w.takeBackup()
		w.Advance(20 * day)
		w.MustApply(acme, &command.DeleteUser{ID: "bob"})
		w.deleteOrganization()
		w.restore(api.Recovery{Backup: name, RemoveNewer: true, ExtraIDs: []string{"bob"}})
		w.wantBobInTeamAfter(9*day, true)
		w.wantBobInTeamAfter(2*day, false)
	})
}

func TestRecover_leavesNewerRestoredAccessToItsEnd(t *testing.T) {
	for name, lose := range waysToLoseATeam {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			lose(w)
			backup := w.takeBackup()
			w.restoreBobsTeam()
			w.restore(api.Recovery{Backup: backup, RemoveNewer: true})
			w.wantBobInTeamAfter(29*day, true)
			w.wantBobInTeamAfter(2*day, false)
		})
	}
}

func TestRecover_bringsBackNoRestoredAccessThatExpiredWhileTheOrganizationWasDeleted(t *testing.T) {
	forRestoredAccess(t, func(w *world, _ uint64) {
		w.Advance(20 * day)
		w.deleteOrganization()
		w.Advance(11 * day)
		w.run(w.runRecovery, api.Recovery{})
		if !w.view().HasExpiredRecords(w.view().Timestamp()) {
			w.t.Error("the leader would not sweep the expired access")
		}
		w.wantBobInTeamAfter(0, false)
	})
}

func TestRecover_bringsBackAUserWithoutRestoredAccessThatWasRemoved(t *testing.T) {
	forRestoredAccess(t, func(w *world, loss uint64) {
		name := w.takeBackup()
		w.MustApply(acme, &command.DeleteUser{ID: "bob"})
		w.MustApply(acme, &command.EndRestored{Loss: loss, Users: []directory.ResourceID{"bob"}})
		w.restore(api.Recovery{Backup: name, RemoveNewer: true, ExtraIDs: []string{"bob"}})
		w.wantBobInTeamAfter(0, false)
	})
}

func TestRecover_leavesNoRestoredAccessOfAnErasedUser(t *testing.T) {
	forRestoredAccess(t, func(w *world, _ uint64) {
		name := w.takeBackup()
		w.MustApply(acme, &command.DeleteUser{ID: "bob", Erase: true})
		w.restore(api.Recovery{Backup: name, RemoveNewer: true, ExtraIDs: []string{"bob"}})
		if o := w.organization(); o.RestoredMembershipCount() > 0 || o.HasRestoredGrants() {
			w.t.Error("restored access has outlived its user")
		}
	})
}
