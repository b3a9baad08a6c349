package backup_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"domicile/cluster/backup"
	"domicile/cluster/backup/locationtest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

func (n *node) mustRefuse() {
	n.t.Helper()
	if _, ok := errors.AsType[*backup.RollbackError](n.CheckRollback(n.t.Context(), n.view())); !ok {
		n.t.Fatal("the older disks were not refused")
	}
}

func (n *node) mustServe() {
	n.t.Helper()
	n.check(n.CheckRollback(n.t.Context(), n.view()))
}

func (n *node) acceptRollback(now time.Time) {
	n.t.Helper()
	if ok, err := n.store.AcceptRollback(n.t.Context(), now); !ok || err != nil {
		n.t.Fatal(ok, err)
	}
}

// backUpAndDeleteLog leaves the location as a release without a log would.
func (n *node) backUpAndDeleteLog() {
	_, err := n.store.Add(n.t.Context(), time.Now(), n.take)
	n.check(err)
	for _, name := range n.list(".log") {
		n.check(n.location.Delete(n.t.Context(), name))
	}
}

// restoreTo returns the leader of a region that was restored to a state, and has left quiet mode.
func (n *node) restoreTo(view *state.View) *node {
	restored := n.startFrom(view.WithQuietSince(1))
	restored.apply(command.Command{Payload: &command.EndQuiet{}})
	restored.Reset(restored.view())
	return restored
}

// writeAhead ships a change and takes a backup while the clock is ahead.
func (n *node) writeAhead(by time.Duration) {
	c, at := newOrganization(), time.Now().Add(by)
	entry := command.Entry{Region: identity.Region, Cluster: identity.Cluster, At: directory.Time(at.UnixMicro()), Commands: [][]byte{c.Encode()}}
	n.follow(entry.Encode())
	_, err := n.store.Add(n.t.Context(), at, n.take)
	n.check(err)
	settle()
}

func (n *node) repairTime() {
	c := command.Command{
		RequestID: command.RequestID(seal.NewRequestID()), Deadline: n.view().Timestamp() + 50_000_000,
		Payload: &command.RepairTime{To: directory.Time(time.Now().UnixMicro())},
	}
	if n.commit(c.Encode()); n.view().LatestTimeRepair().Seq == 0 {
		n.t.Fatal("the time was not repaired")
	}
}

func TestRollback_isRefusedUntilAcceptedOnce(t *testing.T) {
	// Each function changes the region, ends the leader's term, and returns the node whose disks lack a change.
	for name, rollBack := range map[string]func(*node) *node{
		"to the middle of a file": func(n *node) *node {
			n.apply(newOrganization())
			n.apply(newOrganization())
			old := n.startFrom(n.view())
			n.writeFiles(2)
			n.resign()
			return old
		},
		"to before a gap": func(n *node) *node {
			n.resign()
			old := n.startFrom(n.view())
			n.writeFiles(1)
			next := n.startFrom(n.view())
			next.lead()
			next.resign()
			return old
		},
		"to an entry that was not committed": func(n *node) *node {
			old := n.startFrom(n.view())
			old.apply(newOrganization())
			n.writeFiles(1)
			n.resign()
			return old
		},
		"to before a backup without a log": func(n *node) *node {
			old := n.startFrom(n.view())
			n.writeFiles(1)
			n.resign()
			n.backUpAndDeleteLog()
			return old
		},
		"to before a restore with a lower seq": func(n *node) *node {
			views := n.writeFiles(5)
			n.resign()
			restored := n.restoreTo(views[0])
			restored.lead()
			restored.resign()
			return n.startFrom(views[4])
		},
		"to before a repair of the time": func(n *node) *node {
			n.writeAhead(time.Hour)
			old := n.startFrom(n.view())
			n.repairTime()
			n.resign()
			return old
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(t *testing.T, n *node) {
				old := rollBack(n)
				image := old.view()
				old.mustRefuse()
				n.location.SetFault(locationtest.Down)
				old.mustRefuse()
				n.location.SetFault(locationtest.Healthy)
				for range 2 {
					n.acceptRollback(time.Now().Add(-time.Minute)) // The operator's clock is behind.
				}
				old.mustServe()
				old.lead()
				old.writeFiles(1)
				n.mustRestore(backup.Latest, old.view())
				if old.HasSeenOtherHistory() {
					t.Error("an accepted rollback raised an alert")
				}
				n.startFrom(old.view()).mustServe()
				n.startFrom(image).mustRefuse()
			})
		})
	}
}

func TestRollback_isRefusedIfTheDisksLackTheNewKey(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		image := n.writeFiles(2)[0]
		newNode(t, n.location, seal.GenerateKeyring(), image).mustRefuse()
	})
}

// unreadableBackups is a location that lists its backups, but cannot open them.
type unreadableBackups struct{ backup.Location }

