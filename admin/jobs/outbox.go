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

// How messages are delivered.
const (
	outboxPollInterval = time.Second      // between polls for waiting messages
	queueWorkers       = 4                // deliveries to one receiver at once
	minRetryDelay      = time.Second      // between tries, while a receiver fails
	maxRetryDelay      = 10 * time.Minute // likewise
	finalAttemptMargin = 10 * time.Minute // before the ledger drops a message
	backlogAge         = time.Minute      // from which a message was probably tried by an earlier leader
)

// LogoutTimeout is how long an application has to accept a logout; one that was scaled to zero has to start first.
const LogoutTimeout = time.Minute

// errRejected marks a logout that the application has rejected. It says nothing about other logouts.
var errRejected = errors.New("the logout was rejected")

// outbox delivers the messages of the ledger, each at least once, and acknowledges them afterwards. Each receiver has its own queue, so
// that a slow one delays no others. Retry state is kept in memory only: a new leader starts over.
type outbox struct {
	Deps
	workers sync.WaitGroup // deliveries under way

	mu         sync.Mutex // guards what follows, and what is in it
	deliveries map[directory.MessageID]*delivery
	queues     map[destination]*queue
}

// destination is the application that a queue leads to; empty: the mail server.
type destination = directory.ApplicationID

// queue has the deliveries to one receiver that are due. Messages that it has rejected are retried one at a time, and only while no
// other message waits, so they delay nothing however many they are.
type queue struct {
	waiting  []*delivery // new messages first
	rejected []*delivery
	retrying bool // a rejected message is under way
	busy     int  // workers
	backoff
}

// delivery is a message on its way.
type delivery struct {
	*directory.Message
	phase phase
	backoff
	rejected  bool     // the last try failed because of this message, not because of the receiver
	accepted  []string // addresses whose mail was accepted
	failed    []string // addresses that are skipped until the deferred ones have their mail
	failedErr error    // about one of these
}

type phase uint8

const (
	phaseWaiting phase = iota
	phaseInFlight
	phaseDone // to be acknowledged
)

// backoff is when the next try may be, and the pause before it.
type backoff struct {
	due  time.Time
	wait time.Duration
}

// increase doubles the pause, within bounds.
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
		return fmt.Errorf("look for messages: %w", err)
	}
	if local.MessageCount() == 0 && o.isIdle() {
		return nil
	}
	if err := o.acknowledge(ctx); err != nil {
		return err
	}
	view, err := o.Viewer.View(ctx, state.Confirmed()) // must include the deliveries of earlier leaders
	if err != nil {
		return fmt.Errorf("look for messages: %w", err)
	}
	o.refillQueues(view)
	o.startWorkers(ctx)
	return nil
}

// wait waits for the deliveries that are under way.
func (o *outbox) wait() { o.workers.Wait() }

func (o *outbox) isIdle() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.deliveries) == 0
}

// acknowledge tells the ledger what was delivered, or given up.
func (o *outbox) acknowledge(ctx context.Context) error {
	for ids := range slices.Chunk(o.doneIDs(), command.MaxMessageIDs) {
		if err := o.propose(ctx, "", &command.AckMessages{IDs: ids}); err != nil {
			return fmt.Errorf("acknowledge messages: %w", err)
		}
	}
	return nil
}

