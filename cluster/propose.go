package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
	"domicile/internal/seal"
	"domicile/internal/telemetry"
)

const (
	// maxPreamble bounds what stands before the command in a forwarded frame.
	maxPreamble = 64
	// forwardMargin is how much earlier than the receiving node the leader gives up, so that its accurate answer arrives.
	forwardMargin = 100 * time.Millisecond
)

// errUnavailable marks the causes of a KindUnavailable.
var (
	errNoLeader = errors.New("the region has no leader")
	errDraining = errors.New("this node is shutting down")
	errRemoved  = errors.New("this node was removed from the region")
)

// Propose implements command.Proposer. It stamps RequestID and Deadline where they are zero, and puts the command through
// the log on whichever node leads. While there is no leader, or its answer is lost, it tries the same request again until
// Timing.WriteWait has passed or ctx's deadline is reached; that ctx is cancelled does not stop a write. The error is the
// ledger's refusal (also in the result), KindTooLarge, or KindUnavailable, after which the command may still be applied
// until its deadline. What takes an access away returns once no member can grant it any more, see awaitRevocation.
func (n *Node) Propose(ctx context.Context, c command.Command) (command.Result, error) {
	start := time.Now()
	until := start.Add(n.config.Timing.WriteWait)
	lifetime := requestLifetime
	if deadline, ok := ctx.Deadline(); ok {
		lifetime = min(lifetime, time.Until(deadline))
		if deadline.Before(until) {
			until = deadline
		}
	}
	if n.divergence.isExcluded() {
		return command.Result{}, unavailableError(nil, "%s", errExcluded)
	}
	if !n.proposals.enter() {
		return command.Result{}, unavailableError(errDraining, "this node is shutting down")
	}
	defer n.proposals.leave()

	ctx, span := n.config.Tracer.Start(ctx, "cluster.propose", trace.WithSpanKind(trace.SpanKindInternal))
	defer span.End()
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), until)
	defer cancel()
	r := &request{command: c, lifetime: lifetime, until: until, setsDeadline: c.Deadline == 0}
	if r.command.RequestID == (command.RequestID{}) {
		r.command.RequestID = command.RequestID(seal.NewRequestID())
	}
	n.encodeRequest(r)
	if len(r.encoded) > command.MaxCommandBytes {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "the change takes %d bytes, more than %d", len(r.encoded), command.MaxCommandBytes)
	}
	if err := n.awaitLevel(ctx, r.level); err != nil {
		return command.Result{}, err
	}
	result, err := n.proposeWithRetry(ctx, r)
	n.metrics.observeProposal(time.Since(start), err)
	telemetry.EventFrom(ctx).SetSeq(result.Seq)
	if err != nil {
		span.SetStatus(codes.Error, directory.KindOf(err).String())
		return result, err
	}
	if result.Changed && c.RevokesAccess() {
		n.awaitRevocation(ctx, result.Seq)
	}
	return result, result.Err()
}

// request is one write on its way, through all tries.
type request struct {
	command      command.Command
	encoded      []byte
	level        uint64        // that the ledger must have
	until        time.Time     // when its caller gets an answer at the latest
	lifetime     time.Duration // from the stamp to the deadline
	setsDeadline bool          // the deadline is this node's to set
	maybeApplied bool          // a try may have been applied without an answer
	expirations  int           // how often the ledger found the deadline passed, or too far ahead
}

// encodeRequest sets the deadline, if the caller did not, and encodes the command.
func (n *Node) encodeRequest(r *request) {
	if r.setsDeadline {
		r.command.Deadline = n.ledgerTime() + directory.Time(r.lifetime.Microseconds())
	}
	r.encoded, r.level = r.command.EncodeWithLevel()
}

// ledgerTime is the time that the leader would stamp now: by this node's clock, corrected by what the leader last said, so
// that deadlines hold where clocks differ.
func (n *Node) ledgerTime() directory.Time {
	if n.leadership.current.Load().self {
		return n.batcher.ledgerTime()
	}
	return directory.Time(n.config.Now().UnixMicro() + n.clockOffset.Load())
}

// proposeWithRetry tries until there is an answer or ctx ends.
func (n *Node) proposeWithRetry(ctx context.Context, r *request) (command.Result, error) {
	backoff := minRetryDelay
	lastErr := errNoLeader
	for attempt := 0; ; attempt++ {
		if attempt > 0 {
			n.metrics.retries.Inc()
		}
		leader := n.leadership.current.Load()
		if leader.isKnown() {
			result, err := n.proposeTo(ctx, leader, r)
			if err == nil && !r.isDeadlineRejected(result) {
				return result, nil
			}
			if err == nil {
				if err = n.renewDeadline(ctx, r); err == nil {
					continue
				}
			}
			if permanent := permanentError(err); permanent != nil {
				return command.Result{}, permanent
			}
			r.maybeApplied = r.maybeApplied || statusForError(err) != statusRetry
			lastErr = err
		}
		if n.members.isDetached() {
			return command.Result{}, unavailableError(lastErr, "%s", errRemoved)
		}
		if err := leader.waitBeforeRetry(ctx, n.stopped, &backoff); err != nil {
			return command.Result{}, unavailableError(lastErr, "the region could not take the write in time; try again")
		}
	}
}

