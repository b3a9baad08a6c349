package fsm

import (
	"bytes"
	"sync"
	"testing"

	"domicile/fsm/state"
	"domicile/test/tier"
)

// A view's digest must not change when the writer applies more entries. Run this test with -race, because it reads
// published views concurrently with the writer.
func TestView_isImmutable(t *testing.T) {
	t.Parallel()
	type published struct {
		view   *state.View
		digest [32]byte
	}
	views := make(chan published, 64)
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			for m := range views {
				walkView(m.view)
				if err := m.view.Check(); err != nil || m.view.Digest() != m.digest {
					t.Errorf("a view changed after it was published (%v)", err)
				}
			}
		})
	}
	f, gen := newFSM(t), newGenerator(7)
	var sampled []published
	for i := range tier.Count(100, 400) {
		data, _ := gen.nextEntry(f.View())
		apply(t, f, uint64(i+1), data)
		m := published{f.View(), f.View().Digest()}
		views <- m
		if i%40 == 0 {
			sampled = append(sampled, m)
		}
	}
	close(views)
	readers.Wait()
	for _, m := range sampled {
		if err := m.view.Check(); err != nil || m.view.Digest() != m.digest {
			t.Errorf("the view of seq %d changed (%v)", m.view.Seq(), err)
		}
	}
}

// walkView iterates over the main indexes of a view and returns the number of records that it visited.
func walkView(v *state.View) int {
	seen := 0
	for o := range v.Organizations() {
		for u := range o.AllUsers() {
			for range o.GroupsOf(u.Number) {
				seen++
			}
			for s := range o.SessionsOf(u.Number) {
				if _, ok := v.Session(s.Hash); ok {
					seen++
				}
			}
			for range o.UsersByEmail(u.Email()) {
				seen++
			}
		}
		for range o.GroupsByNamePrefix("group") {
			seen++
		}
	}
	return seen
}

// A snapshot contains the state at the time of the Snapshot call, even if Raft persists it later.
func TestSnapshot_excludesLaterWrites(t *testing.T) {
	l := newLedger(t).withAcme(5)
	want := takeSnapshot(t, l.fsm)
	snapshot, err := l.fsm.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	for i := range 50 {
		l.mustApply("acme", createUserCommand(100+i))
		l.mustApply("acme", l.signInCommand(0, i))
	}
	var s memorySink
	if err := snapshot.Persist(&s); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(s.Bytes(), want) {
		t.Error("the snapshot contains writes made after it was taken")
	}
}
