package fsm

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/levels"
	"domicile/test/tier"
)

// history holds a random log, with the results and the digest that one FSM produced for each entry.
type history struct {
	entries [][]byte
	digests [][32]byte
	results [][]command.Result
}

func recordHistory(t *testing.T, seed uint64, length int) history {
	t.Helper()
	var h history
	f, gen := newFSM(t), newGenerator(seed)
	gen.favorConnections = seed >= 5 && seed < 8
	for i := range length {
		if seed >= 8 && i == length/5 { // raise the level midway, so that existing data is migrated
			gen.level = []uint64{levels.V0_5, levels.V0_5, levels.Max}[seed%3]
		}
		data, _ := gen.nextEntry(f.View())
		h.entries = append(h.entries, data)
		h.results = append(h.results, apply(t, f, uint64(i+1), data))
		h.digests = append(h.digests, f.View().Digest())
		if err := f.View().Check(); err != nil {
			t.Fatalf("seed %d entry %d: %v", seed, i, err)
		}
	}
	return h
}

// The same log must always produce the same results and digests, regardless of the batch size. Taking and restoring
// snapshots between entries must not affect them either.
func TestFSM_isDeterministic(t *testing.T) {
	t.Parallel()
	// Seed 11 reaches the newest level, and seed 5 favors connections.
	for _, seed := range []uint64{11, 5, 0, 1, 2, 3, 4, 6, 7, 8, 9, 10}[:tier.Count(2, 12)] {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			h := recordHistory(t, seed, tier.Count(100, 250))
			t.Run("one by one", func(t *testing.T) { h.replay(t, 1, 0, seed) })
			t.Run("batches", func(t *testing.T) { h.replay(t, 20, 0, seed) })
			t.Run("restores", func(t *testing.T) { h.replay(t, 4, 5, seed) })
		})
	}
}

// replay applies the history to a new FSM, in random batches up to the given size. If restores is positive, replay
// switches to a new FSM restored from a snapshot, on average once in that many batches.
func (h history) replay(t *testing.T, batch, restores int, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 2))
	f := newFSM(t)
	for done := 0; done < len(h.entries); {
		n := min(1+r.IntN(batch), len(h.entries)-done)
		for i, response := range f.ApplyBatch(toRaftLogs(uint64(done+1), h.entries[done:done+n]...)) {
			applied := response.(ApplyResult)
			if applied.Err != nil || !equalResults(applied.Results, h.results[done+i]) {
				t.Fatalf("entry %d: results %+v %v, want %+v", done+i, applied.Results, applied.Err, h.results[done+i])
			}
		}
		done += n
		if restores > 0 && r.IntN(restores) == 0 {
			f = cloneViaSnapshot(t, f)
		}
		if f.View().Digest() != h.digests[done-1] {
			t.Fatalf("digest differs after entry %d", done-1)
		}
	}
	if err := f.View().Check(); err != nil {
		t.Error(err)
	}
}

func equalResults(a, b []command.Result) bool { return reflect.DeepEqual(a, b) }

// cloneViaSnapshot takes a snapshot of f and restores it into a new FSM.
func cloneViaSnapshot(t testing.TB, f *FSM) *FSM {
	t.Helper()
	next := newFSM(t)
	if err := next.Restore(io.NopCloser(bytes.NewReader(takeSnapshot(t, f)))); err != nil {
		t.Fatal(err)
	}
	if err := next.View().Check(); err != nil {
		t.Fatal(err)
	}
	return next
}

// memorySink is an in-memory raft.SnapshotSink.
type memorySink struct {
	bytes.Buffer
	closed, canceled bool
}

func (s *memorySink) ID() string { return "snapshot" }
func (s *memorySink) Close() error {
	s.closed = true
	return nil
}
func (s *memorySink) Cancel() error {
	s.canceled = true
	return nil
}

func takeSnapshot(t testing.TB, f *FSM) []byte {
	t.Helper()
	snapshot, err := f.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snapshot.Release()
	var s memorySink
	if err := snapshot.Persist(&s); err != nil || !s.closed || s.canceled {
		t.Fatalf("persist: %v, closed %v, canceled %v", err, s.closed, s.canceled)
	}
	return s.Bytes()
}
