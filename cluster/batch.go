package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"domicile/cluster/raftfix"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// maxInFlight is the maximum number of Raft entries in flight. Each entry causes disk flushes and copies of the state's
// trees on every node, so new commands are queued while an entry is in flight. An additional entry is started only if
// there are enough commands to fill it.
const maxInFlight = 4

// These errors mean that this node could not commit a command. After errNotLeader or errUnknown, the node that received
// the request waits for a leader and retries with the same request ID. errBusy and errLate are not retried.
var (
	errNotLeader = errors.New("this node is not the leader") // the command was definitely not applied
	errUnknown   = errors.New("leadership was lost while the command was in flight")
	errBusy      = errors.New("the leader's queue is full")
	errLate      = errors.New("the command waited in the leader's queue for too long")
)

// proposal is one encoded command in the leader's queue.
type proposal struct {
	command   []byte
	deadline  time.Time // when the caller stops waiting for the result
	queued    time.Time
	span      trace.Span // nil when the trace is not sampled
	responder responder
}

// A responder receives the result of a proposal. Its method must not block.
type responder interface {
	respond(result command.Result, err error)
}

// batcher groups commands into Raft entries. It submits an entry when the entry is full, or immediately if no other
// entry is in flight. A single write therefore never waits for others, and concurrent writes share disk flushes.
type batcher struct {
	raft          *raft.Raft
	identity      seal.Identity
	limits        Limits
	now           func() time.Time
	view          func() *state.View // returns the applied state
	checkWritable func() error       // returns an error if this node cannot accept writes
	transfers     *raftfix.TransferWatch
	logger        *slog.Logger
	metrics       *metrics

	wake          chan struct{} // wakes the run loop; capacity 1
	inFlight      atomic.Int64  // number of entries in flight
	pending       atomic.Int64  // number of accepted commands that have no result yet
	lastTimestamp atomic.Int64  // latest timestamp assigned to an entry
	lastRepair    atomic.Uint64 // seq of the latest repair of the time when lastTimestamp was assigned

	mu     sync.Mutex
	queue  []*proposal // guarded by mu
	bytes  int         // total size of the queued commands; guarded by mu
	closed bool        // guarded by mu
}

// enqueue adds a command to the queue. If enqueue succeeds, the command's result is later delivered to p.responder.
func (b *batcher) enqueue(p *proposal) error {
	if err := b.checkWritable(); err != nil {
		return err
	}
	p.queued = time.Now()
	b.mu.Lock()
	if b.closed {
		b.mu.Unlock()
		return errNotLeader
	}
	if len(b.queue) >= b.limits.QueueCommands || b.bytes+len(p.command) > b.limits.QueueBytes {
		b.mu.Unlock()
		b.metrics.queueFull.Inc()
		return errBusy
	}
	b.queue = append(b.queue, p)
	b.bytes += len(p.command)
	b.pending.Add(1)
	b.mu.Unlock()
	b.wakeUp()
	return nil
}

