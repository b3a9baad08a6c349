package jobs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/mail"
)

// These constants control the delivery of outbox messages.
const (
	outboxPollInterval = time.Second      // time between polls for pending messages
	queueWorkers       = 4                // maximum concurrent deliveries to one receiver
	minRetryDelay      = time.Second      // initial backoff while a receiver is failing
	maxRetryDelay      = 10 * time.Minute // maximum backoff while a receiver is failing
	finalAttemptMargin = 10 * time.Minute // time between the final attempt and the message's expiry
	backlogAge         = time.Minute      // messages older than this were probably already attempted by an earlier leader
)

// LogoutTimeout is how long an application has to accept a logout notification. The timeout is long enough for an
// application that was scaled to zero to start up.
const LogoutTimeout = time.Minute

// errRejected indicates that the application rejected a specific logout notification. Other notifications may still
// succeed.
var errRejected = errors.New("the logout was rejected")

// outbox delivers each message in the ledger at least once and then acknowledges it. Each receiver has its own queue,
// so that a slow receiver does not delay the others. Retry state is kept only in memory and is lost when the leader
// changes.
type outbox struct {
	Deps
	workers sync.WaitGroup // deliveries in progress

	mu         sync.Mutex // guards the maps below and their values
	deliveries map[directory.MessageID]*delivery
	queues     map[destination]*queue
}

// destination identifies a queue's receiver: an application ID, or "" for the mail server.
type destination = directory.ApplicationID

// queue holds the deliveries that are due for one receiver. Rejected messages are retried one at a time, and only while
// no other message is waiting. This keeps a large number of rejected messages from delaying new ones.
type queue struct {
	waiting  []*delivery // new messages first
	rejected []*delivery
	retrying bool // a rejected message is being retried
	busy     int  // number of running workers
	backoff
}

// delivery tracks the delivery state of one message.
type delivery struct {
	*directory.Message
	phase deliveryPhase
	backoff
	rejected bool     // the last attempt failed because of a problem with this message, not with the receiver
	accepted []string // recipients whose email the mail server accepted
	// recipients whose email was rejected or not acknowledged by the mail server; retried after all deferred emails are sent
	failed    []string
	failedErr error // error for one of the failed recipients
}

type deliveryPhase uint8

const (
	phaseWaiting deliveryPhase = iota
	phaseInFlight
	phaseDone // ready to be acknowledged
)

// backoff holds the time of the next attempt and the current retry delay.
type backoff struct {
	due  time.Time
	wait time.Duration
}

// increase doubles the delay, clamps it between minDelay and maxDelay, and schedules the next attempt with jitter.
func (b *backoff) increase(now time.Time, minDelay, maxDelay time.Duration) {
	b.wait = min(max(2*b.wait, minDelay), maxDelay)
	b.due = now.Add(seal.Jitter(b.wait))
}

func newOutbox(deps Deps) *outbox {
	return &outbox{Deps: deps, queues: make(map[destination]*queue)}
}

// run acknowledges delivered messages and starts the deliveries that are due. It does not wait for the receivers.
func (o *outbox) run(ctx context.Context) error {
	local, err := o.Viewer.View(ctx, state.Local())
	if err != nil {
		return fmt.Errorf("cannot read outbox messages: %w", err)
	}
	if local.MessageCount() == 0 && o.isIdle() {
		return nil
	}
	if err := o.acknowledgeFinishedMessages(ctx); err != nil {
		return err
	}
	view, err := o.Viewer.View(ctx, state.Confirmed()) // the view must include the deliveries that earlier leaders made
	if err != nil {
		return fmt.Errorf("cannot read outbox messages: %w", err)
	}
	o.refillQueues(view)
	o.startWorkers(ctx)
	return nil
}

// wait blocks until all deliveries in progress have finished.
func (o *outbox) wait() { o.workers.Wait() }

func (o *outbox) isIdle() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.deliveries) == 0
}

// acknowledgeFinishedMessages removes delivered and abandoned messages from the ledger.
func (o *outbox) acknowledgeFinishedMessages(ctx context.Context) error {
	for ids := range slices.Chunk(o.finishedMessageIDs(), command.MaxMessageIDs) {
		if err := o.propose(ctx, "", &command.AckMessages{IDs: ids}); err != nil {
			return fmt.Errorf("acknowledge messages: %w", err)
		}
	}
	return nil
}

func (o *outbox) finishedMessageIDs() []directory.MessageID {
	o.mu.Lock()
	defer o.mu.Unlock()
	var ids []directory.MessageID
	for id, d := range o.deliveries {
		if d.phase == phaseDone {
			ids = append(ids, id)
		}
	}
	return ids
}