// isDeadlineRejected reports whether the ledger found this node's stamp passed, or too far ahead: a new leader's clock differs.
func (r *request) isDeadlineRejected(result command.Result) bool {
	return r.setsDeadline && result.Error != nil && result.Error.Kind == directory.KindExpired
}

// renewDeadline sets a new deadline by the new leader's time. A request that may have been applied cannot get one, because the
// ledger forgets results after their deadlines and would apply it again.
func (n *Node) renewDeadline(ctx context.Context, r *request) error {
	const maxRenewals = 2
	if r.expirations++; r.maybeApplied || r.expirations > maxRenewals {
		return unavailableError(nil, "the clocks of the region's nodes differ; it is not known whether the write was done")
	}
	if _, err := n.reads.confirm(ctx); err != nil { // brings the leader's time
		return unavailableError(err, "the region could not take the write in time; try again")
	}
	n.encodeRequest(r)
	return nil
}

// permanentError returns the error that ends the tries, or nil if trying again may help.
func permanentError(err error) error {
	if dirErr, ok := errors.AsType[*directory.Error](err); ok {
		return dirErr
	}
	if errors.Is(err, errBusy) || errors.Is(err, errLate) {
		return unavailableError(err, "the region has more writes than it can take; come back later")
	}
	return nil
}

// proposeTo makes one try: here if this node leads, else with one hop.
func (n *Node) proposeTo(ctx context.Context, leader *leader, r *request) (command.Result, error) {
	if !leader.self {
		telemetry.EventFrom(ctx).SetForwarded()
		return n.forward(ctx, leader, r)
	}
	results := localResponder(make(chan localResult, 1))
	p := &proposal{command: r.encoded, deadline: r.until, responder: results}
	if trace.SpanContextFromContext(ctx).IsSampled() {
		_, p.span = n.config.Tracer.Start(ctx, "cluster.commit")
	}
	if err := n.enqueue(p, false); err != nil {
		return command.Result{}, err
	}
	select {
	case got := <-results:
		return got.result, got.err
	case <-ctx.Done():
		return command.Result{}, ctx.Err()
	}
}

type localResult struct {
	result command.Result
	err    error
}

// localResponder hands a result to the goroutine that proposes; it has room for the one answer.
type localResponder chan localResult

func (a localResponder) respond(result command.Result, err error) { a <- localResult{result, err} }

// forward sends the command to the leader. If the leader changes meanwhile, the answer may never come, so it stops waiting.
func (n *Node) forward(ctx context.Context, leader *leader, r *request) (command.Result, error) {
	n.metrics.forwardedOut.Inc()
	var buffer [maxPreamble]byte
	w := wire.NewWriter(buffer[:0])
	w.Uint(uint64(max(time.Until(r.until)-forwardMargin, forwardMargin) / time.Millisecond)) //nolint:gosec // positive
	span := trace.SpanContextFromContext(ctx)
	w.Bool(span.IsSampled())
	if span.IsSampled() {
		traceID, spanID := span.TraceID(), span.SpanID()
		w.Fixed(traceID[:])
		w.Fixed(spanID[:])
	}
	body, err := n.callers.Call(ctx, leader.address, leader.changed, callPropose, w.Bytes(), r.encoded)
	if err != nil {
		return command.Result{}, err
	}
	resp, err := decodeResponse(body)
	if err != nil {
		return command.Result{}, err
	}
	result := command.DecodeResult(resp)
	if err := resp.Done(); err != nil {
		return command.Result{}, fmt.Errorf("answer of the leader: %w", err)
	}
	n.applied.forMember(leader.address.ID).advance(result.Seq)
	return result, nil
}

// enqueue gives a command to this node's batcher, unless the node takes none now.
func (n *Node) enqueue(p *proposal, forwarded bool) error {
	if forwarded && n.leaving.Load() {
		return fmt.Errorf("%w: it is shutting down", errNotLeader)
	}
	return n.batcher.enqueue(p)
}

// checkWritable tells why this node, leading, takes no writes: a dispute, its disk, or a state that lags behind the log.
func (n *Node) checkWritable() error {
	if n.divergence.isDisputed() {
		return unavailableError(nil, "%s", errDisputed)
	}
	if err := n.storage.Healthy(); err != nil {
		return fmt.Errorf("%w: it hands over, because its disk cannot take writes now: %w", errNotLeader, err)
	}
	return checkApplyLag(n.raft.CommitIndex(), n.fsm.Index(), n.leadership.barrierIndex.Load())
}

// checkApplyLag refuses writes while the state lags too far behind the log: more of them would only make the wait longer. The
// state's index counts commands alone, so barriers and the like up to settled, when this leader was elected, do not count.
func checkApplyLag(commit, applied, barrierIndex uint64) error {
	if reached := max(applied, barrierIndex); commit > reached+maxLag {
		return unavailableError(nil, "the leader is %d entries behind with applying; come back later", commit-reached)
	}
	return nil
}