func (b *batcher) wakeUp() {
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// canPropose reports whether another entry may be started, given the entries already in flight.
func (b *batcher) canPropose() bool {
	switch inFlight := b.inFlight.Load(); {
	case inFlight == 0:
		return true
	case inFlight >= maxInFlight:
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.queue) >= command.MaxEntryCommands || b.bytes >= command.MaxEntryBytes
}

// run proposes entries until ctx is done, and then fails the commands that are still queued. For each entry in flight,
// a separate goroutine delivers the results. Those goroutines also stop when ctx is done.
func (b *batcher) run(ctx context.Context) {
	var entries sync.WaitGroup
	defer entries.Wait()
	defer b.close()
	for {
		select {
		case <-ctx.Done():
			return
		case <-b.wake:
		}
		for b.canPropose() {
			batch := b.nextBatch()
			if len(batch) == 0 {
				break
			}
			b.inFlight.Add(1)
			view := b.view()
			at := b.assignTimestamp(view)
			b.announceJump(view, at)
			future := b.raft.Apply(b.encode(batch, at), 0)
			entries.Go(func() {
				b.deliverResults(ctx, batch, future)
				b.inFlight.Add(-1)
				b.wakeUp()
			})
		}
	}
}

// nextBatch removes the commands for the next entry from the queue. A command that exceeds the entry size limit gets an
// entry of its own.
func (b *batcher) nextBatch() []*proposal {
	now := time.Now()
	b.mu.Lock()
	size, n := 0, 0
	for n < len(b.queue) && n < command.MaxEntryCommands {
		if size += len(b.queue[n].command); n > 0 && size > command.MaxEntryBytes {
			break
		}
		n++
	}
	batch := make([]*proposal, n)
	copy(batch, b.queue)
	rest := copy(b.queue, b.queue[n:])
	clear(b.queue[rest:])
	b.queue = b.queue[:rest]
	for _, p := range batch {
		b.bytes -= len(p.command)
	}
	b.mu.Unlock()

	live := batch[:0]
	for _, p := range batch {
		if now.After(p.deadline) {
			b.reply(p, command.Result{}, errLate)
			continue
		}
		live = append(live, p)
	}
	if n > 0 && len(live) == 0 {
		return b.nextBatch()
	}
	return live
}

func (b *batcher) encode(batch []*proposal, at directory.Time) []byte {
	commands := make([][]byte, len(batch))
	for i, p := range batch {
		commands[i] = p.command
		b.metrics.queueSeconds.Observe(time.Since(p.queued).Seconds())
	}
	b.metrics.batchCommands.Observe(float64(len(batch)))
	entry := command.Entry{Region: b.identity.Region, Cluster: b.identity.Cluster, At: at, Commands: commands}
	return entry.Encode()
}

// announceJump proposes an entry that delays deletions, if the next entry's timestamp is a jump. Nobody waits for its result, because
// the next entry cannot be committed without it.
func (b *batcher) announceJump(view *state.View, next directory.Time) {
	if !view.IsTimeJump(next) {
		return
	}
	at := view.Timestamp() + 1
	b.logger.Warn("the region's time jumps by more than a week, so deletions wait for a day", "from", at.UTC(), "to", next.UTC())
	c := command.Command{
		RequestID: seal.NewRequestID(), Deadline: at + directory.Time(requestLifetime.Microseconds()), Actor: directory.ActorRegion,
		Payload: &command.NoteTimeJump{To: next},
	}
	entry := command.Entry{Region: b.identity.Region, Cluster: b.identity.Cluster, At: at, Commands: [][]byte{c.Encode()}}
	b.raft.Apply(entry.Encode(), 0)
}

// assignTimestamp returns the timestamp for the next entry. This is the current time, adjusted to be later than the
// timestamps of all earlier entries, including entries from previous leaders. Only run may call this method.
func (b *batcher) assignTimestamp(view *state.View) directory.Time {
	at := b.timeAfter(view)
	b.lastTimestamp.Store(int64(at))
	b.lastRepair.Store(view.LatestTimeRepair().Seq)
	return at
}

// ledgerTime returns the timestamp that this node would assign to an entry now.
func (b *batcher) ledgerTime() directory.Time { return b.timeAfter(b.view()) }

// timeAfter ignores a timestamp that this node assigned before the latest repair, which would undo that repair.
func (b *batcher) timeAfter(view *state.View) directory.Time {
	at := max(directory.Time(b.now().UnixMicro()), view.Timestamp()+1)
	if b.lastRepair.Load() != view.LatestTimeRepair().Seq {
		return at
	}
	return max(at, directory.Time(b.lastTimestamp.Load())+1)
}

// deliverResults waits for an entry to be applied and delivers the result of each of its commands.
func (b *batcher) deliverResults(ctx context.Context, batch []*proposal, future raft.ApplyFuture) {
	err := await(ctx, future)
	b.transfers.Observe(err, b.raft.CurrentTerm())
	if err != nil {
		b.failBatch(batch, err)
		return
	}
	applied, ok := future.Response().(fsm.ApplyResult)
	if !ok || applied.Err != nil || len(applied.Results) != len(batch) {
		b.failBatch(batch, errors.Join(errUnknown, applied.Err)) // The state machine has halted, so the node is stopping.
		return
	}
	for i, p := range batch {
		b.reply(p, applied.Results[i], nil)
	}
}

// failBatch fails all commands of an entry. The entry may still be applied, but request IDs make it safe to retry.
func (b *batcher) failBatch(batch []*proposal, err error) {
	kind := errUnknown
	if errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		kind = errNotLeader
	}
	for _, p := range batch {
		b.reply(p, command.Result{}, fmt.Errorf("%w: %w", kind, err))
	}
}

func (b *batcher) reply(p *proposal, result command.Result, err error) {
	if p.span != nil {
		if err != nil {
			p.span.RecordError(err)
		}
		p.span.SetAttributes(attribute.Int64("domicile.seq", int64(result.Seq)))
		p.span.End()
	}
	p.responder.respond(result, err)
	b.pending.Add(-1)
}

// close fails the commands that are still queued when the node stops.
func (b *batcher) close() {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	for batch := b.nextBatch(); len(batch) > 0; batch = b.nextBatch() {
		b.failBatch(batch, raft.ErrNotLeader)
	}
}