// refillQueues queues the messages that are due, and drops the state of messages that are no longer in the ledger.
func (o *outbox) refillQueues(view *state.View) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.Now()
	for _, q := range o.queues {
		q.waiting, q.rejected = nil, nil
	}
	deliveries := make(map[directory.MessageID]*delivery, view.MessageCount())
	for message := range view.Messages() {
		id := directory.MessageID{Seq: message.Seq, Ordinal: message.Ordinal}
		d := o.deliveries[id]
		if d == nil {
			d = &delivery{Message: message}
			if at := fromLedgerTime(message.At); now.Sub(at) > backlogAge {
				d.due = at // queue this old message behind the new ones
			}
		}
		deliveries[id] = d
		if d.phase != phaseWaiting || now.Before(d.due) {
			continue
		}
		q := o.queues[message.Application]
		if q == nil {
			q = new(queue)
			o.queues[message.Application] = q
		}
		if d.rejected {
			q.rejected = append(q.rejected, d)
		} else {
			q.waiting = append(q.waiting, d)
		}
	}
	o.deliveries = deliveries
	byDue := func(a, b *delivery) int { return a.due.Compare(b.due) }
	for _, q := range o.queues {
		slices.SortStableFunc(q.waiting, byDue)
		slices.SortStableFunc(q.rejected, byDue)
	}
}

// startWorkers starts a worker for each queued delivery, up to queueWorkers per queue.
func (o *outbox) startWorkers(ctx context.Context) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.Now()
	for id, q := range o.queues {
		work := len(q.waiting) + min(len(q.rejected), 1)
		if work == 0 && q.busy == 0 && !now.Before(q.due) {
			delete(o.queues, id)
		}
		for range min(work, queueWorkers-q.busy) {
			q.busy++
			o.workers.Go(func() { o.runWorker(ctx, q) })
		}
	}
}

// runWorker delivers messages from a queue until dequeue returns nil.
func (o *outbox) runWorker(ctx context.Context, q *queue) {
	for {
		d := o.dequeue(ctx, q)
		if d == nil {
			return
		}
		var outcome string
		err := runWithRecover(ctx, func(ctx context.Context) (err error) {
			outcome, err = o.deliver(ctx, d)
			return err
		})
		o.recordAttempt(ctx, q, d, outcome, err)
	}
}

// dequeue removes the first delivery from a queue and returns it. It returns nil if the calling worker should exit. While
// the receiver is failing, only one worker may send to it.
func (o *outbox) dequeue(ctx context.Context, q *queue) *delivery {
	leading := ctx.Err() == nil && o.IsLeader() // if false, the new leader takes over the deliveries
	o.mu.Lock()
	defer o.mu.Unlock()
	backingOff := q.wait > 0 && (q.busy > 1 || o.Now().Before(q.due))
	from := &q.waiting
	if len(q.waiting) == 0 && !q.retrying {
		from = &q.rejected
	}
	if !leading || backingOff || len(*from) == 0 {
		q.busy--
		return nil
	}
	d := (*from)[0]
	*from = (*from)[1:]
	d.phase = phaseInFlight
	q.retrying = q.retrying || d.rejected
	return d
}

// deliver makes one delivery attempt. If it returns a nil error, no further attempts are needed, and outcome is the
// label to record in the metrics.
func (o *outbox) deliver(ctx context.Context, d *delivery) (outcome string, err error) {
	switch d.Kind {
	case directory.MessageSetup:
		return o.deliverLinkEmail(o.Setup != nil, func() error { return o.Setup(ctx, d.Organization, d.Subject) })
	case directory.MessageRootEmailChanged:
		return o.deliverLinkEmail(o.Moved != nil, func() error { return o.Moved(ctx, d.Organization, d.Seq) })
	case directory.MessageLogout:
	default:
		return o.deliverEmails(ctx, d)
	}
	if o.Logout == nil {
		return outcomeNotSent, nil
	}
	ctx, cancel := context.WithTimeout(ctx, LogoutTimeout)
	defer cancel()
	err = o.Logout(ctx, d.Message)
	if directory.KindOf(err) == directory.KindInvalid {
		err = fmt.Errorf("%w: %w", errRejected, err)
	}
	return outcomeDelivered, err
}

// deliverLinkEmail emails a link to one recipient by calling send. The email is dropped if sending is not configured or the
// link is no longer valid.
func (o *outbox) deliverLinkEmail(configured bool, send func() error) (outcome string, err error) {
	if o.Mailer == nil || !configured {
		return outcomeNotSent, nil
	}
	err = send()
	switch directory.KindOf(err) {
	case directory.KindInvalid, directory.KindNotFound:
		return outcomeNotSent, nil
	case directory.KindTooLarge: // the recipient has received too many emails recently
		return "", fmt.Errorf("%w: %w", mail.ErrDeferred, err)
	}
	return outcomeDelivered, err
}

