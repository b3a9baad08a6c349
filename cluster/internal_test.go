package cluster

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/cluster/peer"
	"domicile/cluster/storage"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/fsm/wire"
)

func TestBatcher_entriesStayWithinLimits(t *testing.T) {
	b := &batcher{
		limits: Limits{QueueCommands: 1000, QueueBytes: 8 << 20}, checkWritable: func() error { return nil },
		wake: make(chan struct{}, 1), metrics: newMetrics(&Node{}),
	}
	put := func(n, size int) {
		for range n {
			if err := b.enqueue(&proposal{command: make([]byte, size), deadline: time.Now().Add(time.Hour)}); err != nil {
				t.Fatalf("put: %v", err)
			}
		}
	}
	put(300, 10)
	put(3, 60<<10)
	put(1, 1<<20)
	put(1, 10)
	var sizes []int
	for batch := b.nextBatch(); len(batch) > 0; batch = b.nextBatch() {
		sizes = append(sizes, len(batch))
	}
	if want := []int{256, 46, 1, 1, 1}; !slices.Equal(sizes, want) {
		t.Errorf("entries of %v commands, want %v", sizes, want)
	}
	if b.bytes != 0 {
		t.Errorf("%d bytes are accounted for in an empty queue", b.bytes)
	}
	b.limits.QueueCommands = 2
	put(2, 1)
	if err := b.enqueue(&proposal{command: []byte{1}}); !errors.Is(err, errBusy) {
		t.Errorf("put into a full queue: %v, want %v", err, errBusy)
	}
}

func TestBatcher_delaysPartialBatchWhileEntryIsInFlight(t *testing.T) {
	tests := map[string]struct {
		inFlight      int64
		waiting, size int // number and total size in bytes of the queued commands
		want          bool
	}{
		"idle":                                {0, 1, 10, true},
		"one entry in flight":                 {1, 100, 1000, false},
		"enough commands for a full entry":    {3, 256, 1000, true},
		"enough bytes for a full entry":       {3, 10, 128 << 10, true},
		"maximum number of entries in flight": {4, 1000, 1 << 20, false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			b := &batcher{queue: make([]*proposal, test.waiting), bytes: test.size}
			b.inFlight.Store(test.inFlight)
			if got := b.canPropose(); got != test.want {
				t.Errorf("canPropose() = %v", got)
			}
		})
	}
}

// Timestamps keep increasing even if a leader's clock is behind its predecessor's.
func TestBatcher_timestampsAlwaysIncrease(t *testing.T) {
	clock := time.UnixMicro(1_000)
	s := state.New(state.Identity{})
	s.BeginEntry(5_000)
	view := s.Publish()
	b := &batcher{now: func() time.Time { return clock }}
	first, second := b.assignTimestamp(view), b.assignTimestamp(view)
	if first != 5_001 || second != 5_002 {
		t.Errorf("timestamps are %d and %d, want 5001 and 5002", first, second)
	}
	clock = time.UnixMicro(9_000)
	if third := b.assignTimestamp(view); third != 9_000 {
		t.Errorf("timestamp is %d, want the clock's time 9000", third)
	}
}

func TestBatcher_forgetsTimestampsFromBeforeARepair(t *testing.T) {
	const now, future directory.Time = 1_000, 1_000_000_000
	s := state.New(state.Identity{})
	s.BeginEntry(future)
	b := &batcher{now: now.UTC}
	b.assignTimestamp(s.Publish())
	s.NextSeq()
	s.RepairTime(now)
	if first, second := b.assignTimestamp(s.Publish()), b.assignTimestamp(s.Publish()); first != now+1 || second != now+2 {
		t.Errorf("timestamps are %d and %d, want %d and %d", first, second, now+1, now+2)
	}
}

