package fsm

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/raft"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/test/tier"
)

func TestHandlers_coverEveryKind(t *testing.T) {
	for _, kind := range command.AllKinds() {
		if handlers[kind] == nil {
			t.Errorf("kind %s has no apply function", kind)
		}
	}
	if len(handlers) != len(command.AllKinds()) {
		t.Errorf("%d apply functions for %d kinds", len(handlers), len(command.AllKinds()))
	}
}

// A retried request is applied only once, and every retry gets the same result. This also holds on a node that restored
// a snapshot after the first attempt.
func TestRetry_returnsFirstResult(t *testing.T) {
	l := newLedger(t).withAcme(1)
	first := l.newCommand("acme", createUserCommand(1))
	rejected := l.newCommand("acme", createUserCommand(0))
	want := l.send(first, rejected)
	want[1].Error.Format, want[1].Error.Args = "", nil // The ledger remembers only the text.
	seq := l.fsm.View().Seq()
	check := func(when string) {
		t.Helper()
		if got := l.send(first, rejected); !equalResults(got, want) {
			t.Errorf("%s: results %+v, want %+v", when, got, want)
		}
		if l.fsm.View().Seq() != seq {
			t.Errorf("%s: the retry used a new seq", when)
		}
	}
	check("immediately")
	l.fsm = cloneViaSnapshot(t, l.fsm)
	check("after a restore")
	l.now = first.Deadline
	check("at the deadline")
	l.now++
	for i, r := range l.send(first, rejected) {
		if r.Error == nil || r.Error.Kind != directory.KindExpired {
			t.Errorf("after the deadline: result %d is %+v, want expired", i, r)
		}
	}
	if o := l.organization("acme"); o.UserCount(directory.SourceSCIM) != 2 {
		t.Errorf("%d users, want 2", o.UserCount(directory.SourceSCIM))
	}
}

// If the leader batches a retry together with the first attempt, the command appears twice in one entry. It must be
// applied only once.
func TestRetry_duplicateInSameEntryIsAppliedOnce(t *testing.T) {
	l := newLedger(t).withAcme(0)
	c := l.newCommand("acme", createUserCommand(0))
	results := l.send(c, c)
	if results[0].Error != nil || !equalResults(results[:1], results[1:]) {
		t.Errorf("results %+v", results)
	}
}

func TestApply_rejectsDeadlineOutOfRange(t *testing.T) {
	l := newLedger(t).withAcme(0)
	for name, deadline := range map[string]directory.Time{"past": l.now - 1, "too far": l.now + maxDeadline + 1} {
		c := l.newCommand("acme", createUserCommand(0))
		c.Deadline = deadline
		r := l.send(c)[0]
		if r.Error == nil || r.Error.Kind != directory.KindExpired {
			t.Errorf("%s: result %+v, want expired", name, r)
		}
		if _, remembered := l.fsm.state.StoredResult(c.RequestID); remembered {
			t.Errorf("%s: the refusal is remembered", name)
		}
		c.Deadline = l.now
		if name == "past" {
			continue
		}
		if r := l.send(c)[0]; r.Error != nil {
			t.Errorf("%s: the same request with a valid deadline: %v", name, r.Error)
		}
	}
}

// The ledger's time never moves backward, even if a new leader's clock is behind.
func TestTimestamp_isMonotonic(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.now -= 5_000_000
	r := l.mustApply("acme", createUserCommand(0))
	if r.Created != testEpoch || l.fsm.View().Timestamp() != testEpoch {
		t.Errorf("Created = %d and the view's time is %d, want %d", r.Created, l.fsm.View().Timestamp(), testEpoch)
	}
}

func TestApplyBatch_haltsOnInvalidEntry(t *testing.T) {
	l := newLedger(t).withAcme(0)
	good := l.newCommand("acme", createUserCommand(0))
	foreign := func(region, cluster string) []byte {
		e := command.Entry{Region: region, Cluster: cluster, At: l.now, Commands: [][]byte{good.Encode()}}
		return e.Encode()
	}
	unknown := append(binary.AppendUvarint(nil, 1000), good.Encode()[1:]...)
	level := l.newCommand("", &command.RaiseLevel{Level: levels.Max + 1})
	entry := command.Entry{Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: l.now, Commands: [][]byte{unknown}}
	for name, c := range map[string]struct {
		data []byte
		want string
	}{
		"other region":  {foreign("us", testIdentity.Cluster), "another region"},
		"other cluster": {foreign(testIdentity.Region, "cluster-2"), "another region or cluster"},
		"unknown kind":  {entry.Encode(), "kind 1000 is unknown"},
		"newer level":   {l.encodeEntry(level), "run a newer release"},
		"not an entry":  {[]byte("\x07"), "malformed"},
		"empty":         {nil, "malformed"},
	} {
		t.Run(name, func(t *testing.T) { assertHalts(t, cloneViaSnapshot(t, l.fsm), l.encodeEntry(good), c.data, c.want) })
	}
}

