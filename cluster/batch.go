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
	"domicile/internal/seal"
)

// maxInFlight is how many raft entries may be under way at once. While one is, commands gather for the next: every entry costs flushes, and copies
// of trees on every node. Another begins only when what waits fills one.
const maxInFlight = 4

// Why a command was not put through here. All but errBusy pass when leadership has settled: the node that received the
// request tries again, with the same request id.
var (
	errNotLeader = errors.New("this node does not lead") // certainly not applied
	errUnknown   = errors.New("leadership was lost with the command under way")
	errBusy      = errors.New("the leader's queue is full")
	errLate      = errors.New("the command waited in the leader's queue for too long")
)

// proposal is one encoded command in the leader's queue.
type proposal struct {
	command   []byte
	deadline  time.Time // nobody waits for the answer after this
	queued    time.Time
	span      trace.Span // nil when the trace is not sampled
	responder responder
}

// responder takes the answer to a proposal. It must not block.
type responder interface {
	respond(result command.Result, err error)
}

// batcher turns commands into raft entries: it closes an entry at its bounds, or at once when nothing is under way, so
// that a lone write never waits for company and many writes share flushes.
type batcher struct {
	raft          *raft.Raft
	identity      seal.Identity
	limits        Limits
	now           func() time.Time
	appliedTime   func() directory.Time // newest stamp in the state
	checkWritable func() error          // why this node takes no writes, or nil
	transfers     *raftfix.TransferWatch
	logger        *slog.Logger
	metrics       *metrics

	wake          chan struct{} // of capacity 1
	inFlight      atomic.Int64  // entries
	pending       atomic.Int64  // commands taken on and not answered
	lastTimestamp atomic.Int64  // newest stamp given

	mu     sync.Mutex
	queue  []*proposal // guarded by mu
	bytes  int         // of the queue; guarded by mu
	closed bool        // guarded by mu
}

// enqueue takes a command on. Its answer comes through p.answer, unless put returns an error.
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
	b.signal()
	return nil
}

func (b *batcher) signal() {
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// canPropose reports whether an entry may begin beside those under way.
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

// run proposes until ctx ends, then answers what is left. Entries under way are answered by their own goroutines, which
// ctx ends too.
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
			future := b.raft.Apply(b.encode(batch), 0)
			entries.Go(func() {
				b.deliverResults(ctx, batch, future)
				b.inFlight.Add(-1)
				b.signal()
			})
		}
	}
}

// nextBatch removes the next entry's commands from the queue. A command larger than an entry travels alone.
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

func (b *batcher) encode(batch []*proposal) []byte {
	commands := make([][]byte, len(batch))
	for i, p := range batch {
		commands[i] = p.command
		b.metrics.queueSeconds.Observe(time.Since(p.queued).Seconds())
	}
	b.metrics.batchCommands.Observe(float64(len(batch)))
	entry := command.Entry{Region: b.identity.Region, Cluster: b.identity.Cluster, At: b.assignTimestamp(), Commands: commands}
	return entry.Encode()
}

// assignTimestamp gives the next entry its time: the clock, but always after every earlier entry, this leader's and its
// predecessors'. Only run calls it.
func (b *batcher) assignTimestamp() directory.Time {
	at := b.ledgerTime()
	b.lastTimestamp.Store(int64(at))
	return at
}

// ledgerTime is the ledger's time as this node would stamp it now.
func (b *batcher) ledgerTime() directory.Time {
	return max(directory.Time(b.now().UnixMicro()), directory.Time(b.lastTimestamp.Load())+1, b.appliedTime()+1)
}

// deliverResults answers the commands of one entry.
func (b *batcher) deliverResults(ctx context.Context, batch []*proposal, future raft.ApplyFuture) {
	err := await(ctx, future)
	b.transfers.Observe(err, b.raft.CurrentTerm())
	if err != nil {
		b.failBatch(batch, err)
		return
	}
	applied, ok := future.Response().(fsm.Applied)
	if !ok || applied.Err != nil || len(applied.Results) != len(batch) {
		b.failBatch(batch, errors.Join(errUnknown, applied.Err)) // the state machine has stopped, and the node with it
		return
	}
	for i, p := range batch {
		b.reply(p, applied.Results[i], nil)
	}
}

// failBatch answers a whole entry. If it may be applied yet, the request ids make trying again safe.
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
		p.span.SetAttributes(attribute.Int64("domicile.seq", int64(result.Seq))) //nolint:gosec // a count
		p.span.End()
	}
	p.responder.respond(result, err)
	b.pending.Add(-1)
}

// close answers what is still in the queue when the node stops.
func (b *batcher) close() {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	for batch := b.nextBatch(); len(batch) > 0; batch = b.nextBatch() {
		b.failBatch(batch, raft.ErrNotLeader)
	}
}