func TestCheckApplyLag_rejectsWritesAboveLimit(t *testing.T) {
	tests := []struct {
		commit, applied, barrierIndex uint64
		rejected                      bool
	}{
		{0, 0, 0, false},
		{5_000, 0, 0, false},
		{5_001, 0, 0, true},
		{90_000, 85_000, 0, false},
		{90_000, 84_999, 0, true},
		{90_000, 10, 89_999, false}, // only barriers have been written since the snapshot was restored
	}
	for _, test := range tests {
		err := checkApplyLag(test.commit, test.applied, test.barrierIndex)
		if rejected := directory.KindOf(err) == directory.KindUnavailable; rejected != test.rejected {
			t.Errorf("commit %d, applied %d, barrier index %d: %v", test.commit, test.applied, test.barrierIndex, err)
		}
	}
}

func FuzzDecodeResponse(f *testing.F) {
	index := readIndex{term: 3, seq: 9, at: 77, voters: []string{"a-1@h:1", "b-2@h:2"}}
	w := wire.NewWriter([]byte{byte(statusOK)})
	index.encode(w)
	f.Add(w.Bytes())
	f.Add(encodeFailure(errNotLeader))
	f.Fuzz(func(_ *testing.T, raw []byte) {
		r, err := decodeResponse(raw)
		if err != nil {
			return
		}
		_, _ = decodeReadIndex(r)
		_, _ = decodeHelloResponse(r)
	})
}

func TestEncodeFailure_roundTrip(t *testing.T) {
	tests := []struct {
		err  error
		want error
		kind directory.Kind
	}{
		{errNotLeader, errNotLeader, directory.KindInternal},
		{errUnknown, errUnknown, directory.KindInternal},
		{errBusy, nil, directory.KindUnavailable},
		{newUnavailableError(storage.ErrLowSpace, "the leader's disk cannot take writes now"), nil, directory.KindUnavailable},
		{errors.New("no such thing"), nil, directory.KindInternal},
	}
	for _, test := range tests {
		_, err := decodeResponse(encodeFailure(test.err))
		if test.want != nil && !errors.Is(err, test.want) {
			t.Errorf("%v was decoded as %v", test.err, err)
		}
		if got := directory.KindOf(err); got != test.kind {
			t.Errorf("%v was decoded as %v, want %v", test.err, got, test.kind)
		}
	}
}

// The set of nodes that may bootstrap the cluster depends only on the configuration, not on which nodes respond. This
// prevents two groups of nodes from bootstrapping separate clusters.
func TestMembership_nodesAgreeOnBootstrapAddresses(t *testing.T) {
	seeds := []string{"c:1", "a:1", "e:1", "b:1", "d:1"}
	want := []string{"a:1", "b:1", "c:1"}
	for _, self := range seeds {
		m := &membership{config: Config{Seeds: seeds, BootstrapExpect: 3}, self: peer.Address{Host: self}}
		if got := m.bootstrapAddresses(); !slices.Equal(got, want) {
			t.Errorf("%s chose the founders %v, want %v", self, got, want)
		}
	}
}

// The quorum is computed from the leader's list of voters. An empty list never has a quorum.
func TestVerifyQuorum_failsWithoutVoters(t *testing.T) {
	r := &readConfirmer{self: peer.Address{ID: "a-1", Host: "h:1"}}
	from := &leader{address: peer.Address{ID: "b-1", Host: "h:2"}}
	if err := r.verifyQuorum(context.Background(), from, readIndex{voters: []string{"b-1@h:2"}}); err != nil {
		t.Errorf("verifyQuorum with the leader as the only voter: %v", err)
	}
	if err := r.verifyQuorum(context.Background(), from, readIndex{}); err == nil {
		t.Error("a read was confirmed without any voters")
	}
}

// Raft's VerifyLeader may count an acknowledgment that was sent before the read began, so this package must not use it.
func TestPackage_neverCallsVerifyLeader(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(file, "_test.go") && bytes.Contains(source, []byte(".VerifyLeader(")) {
			t.Errorf("%s uses VerifyLeader", file)
		}
	}
}
