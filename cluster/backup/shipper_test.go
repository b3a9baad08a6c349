package backup_test

import (
	"bytes"
	"context"
	"io"
	"slices"
	"testing"
	"time"

	"domicile/cluster/backup"
	"domicile/cluster/backup/locationtest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

func TestShipper_shipsEveryFiveSecondsAndRestsWhenIdle(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		before := len(n.list(".log"))
		for range 600 {
			n.apply(newOrganization())
			time.Sleep(99 * time.Millisecond)
			if lag := n.Lag(); lag > 5*time.Second {
				t.Fatalf("the lag is %s", lag)
			}
		}
		time.Sleep(5 * time.Second)
		n.mustRestore(backup.Latest, n.view())
		files := len(n.list(".log"))
		if got := files - before; got < 12 || got > 14 {
			t.Errorf("a minute of writes made %d files", got)
		}
		time.Sleep(time.Hour)
		if len(n.list(".log")) != files || n.Lag() != 0 || len(n.list(".backup")) != 1 {
			t.Errorf("an idle region has the lag %s and the files %q", n.Lag(), n.list(""))
		}
	})
}

func TestShipper_shipsRevocationAtOnce(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		erase := n.addUser()
		time.Sleep(time.Second)
		n.apply(erase)
		time.Sleep(10 * time.Millisecond)
		n.mustRestore(backup.Latest, n.view())
	})
}

func TestShipper_writesNoPlaintext(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		erase := n.addUser()
		n.apply(erase)
		settle()
		for name, content := range n.location.Files() {
			if bytes.Contains(content, []byte(erase.Organization)) {
				t.Errorf("%s is not encrypted", name)
			}
		}
	})
}

func TestShipper_nextLeaderContinuesWithoutBackup(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		follower := n.startFrom(n.view())
		for range 3 {
			follower.follow(n.apply(newOrganization()))
			time.Sleep(time.Second)
		}
		// The first leader does not know yet that it was deposed, so the two ship overlapping files.
		follower.apply(newOrganization())
		follower.lead()
		n.resign()
		follower.writeFiles(1)
		n.mustRestore(backup.Latest, follower.view())
		if got := n.list(".backup"); len(got) != 1 || follower.HasSeenOtherHistory() {
			t.Errorf("the backups are %q, and another history was seen: %t", got, follower.HasSeenOtherHistory())
		}
	})
}

func TestShipper_shipsLastEntriesWhenTermEnds(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		n.apply(newOrganization())
		n.apply(newOrganization())
		n.resign()
		n.mustRestore(backup.Latest, n.view())
	})
}

func TestShipper_leaderWithoutTheLastEntriesBeginsWithBackup(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		shipped := n.writeFiles(1)[0]
		n.resign()
		unshipped := n.writeFiles(2)[0]
		next := n.startFrom(n.view())
		next.lead()
		next.writeFiles(1)
		n.mustRestore(backup.Latest, next.view())
		n.mustFindGap(timeOf(unshipped), "missing", shipped)
		if next.HasSeenOtherHistory() {
			t.Error("a log that is behind was taken for another history")
		}
	})
}

func TestShipper_generationOfLeaderWithSlowClockIsTheLatest(t *testing.T) {
	for name, c := range map[string]struct {
		behind      time.Duration
		isScheduled bool
	}{
		"within the tolerance":     {behind: 29 * time.Second},
		"by an hour":               {behind: time.Hour},
		"after a scheduled backup": {behind: time.Hour, isScheduled: true},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(t *testing.T, n *node) {
				time.Sleep(10 * time.Minute)
				_, err := n.store.Add(t.Context(), time.Now(), n.take)
				n.check(err)
				time.Sleep(5 * time.Second)
				shipped := n.writeFiles(1)[0]
				n.resign()
				time.Sleep(time.Second)
				n.apply(newOrganization()) // This is never shipped, so the next leader begins a generation.
				next := n.startFrom(n.view())
				next.Scheduler.Now = func() time.Time { return time.Now().Add(-c.behind) }
				if c.isScheduled {
					n.check(next.Scheduler.Run(t.Context()))
				}
				next.lead()
				next.writeFiles(1)
				n.mustRestore(backup.Latest, next.view())
				n.mustRestore(timeOf(shipped), shipped)
			})
		})
	}
}

func TestShipper_repeatsBackupThatTheLocationLeftUnanswered(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		n.resign()
		n.apply(newOrganization())
		next := n.startFrom(n.view())
		take := next.Scheduler.Take
		next.Scheduler.Take = func(ctx context.Context, to io.WriteCloser) error {
			next.Scheduler.Take = take
			n.location.SetFault(locationtest.Hanging)
			return take(ctx, to)
		}
		next.lead()
		n.location.SetFault(locationtest.Healthy)
		if next.writeFiles(1); next.Lag() == 0 {
			t.Error("the lag does not show the outage")
		}
		time.Sleep(90 * time.Second)
		n.mustRestore(backup.Latest, next.view())
	})
}