func (l unreadableBackups) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if strings.HasSuffix(name, ".backup") {
		return nil, locationtest.ErrFault
	}
	return l.Location.Open(ctx, name)
}

func TestRollback_staysRefusedWhileTheLocationHidesIt(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		old := n.startFrom(n.writeFiles(2)[0])
		n.resign()
		n.backUpAndDeleteLog()
		old.mustRefuse()
		old.store.Location = unreadableBackups{n.location}
		old.mustRefuse()
		if ok, err := old.store.AcceptRollback(t.Context(), time.Now()); ok || !errors.Is(err, locationtest.ErrFault) {
			t.Errorf("accepting returned %t, %v", ok, err)
		}
		old.store.Location = new(locationtest.Memory)
		old.mustRefuse()
	})
}

func TestRollback_canBeAcceptedDespiteAnUnreadableBackup(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		old := n.startFrom(n.writeFiles(2)[0])
		n.writeAhead(time.Hour)
		n.resign()
		old.store.Location = unreadableBackups{n.location}
		old.mustRefuse()
		old.acceptRollback(time.Now())
		old.mustServe()
	})
}

func TestRollback_endsWhenTheNodeCatchesUp(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		deposed := n.startFrom(n.view())
		entry := n.apply(newOrganization())
		settle()
		deposed.mustRefuse()
		deposed.follow(entry)
		deposed.mustServe()
	})
}

func TestRollback_keepsTheLostChangesAfterAcceptance(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		views := n.writeFiles(3)
		n.resign()
		n.acceptRollback(time.Now())
		old := n.startFrom(views[0])
		old.lead()
		n.mustRestore(timeOf(views[2]), views[2])
	})
}

func TestRollback_isNotExcusedByAnEarlierAcceptance(t *testing.T) {
	for name, change := range map[string]func(*node){
		"the log has grown": func(n *node) { n.writeFiles(1) },
		"a backup was taken": func(n *node) {
			n.resign()
			n.writeFiles(1)
			_, err := n.store.Add(n.t.Context(), time.Now(), n.take)
			n.check(err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(t *testing.T, n *node) {
				old := n.startFrom(n.writeFiles(1)[0])
				n.acceptRollback(time.Now())
				change(n)
				old.mustRefuse()
				old.store.Location = unreadableBackups{n.location}
				old.mustRefuse()
				old.acceptRollback(time.Now())
				old.mustServe()
			})
		})
	}
}

func TestRollback_canBeAcceptedForALedgerThatWasReplaced(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		old := n.startFrom(n.writeFiles(2)[0])
		n.resign()
		_, err := n.store.StartOver(t.Context(), func([]backup.Backup) error { return nil }, func(int) {})
		n.check(err)
		replacement := n.startFrom(nil)
		replacement.apply(command.Command{Payload: &command.RaiseLevel{Level: n.view().Level()}})
		replacement.lead()
		replacement.resign()
		old.mustRefuse()
		n.acceptRollback(time.Now())
		old.mustServe()
	})
}

func TestCheckRollback_letsCurrentDisksServe(t *testing.T) {
	// Each function changes the region, and returns its data.
	for name, change := range map[string]func(*node) *state.View{
		"at the end of the log": func(n *node) *state.View { return n.writeFiles(2)[1] },
		"beyond the log": func(n *node) *state.View {
			n.resign()
			return n.writeFiles(1)[0]
		},
		"after a restore of an earlier state": func(n *node) *state.View {
			views := n.writeFiles(5)
			n.resign()
			return n.restoreTo(views[0]).view()
		},
		"after a restore to before a jump of the clock": func(n *node) *state.View {
			before := n.view()
			n.writeAhead(24 * time.Hour)
			n.resign()
			return n.restoreTo(before).view()
		},
		"after a repair, when the wrong time has passed": func(n *node) *state.View {
			n.writeAhead(time.Hour)
			n.resign()
			n.repairTime()
			time.Sleep(2 * time.Hour)
			return n.view()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(t *testing.T, n *node) { n.startFrom(change(n)).mustServe() })
		})
	}
}

func TestRollback_onlyAlertsIfTheLocationWasUnreachable(t *testing.T) {
	for name, change := range map[string]func(*node){"later log": func(*node) {}, "later backup alone": (*node).backUpAndDeleteLog} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(t *testing.T, n *node) {
				old := n.startFrom(n.writeFiles(3)[0])
				n.resign()
				change(n)
				n.location.SetFault(locationtest.Hanging)
				old.mustServe()
				n.location.SetFault(locationtest.Healthy)
				old.lead()
				old.writeFiles(1)
				if !old.HasSeenOtherHistory() {
					t.Error("no alert")
				}
				n.mustRestore(backup.Latest, old.view())
			})
		})
	}
}
