package backup_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"domicile/cluster/backup"
	"domicile/cluster/storage"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

func TestReplay_reachesExactlyTheRequestedTime(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		var views []*state.View
		for range 40 { // More than an hour, so that there are two folders.
			n.apply(newOrganization())
			n.apply(newOrganization())
			views = append(views, n.view())
			n.apply(newOrganization())
			time.Sleep(2 * time.Minute)
		}
		for _, view := range views {
			n.mustRestore(timeOf(view), view)
		}
		n.mustRestore("2100-01-01T00:00:00Z", n.view())
	})
}

func TestReplay_acceptsBackupWithoutLog(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		n.writeFiles(2)
		n.resign()
		// This is what an older release does: it writes and takes backups, but ships nothing.
		want := n.writeFiles(1)[0]
		_, err := n.store.Add(n.t.Context(), time.Now(), n.take)
		n.check(err)
		n.mustRestore(backup.Latest, want)
	})
}

func TestReplay_namesLastGoodTimeBeforeGap(t *testing.T) {
	for cause, spoil := range map[string]func(n *node, name string) error{
		"missing": func(n *node, name string) error { return n.location.Delete(n.t.Context(), name) },
		"cannot read": func(n *node, name string) error {
			content := slices.Clone(n.location.Files()[name])
			content[len(content)-1]++
			return n.location.Put(n.t.Context(), name, content)
		},
	} {
		for position := range 3 {
			withLeader(t, func(t *testing.T, n *node) {
				base, err := n.restore(firstBackupTime)
				n.check(err)
				views := append([]*state.View{base, n.view()}, n.writeFiles(3)...)
				n.check(spoil(n, n.list(".log")[position]))
				n.mustFindGap(backup.Latest, cause, views[position])
				n.mustFindGap(timeOf(views[position+1]), cause, views[position])
			})
		}
	}
}

func TestReplay_reportsDamagedLastFile(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		views := n.writeFiles(2)
		n.check(n.location.Put(t.Context(), slices.Max(n.list(".log")), nil))
		n.mustFindGap(backup.Latest, "cannot read", views[0])
	})
}

func TestReplay_refusesToChooseBetweenHistories(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		common := n.writeFiles(1)[0]
		clone := n.startFrom(common)
		clone.lead()
		n.writeFiles(1)
		clone.writeFiles(1)
		n.mustFindGap(backup.Latest, "two different histories", common)
	})
}

func TestReplay_reportsGenerationWhoseBackupIsMissing(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		shipped := n.writeFiles(1)[0]
		n.resign()
		next := n.startFrom(n.writeFiles(1)[0])
		next.lead()
		n.check(n.location.Delete(t.Context(), n.list(".backup")[1]))
		n.mustFindGap(backup.Latest, "missing", shipped)
	})
}

// letDeposedLeaderBeginGeneration leaves n as the leader, which ships to the generation before the deposed leader's. It returns the view
// with which the deposed leader's generation begins.
func (n *node) letDeposedLeaderBeginGeneration() *state.View {
	n.resign()
	n.apply(newOrganization())
	base := n.view()
	deposed := n.startFrom(base)
	deposed.Scheduler.Take = func(_ context.Context, to io.WriteCloser) error {
		return errors.Join(storage.WriteBackup(to, deposed.view(), n.keyring, identity), to.Close())
	}
	deposed.lead()
	n.lead() // The new generation has no file yet, so this leader continues the old one.
	deposed.follow(n.apply(newOrganization()))
	deposed.resign()
	return base
}

func TestReplay_continuesAfterGenerationOfDeposedLeader(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		n.letDeposedLeaderBeginGeneration()
		views := n.writeFiles(2)
		n.mustRestore(backup.Latest, views[1])
		n.mustRestore(timeOf(views[0]), views[0])

		time.Sleep(2 * time.Minute) // The deposed leader's last entry leaves the queue before the location is checked again.
		n.writeFiles(2)
		if n.mustRestore(backup.Latest, n.view()); n.HasSeenOtherHistory() {
			t.Error("the deposed leader's generation raised an alert")
		}
	})
}

func TestRollback_isNotHiddenByGenerationOfDeposedLeader(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		image := n.letDeposedLeaderBeginGeneration()
		n.writeFiles(2)
		n.resign()
		old := n.startFrom(image)
		old.lead()
		if !old.HasSeenOtherHistory() {
			t.Error("no alert")
		}
	})
}

func TestReplay_ignoresAbandonedLogFromTheFuture(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		beforeJump := n.writeFiles(1)[0]
		for range 5 {
			c := newOrganization()
			entry := command.Entry{Region: identity.Region, Cluster: identity.Cluster, At: beforeJump.Timestamp() * 2, Commands: [][]byte{c.Encode()}}
			n.follow(entry.Encode())
		}
		n.resign()
		restored := n.startFrom(beforeJump.WithQuietSince(1))
		restored.apply(command.Command{Payload: &command.EndQuiet{}})
		restored.Reset(restored.view())
		restored.lead()
		if n.mustRestore(backup.Latest, restored.view()); restored.HasSeenOtherHistory() {
			t.Error("the abandoned log raised an alert")
		}
	})
}