// deliverEmails emails a message to its recipients, skipping those who received it in an earlier attempt. A failure for
// one recipient does not block the others.
func (o *outbox) deliverEmails(ctx context.Context, d *delivery) (outcome string, err error) {
	view, err := o.Viewer.View(ctx, state.Local())
	if err != nil {
		return "", err
	}
	emails := o.newComposer().composeEmails(view, d.Message)
	if o.Mailer == nil || len(emails) == 0 {
		return outcomeNotSent, nil
	}
	var deferredErr error
	for _, email := range emails {
		if slices.Contains(d.accepted, email.To) || slices.Contains(d.failed, email.To) {
			continue
		}
		switch err := o.sendEmail(ctx, kindName(d.Message), email); {
		case err == nil:
			d.accepted = append(d.accepted, email.To)
		case errors.Is(err, mail.ErrDeferred):
			deferredErr = err
		case isRecipientError(err):
			d.failed = append(d.failed, email.To)
			if d.failedErr == nil || errors.Is(err, mail.ErrUnconfirmed) {
				d.failedErr = err
			}
		default:
			return "", err
		}
	}
	if deferredErr != nil {
		return "", deferredErr
	}
	failedErr := d.failedErr
	d.failed, d.failedErr = nil, nil
	return outcomeDelivered, failedErr
}

// isRecipientError reports whether an error affects only a single email rather than the whole mail server.
func isRecipientError(err error) bool {
	return errors.Is(err, mail.ErrRejected) || errors.Is(err, mail.ErrDeferred) || errors.Is(err, mail.ErrUnconfirmed)
}

// recordAttempt updates the delivery state and the metrics after an attempt, and logs a failure.
func (o *outbox) recordAttempt(ctx context.Context, q *queue, d *delivery, outcome string, err error) {
	o.mu.Lock()
	wasRejected := d.rejected
	q.retrying = q.retrying && !wasRejected
	o.mu.Unlock()
	if err != nil && ctx.Err() != nil { // this node is shutting down, and the next leader will retry
		return
	}
	if err == nil {
		o.finishDelivery(q, d)
		o.Metrics.recordMessage(kindName(d.Message), outcome)
		return
	}
	outcome = o.scheduleRetry(q, d, err)
	o.Metrics.recordMessage(kindName(d.Message), outcome)
	level := slog.LevelWarn
	if wasRejected && outcome != outcomeGivenUp && errors.Is(err, errRejected) {
		level = slog.LevelDebug // Avoid flooding the log: thousands of rejected logouts may be retried every ten minutes.
	}
	o.Logger.LogAttrs(ctx, level, "failed to deliver outbox message",
		slog.String("kind", kindName(d.Message)), slog.String("outcome", outcome), slog.Uint64("seq", d.Seq),
		slog.String("organization", string(d.Organization)), slog.String("application", string(d.Application)),
		slog.Any("error", err))
}

func (o *outbox) finishDelivery(q *queue, d *delivery) {
	o.mu.Lock()
	defer o.mu.Unlock()
	d.phase, q.backoff = phaseDone, backoff{}
}

// scheduleRetry schedules another attempt for a failed delivery. It also applies a backoff to the whole queue, unless
// the receiver is working and rejected only this message.
func (o *outbox) scheduleRetry(q *queue, d *delivery, err error) (outcome string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.Now()
	d.phase, d.rejected = phaseWaiting, isRecipientError(err) || errors.Is(err, errRejected)
	if d.rejected {
		q.backoff = backoff{}
	} else if !now.Before(q.due) { // simultaneous failures increase the backoff only once
		q.increase(now, minRetryDelay, maxRetryDelay)
	}
	switch {
	case errors.Is(err, errRejected):
		return d.scheduleRetryAfterRejection(now, minRetryDelay, maxRetryDelay)
	case errors.Is(err, mail.ErrRejected):
		return d.scheduleRetryAfterRejection(now, minEmailInterval, maxRejectedBackoff)
	case errors.Is(err, mail.ErrUnconfirmed): // the email may have arrived, so do not resend it every few minutes
		d.increase(now, minEmailInterval, maxRejectedBackoff)
	default:
		d.increase(now, minRetryDelay, maxRetryDelay)
	}
	return outcomeFailed
}

// scheduleRetryAfterRejection schedules the next attempt for a rejected message, or gives up. The final attempt happens shortly
// before the ledger would drop the message.
func (d *delivery) scheduleRetryAfterRejection(now time.Time, minDelay, maxDelay time.Duration) (outcome string) {
	last := fromLedgerTime(d.At + directory.MessageTTL).Add(-finalAttemptMargin)
	if !now.Before(last) {
		d.phase = phaseDone
		return outcomeGivenUp
	}
	if d.increase(now, minDelay, maxDelay); d.due.After(last) {
		d.due = last
	}
	return outcomeRefused
}