// assertHalts applies a batch with a bad entry between two good ones. It checks that the FSM halts permanently at the
// bad entry, and that the error contains the expected text.
func assertHalts(t *testing.T, f *FSM, good, bad []byte, want string) {
	var halts []error
	f.halt = func(err error) { halts = append(halts, err) }
	before := f.View()
	digest := before.Digest()
	responses := f.ApplyBatch(toRaftLogs(7, good, bad, good))
	if applied := responses[0].(ApplyResult); applied.Err != nil {
		t.Errorf("the entry before the bad one failed: %v", applied.Err)
	}
	for i, response := range append(responses[1:], f.Apply(toRaftLogs(10, good)[0])) {
		if err := response.(ApplyResult).Err; err == nil || !strings.Contains(err.Error(), want) ||
			!strings.Contains(err.Error(), "entry 8") {
			t.Errorf("entry %d: got error %v, want %q", i+1, err, want)
		}
	}
	if len(halts) != 1 {
		t.Errorf("halted %d times: %v", len(halts), halts)
	}
	if f.View() != before || f.View().Digest() != digest || f.Index() != 0 {
		t.Error("a halted FSM published a view")
	}
	if _, err := f.Snapshot(); err == nil {
		t.Error("a halted FSM returned a snapshot, which raft would store under an index that was not applied")
	}
	if err := f.Restore(io.NopCloser(bytes.NewReader(nil))); err == nil {
		t.Error("a halted FSM restored a snapshot")
	}
}

// A corrupted or truncated entry never causes a panic and is never partly applied. It is either applied in full or
// halts the FSM.
func TestApply_isAtomicForCorruptEntries(t *testing.T) {
	h := recordHistory(t, 42, 30)
	r := rand.New(rand.NewPCG(3, 4))
	for i := range tier.Count(300, 1500) {
		halted := false
		f := New(testIdentity, func(error) { halted = true })
		n := r.IntN(len(h.entries))
		data := bytes.Clone(h.entries[n])
		if i%3 == 0 {
			data = data[:r.IntN(len(data))]
		} else {
			data[r.IntN(len(data))] ^= 1 << r.IntN(8)
		}
		f.ApplyBatch(toRaftLogs(1, h.entries[:min(n, 5)]...))
		before := f.View()
		f.ApplyBatch(toRaftLogs(2, data))
		if halted && f.View() != before {
			t.Fatalf("entry %x halted the FSM but was published", data)
		}
		if err := f.View().Check(); err != nil {
			t.Fatalf("entry %x: %v", data, err)
		}
	}
}

func TestApplyBatch_skipsNonCommandEntries(t *testing.T) {
	l := newLedger(t).withAcme(0)
	c := l.newCommand("acme", createUserCommand(0))
	list := toRaftLogs(20, l.encodeEntry(c), nil)
	list[1].Type = raft.LogConfiguration
	responses := l.fsm.ApplyBatch(list)
	if len(responses) != 2 || responses[0].(ApplyResult).Err != nil || responses[1] != nil {
		t.Errorf("responses %+v", responses)
	}
	if l.fsm.Index() != 21 {
		t.Errorf("index is %d, want 21", l.fsm.Index())
	}
	if got := l.fsm.ApplyBatch(nil); len(got) != 0 || l.fsm.Index() != 21 {
		t.Error("an empty batch returned responses or changed the index")
	}
}

func TestRestore_rejectsForeignOrTruncatedSnapshot(t *testing.T) {
	l := newLedger(t).withAcme(3)
	data := takeSnapshot(t, l.fsm)
	otherRegion := New(state.Identity{Region: "us", Cluster: testIdentity.Cluster}, func(error) {})
	err := otherRegion.Restore(io.NopCloser(bytes.NewReader(data)))
	if _, ok := errors.AsType[state.ForeignSnapshotError](err); !ok {
		t.Errorf("a snapshot of another region: %v", err)
	}
	f := newFSM(t)
	digest := f.View().Digest()
	for n := range len(data) {
		if err := f.Restore(io.NopCloser(bytes.NewReader(data[:n]))); err == nil {
			t.Fatalf("a snapshot truncated to %d of %d bytes was restored", n, len(data))
		}
	}
	if f.View().Digest() != digest || f.RestoreCount() != 0 {
		t.Error("a rejected snapshot changed the state")
	}
	got, err := VerifySnapshot(bytes.NewReader(data), testIdentity, state.WithLogRows)
	if err != nil || got.Digest() != l.fsm.View().Digest() {
		t.Errorf("verify: %v", err)
	}
	if _, err := VerifySnapshot(bytes.NewReader(data[:len(data)-1]), testIdentity, state.WithLogRows); err == nil {
		t.Error("Verify accepted a truncated backup")
	}
}

func TestPersist_cancelsSinkOnWriteError(t *testing.T) {
	l := newLedger(t).withAcme(1)
	snapshot, err := l.fsm.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	full := errors.New("disk full")
	s := &brokenSink{err: full}
	if err := snapshot.Persist(s); !errors.Is(err, full) || !s.canceled || s.closed {
		t.Errorf("error %v, canceled %v, closed %v", err, s.canceled, s.closed)
	}
}

type brokenSink struct {
	memorySink
	err error
}

func (s *brokenSink) Write([]byte) (int, error) { return 0, s.err }

func TestWaitSeq_returnsWhenAppliedOrCanceled(t *testing.T) {
	l := newLedger(t)
	const last = 12 // two commands to set up acme, and ten to create users
	ctx, cancel := context.WithCancel(t.Context())
	var reached, beyond sync.WaitGroup
	for seq := range uint64(20) {
		if seq <= last {
			reached.Go(func() {
				if err := l.fsm.WaitForSeq(ctx, seq); err != nil || l.fsm.View().Seq() < seq {
					t.Errorf("waiting for seq %d: %v", seq, err)
				}
			})
			continue
		}
		beyond.Go(func() {
			if err := l.fsm.WaitForSeq(ctx, seq); !errors.Is(err, context.Canceled) {
				t.Errorf("waiting for seq %d of %d: %v", seq, last, err)
			}
		})
	}
	l.withAcme(last - 2)
	reached.Wait()
	cancel()
	beyond.Wait()
}
