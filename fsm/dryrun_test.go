package fsm

import (
	"sync"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// A dry run returns the same result and view as the real command, and changes nothing.
func TestDryRun_matchesRealCommand(t *testing.T) {
	l := newLedger(t).withAcme(3)
	l.mustApply("acme", l.signInCommand(0, 0))
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(1), Add: userIDs(0, 2)})
	for _, p := range []command.Payload{
		createUserCommand(5), createUserCommand(0), &command.DeleteUser{ID: userID(0)}, &command.DeleteOrganization{},
		&command.CreateGroup{ID: "group", Source: directory.SourceSCIM, Staged: testChangeID(1)},
		&command.AppendSyncLog{Rows: []directory.SyncRow{{Status: 400}}},
		&command.CreateOrganization{},
	} {
		t.Run(p.Kind().String(), func(t *testing.T) {
			l := &ledger{TB: t, fsm: cloneViaSnapshot(t, l.fsm), now: l.now, index: l.index}
			before, digest := l.fsm.View(), l.fsm.View().Digest()
			c := l.newCommand("acme", p)
			c.Note = &directory.SyncNote{Method: directory.SyncPost}
			preview, after := DryRun(before, c)
			if second, _ := DryRun(before, c); !equalResults([]command.Result{second}, []command.Result{preview}) {
				t.Errorf("second dry run: %+v, first: %+v", second, preview)
			}
			if before.Digest() != digest || after == before {
				t.Error("the dry run changed the view")
			}
			if err := after.Check(); err != nil {
				t.Error(err)
			}
			applied := l.send(c)
			if !equalResults(applied, []command.Result{preview}) {
				t.Errorf("dry run: %+v, real command: %+v", preview, applied[0])
			}
			fork, _ := DryRun(l.fsm.View(), l.newCommand("", &command.RaiseLevel{}))
			if fork.Seq != applied[0].Seq+1 {
				t.Errorf("seq %d follows %d", fork.Seq, applied[0].Seq)
			}
			if _, fromReal := DryRun(l.fsm.View(),
				l.newCommand("", &command.RaiseLevel{})); after.OrganizationCount() != fromReal.OrganizationCount() ||
				after.SessionCount() != fromReal.SessionCount() {
				t.Error("the view of the dry run differs from the real one")
			}
		})
	}
}

// Dry runs, readers of the same view, and the writer must not interfere with each other. Run this test with -race.
func TestDryRun_isSafeForConcurrentUse(t *testing.T) {
	f, gen := newFSM(t), newGenerator(11)
	for i := range 100 {
		data, _ := gen.nextEntry(f.View())
		apply(t, f, uint64(i+1), data)
	}
	view, digest := f.View(), f.View().Digest()
	var wg sync.WaitGroup
	for seed := range uint64(3) {
		wg.Go(func() {
			gen := newGenerator(seed)
			gen.view = view
			for range 200 {
				if _, after := DryRun(view, gen.nextCommand()); after.Check() != nil {
					t.Errorf("after a dry run: %v", after.Check())
				}
			}
		})
	}
	wg.Go(func() {
		for range 20 {
			walkView(view)
			if view.Digest() != digest {
				t.Error("the view changed")
			}
		}
	})
	for i := range 200 {
		data, _ := gen.nextEntry(f.View())
		apply(t, f, uint64(101+i), data)
	}
	wg.Wait()
	if view.Digest() != digest || view.Check() != nil || f.View().Check() != nil {
		t.Error("the view changed")
	}
}
