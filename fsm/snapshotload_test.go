package fsm

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"sync"
	"testing"
	"testing/iotest"

	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/test/tier"
)

var stepRunners = map[string]state.StepRunner{
	"in order": state.RunInOrder,
	"backward": func(steps ...func()) {
		for _, step := range slices.Backward(steps) {
			step()
		}
	},
	"concurrently": func(steps ...func()) {
		var running sync.WaitGroup
		for _, step := range steps {
			running.Go(step)
		}
		running.Wait()
	},
}

func snapshotOf(t *testing.T, view *state.View) []byte {
	t.Helper()
	var snapshot bytes.Buffer
	if err := view.WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	return snapshot.Bytes()
}

func TestRestore_fastLoadEqualsWalkedLoadAndRunningNode(t *testing.T) {
	t.Parallel()
	const entries = 150
	for seed := range uint64(tier.Count(2, 12)) {
		running, gen := newRandomRegion(t, seed, entries)
		snapshot := snapshotOf(t, running.View())
		walked, err := VerifySnapshot(bytes.NewReader(snapshot), testIdentity, state.WithLogRows)
		if err != nil || walked.Level() != levels.Max || walked.PackedBytes() == 0 {
			t.Fatalf("seed %d: the snapshot is invalid, or has no summaries: %v", seed, err)
		}
		loaded := make(map[string]*FSM)
		for name, run := range stepRunners {
			f := newFSM(t)
			f.RunSteps, loaded[name] = run, f
			if err := f.Restore(io.NopCloser(bytes.NewReader(snapshot))); err != nil {
				t.Fatalf("seed %d, %s: %v", seed, name, err)
			}
			if err := f.View().CheckToDepth(state.WithLogRows); err != nil || f.View().Digest() != walked.Digest() {
				t.Fatalf("seed %d, %s: the state differs from the walked one (%v)", seed, name, err)
			}
		}
		for i := range uint64(40) {
			data, _ := gen.nextEntry(running.View())
			apply(t, running, entries+1+i, data)
			for _, f := range loaded {
				apply(t, f, entries+1+i, data)
			}
		}
		for name, f := range loaded {
			if !bytes.Equal(snapshotOf(t, f.View()), snapshotOf(t, running.View())) { // A snapshot includes the running checksum.
				t.Errorf("seed %d, %s: the node has diverged from the one that kept running", seed, name)
			}
		}
	}
}

func TestRestore_reportsReadErrorInAnyBatch(t *testing.T) {
	t.Parallel()
	running, _ := newRandomRegion(t, 1, 100)
	snapshot, errDisk := snapshotOf(t, running.View()), errors.New("the disk failed")
	for name, run := range stepRunners {
		for end := 0; end < len(snapshot); end += len(snapshot)/7 + 1 {
			in := io.MultiReader(bytes.NewReader(snapshot[:end]), iotest.ErrReader(errDisk))
			if _, err := state.RestoreTrusted(in, testIdentity, levels.Max, run); !errors.Is(err, errDisk) {
				t.Errorf("%s, after %d bytes: got %v", name, end, err)
			}
		}
	}
}
