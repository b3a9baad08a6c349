package fsm

import (
	"bytes"
	"io"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/test/tier"
)

func TestPrepare_deletionHasSameEffectAfterAnyWrites(t *testing.T) {
	t.Parallel()
	for seed := range tier.Count[uint64](1, 6) {
		base, gen := newRandomRegion(t, seed, 150)
		gen.without = nil
		used := uint64(0)
		for round := range 12 {
			tw := twins{t, cloneViaSnapshot(t, base), cloneViaSnapshot(t, base)}
			deletion := tw.newCommand(directory.OrganizationID(gen.randomName("org", 3)), &command.DeleteOrganization{})
			tw.prepared.Prepare(&deletion)
			if round == 1 {
				if err := tw.prepared.Restore(io.NopCloser(bytes.NewReader(takeSnapshot(t, base)))); err != nil {
					t.Fatal(err)
				}
			}
			for range round * round / 3 {
				data, _ := gen.nextEntry(tw.plain.View())
				tw.applyEntry(data)
			}
			tw.applyCommand(deletion)
			if err := tw.prepared.View().Check(); err != nil {
				t.Errorf("seed %d, round %d: %v", seed, round, err)
			}
			used += tw.prepared.PreparedCount()
		}
		if used < 6 {
			t.Errorf("seed %d: only %d preparations were used", seed, used)
		}
	}
}

func TestPrepare_deletionLeavesNoEventOfOrganization(t *testing.T) {
	for name, write := range map[string]func(*ledger) command.Payload{
		"new user": func(*ledger) command.Payload { return createUserCommand(100) },
		"deactivation": func(*ledger) command.Payload {
			return &command.ReplaceUser{ID: userID(0), UserFields: testUserFields(0, false)}
		},
		"erasure":  func(*ledger) command.Payload { return &command.DeleteUser{ID: userID(0), Erase: true} },
		"new link": func(l *ledger) command.Payload { return l.signInCommand(0, 1) },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedgerAt(t, levels.Max)
			tw := twins{t, l.fsm, cloneViaSnapshot(t, l.fsm)}
			deletion := tw.newCommand("acme", &command.DeleteOrganization{})
			l.fsm.Prepare(&deletion)
			for _, c := range []command.Command{tw.newCommand("acme", write(l)), deletion} {
				if result := tw.applyCommand(c); !result.Changed {
					t.Fatalf("%s changed nothing: %v", c.Payload.Kind(), result.Err())
				}
			}
			var kinds []directory.EventKind
			for row := range l.fsm.View().Feed().After(directory.EventPosition{}) {
				if row.Organization == "acme" || row.User != nil {
					kinds = append(kinds, row.Kind)
				}
			}
			if !slices.Equal(kinds, []directory.EventKind{directory.OrganizationDeleted}) || l.fsm.PreparedCount() != 1 {
				t.Errorf("the feed has %v, and %d preparations were used", kinds, l.fsm.PreparedCount())
			}
		})
	}
}

func TestPrepare_removalAfterMoveHasSameEffect(t *testing.T) {
	l := newLedgerAt(t, levels.Max)
	for _, to := range []directory.MoveState{directory.MoveRequested, directory.MoveConsented, directory.MoveFrozen} {
		l.mustApply("acme", &command.StepMove{To: to})
	}
	tw := twins{t, l.fsm, cloneViaSnapshot(t, l.fsm)}
	leave := tw.newCommand("acme", &command.StepMove{To: directory.MoveLeft})
	l.fsm.Prepare(&leave)
	if result := tw.applyCommand(leave); !result.Changed || l.fsm.PreparedCount() != 1 {
		t.Errorf("the result is %+v, and %d preparations were used", result, l.fsm.PreparedCount())
	}
}

func TestPrepare_refusedDeletionKeepsEvents(t *testing.T) {
	l := newLedgerAt(t, levels.Max)
	tw := twins{t, l.fsm, cloneViaSnapshot(t, l.fsm)}
	deletion := tw.newCommand("acme", &command.DeleteOrganization{Copy: "copy", Frozen: 1}) // There is no such freeze.
	l.fsm.Prepare(&deletion)
	if result := tw.applyCommand(deletion); result.Error == nil || l.organization("acme").FeedRowCount() == 0 {
		t.Errorf("the result is %+v, and %d events are left", result, l.organization("acme").FeedRowCount())
	}
}