func TestReplay_reportsEntryThatHaltsTheLedger(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		good := n.writeFiles(1)[0]
		at := good.Position()
		data := []byte("an entry of a later release")
		n.Add([]state.AppliedEntry{{Data: data, After: state.Position{Seq: at.Seq + 1, Time: at.Time + 1, Checksum: state.NextChecksum(at.Checksum, data)}}})
		settle()
		n.mustFindGap(backup.Latest, "cannot apply", good)
	})
}

func TestFindAhead_ignoresTheRecordOfABackup(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		base, err := n.restore(firstBackupTime)
		n.check(err)
		if ahead, err := n.store.FindAhead(t.Context(), base); err != nil || ahead != (backup.Ahead{}) {
			t.Errorf("got %v, %v", ahead, err)
		}
		last := n.writeFiles(2)[1]
		if ahead, err := n.store.FindAhead(t.Context(), base); err != nil || ahead != (backup.Ahead{Log: last.Timestamp().UTC()}) {
			t.Errorf("got %v, %v", ahead, err)
		}
	})
}

func TestReadLater_findsErasuresBeyondGapAndInBackups(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		inLostFile, afterGap, refused, deleted := n.addUser(), n.addUser(), n.addUser(), n.addUser()
		cut := n.writeFiles(1)[0]
		n.apply(inLostFile)
		settle()
		n.check(n.location.Delete(t.Context(), slices.Max(n.list(".log"))))
		_, err := n.store.Add(n.t.Context(), time.Now(), n.take)
		n.check(err)
		refused.Payload.(*command.DeleteUser).ExpectVersion, deleted.Payload.(*command.DeleteUser).Erase = 1, false
		for _, c := range []command.Command{afterGap, refused, deleted} {
			n.apply(c)
		}
		settle()

		later, err := n.store.ReadLater(t.Context(), cut, func(time.Time) {})
		n.check(err)
		view, count, err := fsm.WithoutErased(cut, later.IsErased, func() command.RequestID { return command.RequestID(seal.NewRequestID()) })
		n.check(err)
		n.check(view.Check())
		idOf := func(c command.Command) directory.ResourceID { return c.Payload.(*command.DeleteUser).ID }
		for i, c := range []command.Command{inLostFile, afterGap, refused, deleted} {
			if o, _ := view.Organization(c.Organization); (o.UserIncludingDeleted(idOf(c)) == nil) != (i < 2) || count != 2 {
				t.Errorf("user %d is wrong after %d erasures", i, count)
			}
		}
		if len(later.Unknown) != 1 || !later.Unknown[0].From.Equal(cut.Timestamp().UTC()) {
			t.Errorf("the unknown periods are %v", later.Unknown)
		}
		want := []state.Revocation{
			{Event: "user.erased", Organization: afterGap.Organization, Subject: string(idOf(afterGap))},
			{Event: "user.deleted", Organization: deleted.Organization, Subject: string(idOf(deleted))},
		}
		if !slices.EqualFunc(later.Revocations, want, func(a backup.TimedRevocation, b state.Revocation) bool { return a.Revocation == b }) {
			t.Errorf("the revocations are %v, want %v", later.Revocations, want)
		}
	})
}

func TestReadLater_reportsOnlyPeriodsWithoutLog(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		n.apply(newOrganization())
		n.apply(newOrganization())
		cut := n.view() // in the middle of a file
		shipped := n.writeFiles(2)[1]
		if later, err := n.store.ReadLater(t.Context(), cut, func(time.Time) {}); err != nil || len(later.Unknown) != 0 {
			t.Fatalf("got %+v, %v", later, err)
		}
		n.resign()
		last := n.writeFiles(1)[0]
		_, err := n.store.Add(t.Context(), time.Now(), n.take)
		n.check(err)
		later, err := n.store.ReadLater(t.Context(), cut, func(time.Time) {})
		if want := (backup.Period{From: shipped.Timestamp().UTC(), To: last.Timestamp().UTC()}); err != nil || !slices.Equal(later.Unknown, []backup.Period{want}) {
			t.Errorf("got %+v, %v; want %v", later, err, want)
		}
	})
}

func TestReadAt_refusesReplayWithoutMemory(t *testing.T) {
	withLeader(t, func(t *testing.T, n *node) {
		view := n.writeFiles(1)[0]
		backups, err := n.store.List(t.Context())
		n.check(err)
		n.store.HasRoom = func() bool { return false }
		read := func(io.Reader) error { return nil }
		if _, err := n.store.ReadAt(t.Context(), backups[0], view.Timestamp().UTC(), read); err != backup.ErrNoRoom {
			t.Errorf("got %v", err)
		}
		_, err = n.store.ReadAt(t.Context(), backups[0], time.Time{}, read)
		n.check(err)
	})
}