func TestShipper_catchesUpAfterOutage(t *testing.T) {
	for _, fault := range []locationtest.Fault{locationtest.Full, locationtest.Down, locationtest.Hanging, locationtest.Mute} {
		withLeader(t, func(t *testing.T, n *node) {
			n.location.SetFault(fault)
			during := n.writeFiles(30)[15]
			if lag := n.Lag(); fault != locationtest.Mute && lag < 4*time.Minute {
				t.Errorf("fault %d: the lag is %s after five minutes", fault, lag)
			}
			n.location.SetFault(locationtest.Healthy)
			time.Sleep(time.Minute)
			n.mustRestore(backup.Latest, n.view())
			n.mustRestore(timeOf(during), during)
			if n.Lag() != 0 || len(n.list(".backup")) != 1 {
				t.Errorf("fault %d: the lag is %s, and the backups are %q", fault, n.Lag(), n.list(".backup"))
			}
		})
	}
}

func TestShipper_takesBackupAfterQueueLimit(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		n.location.SetFault(locationtest.Down)
		for range 70 { // The ledger refuses these, but they are entries all the same.
			n.apply(command.Command{Payload: &command.RemoveNode{Name: string(make([]byte, 1_000_000))}})
		}
		n.writeFiles(1)
		n.location.SetFault(locationtest.Healthy)
		settle()
		n.mustRestore(backup.Latest, n.view())
		if got := n.list(".backup"); len(got) != 2 {
			t.Errorf("the backups are %q", got)
		}
	})
}

func TestShipper_emptyReplacementRegionShipsNothing(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		n.resign()
		before := n.list("")
		empty := n.startFrom(nil)
		empty.apply(command.Command{Payload: &command.RaiseLevel{Level: n.view().Level()}})
		empty.lead()
		empty.writeFiles(1)
		if got := n.list(""); !slices.Equal(got, before) {
			t.Errorf("the files are %q, want %q", got, before)
		}
	})
}

func TestShipper_restoredRegionShipsNothingUntilQuietModeEnds(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		views := n.writeFiles(3)
		n.resign()
		before := n.list("")
		restored := n.startFrom(views[0].WithQuietSince(1))
		n.check(restored.CheckRollback(t.Context(), restored.view()))
		restored.lead()
		if got := n.list(""); !slices.Equal(got, before) || restored.Lag() != 0 {
			t.Fatalf("the lag is %s, and the files are %q, want %q", restored.Lag(), got, before)
		}
		restored.apply(command.Command{Payload: &command.EndQuiet{}})
		restored.Reset(restored.view())
		restored.writeFiles(1)
		n.mustRestore(backup.Latest, restored.view())
		n.mustRestore(timeOf(views[2]), views[2])
		if restored.HasSeenOtherHistory() {
			t.Error("the discarded changes raised an alert")
		}
	})
}

func TestShipper_noticesDrillThatLeftQuietMode(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		drill := n.startFrom(n.view().WithQuietSince(1))
		n.writeFiles(7)
		drill.apply(command.Command{Payload: &command.EndQuiet{}})
		drill.Reset(drill.view())
		drill.lead()
		drill.resign()
		n.apply(newOrganization())
		time.Sleep(time.Second)
		n.mustFindGap(backup.Latest, "another history", drill.view())
		n.writeFiles(7)
		if n.mustRestore(backup.Latest, n.view()); !n.HasSeenOtherHistory() {
			t.Error("no alert")
		}
	})
}

func TestRetention_keepsTheLogOfRecentBackups(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		recent := n.view()
		for i := range 48 {
			time.Sleep(10 * time.Minute)
			n.check(n.Scheduler.Run(t.Context()))
			if view := n.writeFiles(1)[0]; i == 36 {
				recent = view
			}
		}
		n.mustRestore(timeOf(recent), recent)
		n.mustRestore(backup.Latest, n.view())
		if files := len(n.list(".log")); files > 5*7 {
			t.Errorf("%d log files are left after eight hours, of which three are kept", files)
		}
	})
}

func TestListLogKeyIDs_includesKeyThatNoBackupNeeds(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		n.resign()
		second := seal.GenerateKeyring().ActiveID()
		n.store.ActiveKey = func() string { return second }
		n.lead()
		n.writeFiles(1)
		if got, err := n.store.ListLogKeyIDs(t.Context()); err != nil || !slices.Equal(got, []string{n.keyring.ActiveID(), second}) {
			t.Errorf("got %q, %v", got, err)
		}
	})
}

func TestReplay_returnsStoredResultOfRetryFromBeforeTheBackup(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		c := newOrganization()
		c.RequestID, c.Deadline = command.RequestID(seal.NewRequestID()), directory.Time(time.Now().Add(50*time.Second).UnixMicro())
		n.commit(c.Encode())
		_, err := n.store.Add(n.t.Context(), time.Now(), n.take)
		n.check(err)
		time.Sleep(time.Second)
		n.commit(c.Encode())
		settle()
		n.mustRestore(backup.Latest, n.view())
	})
}

func TestShipper_backupOfLeaderWithSlowClockDoesNotStandForAnEarlierTime(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		time.Sleep(10 * time.Minute)
		shipped := n.writeFiles(1)[0]
		n.resign()
		n.apply(newOrganization())
		next := n.startFrom(n.view())
		next.Scheduler.Now = func() time.Time { return time.Now().Add(-29 * time.Second) }
		next.lead()
		next.writeFiles(1)
		n.mustRestore(backup.Latest, next.view())
		n.mustRestore(timeOf(shipped), shipped)
	})
}