func (o *outbox) doneIDs() []directory.MessageID {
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

// refillQueues queues the messages that are due, and forgets those that are no longer in the ledger.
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
				d.due = at // sorts it behind new messages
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

// startWorkers starts as many workers for each queue as there is work for, up to queueWorkers.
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

// runWorker delivers the messages of a queue until there is nothing more to do.
func (o *outbox) runWorker(ctx context.Context, q *queue) {
	for {
		d := o.next(ctx, q)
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

// next takes the first delivery off a queue; nil ends a worker. While the receiver fails, one worker stays to probe it.
func (o *outbox) next(ctx context.Context, q *queue) *delivery {
	leading := ctx.Err() == nil && o.IsLeader() // else the new leader goes on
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

// deliver makes one try; without an error the message is done, and the outcome says how.
func (o *outbox) deliver(ctx context.Context, d *delivery) (outcome string, err error) {
	switch d.Kind {
	case directory.MessageSetup:
		return o.deliverLink(o.Setup != nil, func() error { return o.Setup(ctx, d.Organization, d.Subject) })
	case directory.MessageRootEmailChanged:
		return o.deliverLink(o.Moved != nil, func() error { return o.Moved(ctx, d.Organization, d.Seq) })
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

// deliverLink mails a link to one address, unless the link would no longer work.
func (o *outbox) deliverLink(configured bool, send func() error) (outcome string, err error) {
	if o.Mailer == nil || !configured {
		return outcomeNotSent, nil
	}
	err = send()
	switch directory.KindOf(err) {
	case directory.KindInvalid, directory.KindNotFound:
		return outcomeNotSent, nil
	case directory.KindTooLarge: // it had many just now
		return "", fmt.Errorf("%w: %w", mail.ErrDeferred, err)
	}
	return outcomeDelivered, err
}

// deliverEmails mails all recipients of a message that an earlier try did not reach. A failure for one does not block the others.
func (o *outbox) deliverEmails(ctx context.Context, d *delivery) (outcome string, err error) {
	view, err := o.Viewer.View(ctx, state.Local())
	if err != nil {
		return "", err
	}
	emails := o.composer().emails(view, d.Message)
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

// isRecipientError reports whether an error affects only one letter, not the mail server.
func isRecipientError(err error) bool {
	return errors.Is(err, mail.ErrRejected) || errors.Is(err, mail.ErrDeferred) || errors.Is(err, mail.ErrUnconfirmed)
}

// recordAttempt notes how a try ended.
func (o *outbox) recordAttempt(ctx context.Context, q *queue, d *delivery, outcome string, err error) {
	o.mu.Lock()
	wasRejected := d.rejected
	q.retrying = q.retrying && !wasRejected
	o.mu.Unlock()
	if err != nil && ctx.Err() != nil { // this node stops; its successor tries
		return
	}
	if err == nil {
		o.finish(q, d)
		o.Metrics.recordMessage(kindName(d.Message), outcome)
		return
	}
	outcome = o.scheduleRetry(q, d, err)
	o.Metrics.recordMessage(kindName(d.Message), outcome)
	level := slog.LevelWarn
	if wasRejected && outcome != outcomeGivenUp && errors.Is(err, errRejected) {
		level = slog.LevelDebug // Thousands of logouts may be rejected every ten minutes.
	}
	o.Logger.LogAttrs(ctx, level, "an outbox message could not be delivered",
		slog.String("kind", kindName(d.Message)), slog.String("outcome", outcome), slog.Uint64("seq", d.Seq),
		slog.String("organization", string(d.Organization)), slog.String("application", string(d.Application)),
		slog.Any("error", err))
}

func (o *outbox) finish(q *queue, d *delivery) {
	o.mu.Lock()
	defer o.mu.Unlock()
	d.phase, q.backoff = phaseDone, backoff{}
}

// scheduleRetry retries a delivery later. It pauses the whole queue, unless the receiver works and rejected only this message.
func (o *outbox) scheduleRetry(q *queue, d *delivery, err error) (outcome string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.Now()
	d.phase, d.rejected = phaseWaiting, isRecipientError(err) || errors.Is(err, errRejected)
	if d.rejected {
		q.backoff = backoff{}
	} else if !now.Before(q.due) { // simultaneous failures count once
		q.increase(now, minRetryDelay, maxRetryDelay)
	}
	switch {
	case errors.Is(err, errRejected):
		return d.retryRejected(now, minRetryDelay, maxRetryDelay)
	case errors.Is(err, mail.ErrRejected):
		return d.retryRejected(now, minEmailInterval, maxRejectedBackoff)
	case errors.Is(err, mail.ErrUnconfirmed): // it may have arrived, so do not repeat it every few minutes
		d.increase(now, minEmailInterval, maxRejectedBackoff)
	default:
		d.increase(now, minRetryDelay, maxRetryDelay)
	}
	return outcomeFailed
}

// retryRejected schedules the next try of a rejected message. The last one is shortly before the ledger would drop the message.
func (d *delivery) retryRejected(now time.Time, minDelay, maxDelay time.Duration) (outcome string) {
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
