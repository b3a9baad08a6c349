package fsm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"domicile/fsm/command"
	"domicile/fsm/feed"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/fsm/wire"
)

// FSM is the replicated state machine of one node. Raft's FSM goroutine is its only writer. View, Index, WaitForSeq,
// ShouldPrepare and Prepare are safe for concurrent use.
type FSM struct {
	// RunSteps runs the steps of loading a snapshot. By default, they run in order. It must be set before the FSM is used.
	RunSteps state.StepRunner

	identity state.Identity
	halt     func(error)

	// Accessed only by the writer.
	state  *state.State
	halted error // if non-nil, the reason why no more entries are applied

	view         atomic.Value  // *state.View; see "Build time" in DESIGN.md
	index        atomic.Uint64 // last raft index that was applied and published
	restoreCount atomic.Uint64 // number of snapshots restored

	prepared preparations

	mu      sync.Mutex
	applied chan struct{} // closed and replaced whenever a view is published
}

// New returns an empty FSM. If the node must stop, the FSM calls halt at least once and applies no more entries. That
// happens if an entry:
//   - belongs to another region or cluster
//   - has an unknown kind
//   - needs a newer level
//   - causes a panic
func New(identity state.Identity, halt func(error)) *FSM {
	f := &FSM{RunSteps: state.RunInOrder, identity: identity, halt: halt, state: state.New(identity), applied: make(chan struct{})}
	f.view.Store(f.state.Publish())
	return f
}

// View returns an immutable view of the state that this node has applied.
func (f *FSM) View() *state.View { return f.view.Load().(*state.View) }

// Index returns the raft index of the last entry applied since the node started. It is meant for package cluster and
// for metrics. Readers must wait for a seq rather than an index, because raft's internal entries (no-ops and barriers)
// have an index but never reach the FSM.
func (f *FSM) Index() uint64 { return f.index.Load() }

// RestoreCount returns the number of snapshots restored since the node started.
func (f *FSM) RestoreCount() uint64 { return f.restoreCount.Load() }

// WaitForSeq blocks until the command with the given seq has been applied and published, or until ctx is done.
func (f *FSM) WaitForSeq(ctx context.Context, seq uint64) error {
	for f.View().Seq() < seq {
		f.mu.Lock()
		applied := f.applied
		f.mu.Unlock()
		if f.View().Seq() >= seq {
			return nil
		}
		select {
		case <-applied:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (f *FSM) publish(index uint64) {
	f.view.Store(f.state.Publish())
	f.index.Store(index)
	f.mu.Lock()
	close(f.applied)
	f.applied = make(chan struct{})
	f.mu.Unlock()
}

// ApplyResult is the response that ApplyBatch returns for one entry. It holds either one result per command, in order, or
// the error that halted the node.
type ApplyResult struct {
	state.AppliedEntry
	Results []command.Result
	Err     error
}

// Apply implements raft.FSM; it returns an ApplyResult.
func (f *FSM) Apply(log *raft.Log) any { return f.ApplyBatch([]*raft.Log{log})[0] }

// ApplyBatch implements raft.BatchingFSM. It applies the entries in order and publishes one view for the whole batch.
// The response for each entry is an ApplyResult.
func (f *FSM) ApplyBatch(logs []*raft.Log) []any {
	responses := make([]any, len(logs))
	for i, log := range logs {
		if f.halted != nil {
			responses[i] = ApplyResult{Err: f.halted}
			continue
		}
		if log.Type != raft.LogCommand {
			continue
		}
		applied, err := f.applyEntry(log.Data)
		if err != nil {
			f.halted = fmt.Errorf("apply entry %d: %w", log.Index, err)
			f.halt(f.halted)
			applied = ApplyResult{Err: f.halted}
		}
		responses[i] = applied
	}
	// A halted node is shutting down, so the entries applied earlier in the batch are not published.
	if len(logs) > 0 && f.halted == nil {
		f.publish(logs[len(logs)-1].Index)
	}
	return responses
}

// ErrForeign is returned for an entry that belongs to another region or cluster.
var ErrForeign = errors.New("entry belongs to another region or cluster")

func (f *FSM) applyEntry(data []byte) (applied ApplyResult, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic while applying the entry: %v", r)
		}
	}()
	if len(data) == 0 && f.state.Level() >= levels.V0_19 {
		applied.After = f.state.Position() // An empty entry marks an index at which nodes compare their state.
		return applied, nil
	}
	entry, err := command.DecodeEntry(data)
	if err != nil {
		return applied, err
	}
	if got := (state.Identity{Region: entry.Region, Cluster: entry.Cluster}); got != f.identity {
		return applied, fmt.Errorf("%w: the entry is from region %q, cluster %s, but this node is in region %q, cluster %s",
			ErrForeign, got.Region, got.Cluster, f.identity.Region, f.identity.Cluster)
	}
	f.state.BeginEntry(entry.At)
	feed.EmitExpired(f.state)
	applied.Revocations, applied.Results = f.state.TakeErasures(), make([]command.Result, len(entry.Commands))
	for i := range entry.Commands {
		var revocations []state.Revocation
		if applied.Results[i], revocations, err = f.applyCommand(&entry.Commands[i]); err != nil {
			return applied, err
		}
		applied.Revocations = append(applied.Revocations, revocations...)
	}
	if f.state.Level() >= levels.V0_19 {
		f.state.AddToChecksum(data)
	}
	applied.Data, applied.After = data, f.state.Position()
	return applied, nil
}

// snapshot is an immutable view that is waiting to be written to disk.
type snapshot struct{ view *state.View }

// Snapshot implements raft.FSM. It only copies a pointer; Persist streams the data on another goroutine. Snapshot fails
// if the FSM has halted. Otherwise raft would store the snapshot under an index that was never applied, and the node
// would skip entries on its next start.
func (f *FSM) Snapshot() (raft.FSMSnapshot, error) {
	if f.halted != nil {
		return nil, f.halted
	}
	return snapshot{f.View()}, nil
}

// Persist implements raft.FSMSnapshot.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.view.WriteSnapshot(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (snapshot) Release() {}

// Restore implements raft.FSM. It replaces the entire state with a snapshot, which must belong to this region and
// cluster. The caller must authenticate the snapshot; see state.RestoreTrusted.
func (f *FSM) Restore(in io.ReadCloser) error {
	if f.halted != nil {
		return errors.Join(f.halted, in.Close())
	}
	restored, err := state.RestoreTrusted(in, f.identity, levels.Max, f.RunSteps)
	if err != nil {
		return errors.Join(err, in.Close())
	}
	f.state = restored
	f.restoreCount.Add(1)
	f.publish(f.index.Load())
	return in.Close()
}

// VerifySnapshot reads a snapshot into a separate state and checks that its records are consistent. It is used to verify
// backups.
func VerifySnapshot(in io.Reader, identity state.Identity, depth state.CheckDepth) (*state.View, error) {
	restored, err := state.Restore(in, identity, levels.Max)
	if err != nil {
		return nil, err
	}
	view := restored.Publish()
	if err := view.CheckToDepth(depth); err != nil {
		return nil, err
	}
	return view, nil
}

func encodeResult(r *command.Result) string {
	var w wire.Writer
	r.Encode(&w)
	return string(w.Bytes())
}
