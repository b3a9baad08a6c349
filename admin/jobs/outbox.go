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
	outboxPause  = time.Second      // between polls for waiting messages
	queueWorkers = 4                // deliveries to one receiver at once
	againMin     = time.Second      // between tries, while a receiver fails
	againMax     = 10 * time.Minute // likewise
	lastTry      = 10 * time.Minute // before the ledger drops a message
	backlogAge   = time.Minute      // from which a message was probably tried by an earlier leader
)

// LogoutPatience is how long an application has to accept a logout; one that was scaled to zero has to start first.
const LogoutPatience = time.Minute

// errRejected marks a logout that the application has rejected. It says nothing about other logouts.
var errRejected = errors.New("the logout was rejected")

// outbox delivers the messages of the ledger, each at least once, and acknowledges them afterwards. Each receiver has its own queue, so
// that a slow one delays no others. Retry state is kept in memory only: a new leader starts over.
type outbox struct {
	Deps
	work sync.WaitGroup // deliveries under way

	mu     sync.Mutex // guards what follows, and what is in it
	known  map[directory.MessageID]*delivery
	queues map[destination]*queue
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
	rejected bool     // the last try failed because of this message, not because of the receiver
	told     []string // addresses whose mail was accepted
	resting  []string // addresses that are skipped until the deferred ones have their mail
	verdict  error    // about one of these
}

type phase uint8

const (
	waits phase = iota
	underWay
	settled // to be acknowledged
)

// backoff is when the next try may be, and the pause before it.
type backoff struct {
	due  time.Time
	wait time.Duration
}

// later doubles the pause, within bounds.
func (b *backoff) later(now time.Time, least, most time.Duration) {
	b.wait = min(max(2*b.wait, least), most)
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
	if local.MessageCount() == 0 && o.idle() {
		return nil
	}
	if err := o.acknowledge(ctx); err != nil {
		return err
	}
	view, err := o.Viewer.View(ctx, state.Confirmed()) // must include the deliveries of earlier leaders
	if err != nil {
		return fmt.Errorf("look for messages: %w", err)
	}
	o.sort(view)
	o.begin(ctx)
	return nil
}

// wait waits for the deliveries that are under way.
func (o *outbox) wait() { o.work.Wait() }

func (o *outbox) idle() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.known) == 0
}

// acknowledge tells the ledger what was delivered, or given up.
func (o *outbox) acknowledge(ctx context.Context) error {
	for ids := range slices.Chunk(o.settled(), command.MaxMessageIDs) {
		if err := o.propose(ctx, "", &command.AckMessages{IDs: ids}); err != nil {
			return fmt.Errorf("acknowledge messages: %w", err)
		}
	}
	return nil
}

func (o *outbox) settled() []directory.MessageID {
	o.mu.Lock()
	defer o.mu.Unlock()
	var ids []directory.MessageID
	for id, d := range o.known {
		if d.phase == settled {
			ids = append(ids, id)
		}
	}
	return ids
}

// sort queues the messages that are due, and forgets those that are no longer in the ledger.
func (o *outbox) sort(view *state.View) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.Now()
	for _, q := range o.queues {
		q.waiting, q.rejected = nil, nil
	}
	known := make(map[directory.MessageID]*delivery, view.MessageCount())
	for message := range view.Messages() {
		id := directory.MessageID{Seq: message.Seq, Ordinal: message.Ordinal}
		d := o.known[id]
		if d == nil {
			d = &delivery{Message: message}
			if at := instant(message.At); now.Sub(at) > backlogAge {
				d.due = at // sorts it behind new messages
			}
		}
		known[id] = d
		if d.phase != waits || now.Before(d.due) {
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
	o.known = known
	byDue := func(a, b *delivery) int { return a.due.Compare(b.due) }
	for _, q := range o.queues {
		slices.SortStableFunc(q.waiting, byDue)
		slices.SortStableFunc(q.rejected, byDue)
	}
}

// begin starts as many workers for each queue as there is work for, up to queueWorkers.
func (o *outbox) begin(ctx context.Context) {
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
			o.work.Go(func() { o.serve(ctx, q) })
		}
	}
}

// serve delivers the messages of a queue until there is nothing more to do.
func (o *outbox) serve(ctx context.Context, q *queue) {
	for {
		d := o.next(ctx, q)
		if d == nil {
			return
		}
		var outcome string
		err := guard(ctx, func(ctx context.Context) (err error) {
			outcome, err = o.deliver(ctx, d)
			return err
		})
		o.settle(ctx, q, d, outcome, err)
	}
}

// next takes the first delivery off a queue; nil ends a worker. While the receiver fails, one worker stays to probe it.
func (o *outbox) next(ctx context.Context, q *queue) *delivery {
	mine := ctx.Err() == nil && o.Leads() // else the new leader goes on
	o.mu.Lock()
	defer o.mu.Unlock()
	trouble := q.wait > 0 && (q.busy > 1 || o.Now().Before(q.due))
	from := &q.waiting
	if len(q.waiting) == 0 && !q.retrying {
		from = &q.rejected
	}
	if !mine || trouble || len(*from) == 0 {
		q.busy--
		return nil
	}
	d := (*from)[0]
	*from = (*from)[1:]
	d.phase = underWay
	q.retrying = q.retrying || d.rejected
	return d
}

// deliver makes one try; without an error the message is done, and the outcome says how.
func (o *outbox) deliver(ctx context.Context, d *delivery) (outcome string, err error) {
	switch d.Kind {
	case directory.MessageSetup:
		return o.deliverLink(o.Setup != nil, func() error { return o.Setup(ctx, d.Organization, d.Subject) })
	case directory.MessageRootMoved:
		return o.deliverLink(o.Moved != nil, func() error { return o.Moved(ctx, d.Organization, d.Seq) })
	case directory.MessageLogout:
	default:
		return o.deliverMails(ctx, d)
	}
	if o.Logout == nil {
		return outcomeNotSent, nil
	}
	ctx, cancel := context.WithTimeout(ctx, LogoutPatience)
	defer cancel()
	err = o.Logout(ctx, d.Message)
	if directory.KindOf(err) == directory.KindInvalid {
		err = fmt.Errorf("%w: %w", errRejected, err)
	}
	return outcomeDelivered, err
}

// deliverLink mails a link to one address, unless the link would no longer work.
func (o *outbox) deliverLink(known bool, send func() error) (outcome string, err error) {
	if o.Post == nil || !known {
		return outcomeNotSent, nil
	}
	err = send()
	switch directory.KindOf(err) {
	case directory.KindInvalid, directory.KindNotFound:
		return outcomeNotSent, nil
	case directory.KindTooLarge: // it had many just now
		return "", fmt.Errorf("%w: %w", mail.ErrPutOff, err)
	}
	return outcomeDelivered, err
}

// deliverMails mails all recipients of a message that an earlier try did not reach. A failure for one does not block the others.
func (o *outbox) deliverMails(ctx context.Context, d *delivery) (outcome string, err error) {
	view, err := o.Viewer.View(ctx, state.Local())
	if err != nil {
		return "", err
	}
	letters := o.teller().letters(view, d.Message)
	if o.Post == nil || len(letters) == 0 {
		return outcomeNotSent, nil
	}
	var putOff error
	for _, l := range letters {
		if slices.Contains(d.told, l.To) || slices.Contains(d.resting, l.To) {
			continue
		}
		switch err := o.mail(ctx, kindOf(d.Message), l); {
		case err == nil:
			d.told = append(d.told, l.To)
		case errors.Is(err, mail.ErrPutOff):
			putOff = err
		case aboutLetter(err):
			d.resting = append(d.resting, l.To)
			if d.verdict == nil || errors.Is(err, mail.ErrUnanswered) {
				d.verdict = err
			}
		default:
			return "", err
		}
	}
	if putOff != nil {
		return "", putOff
	}
	verdict := d.verdict
	d.resting, d.verdict = nil, nil
	return outcomeDelivered, verdict
}

// aboutLetter reports whether an error affects only one letter, not the mail server.
func aboutLetter(err error) bool {
	return errors.Is(err, mail.ErrRefused) || errors.Is(err, mail.ErrPutOff) || errors.Is(err, mail.ErrUnanswered)
}

// settle notes how a try ended.
func (o *outbox) settle(ctx context.Context, q *queue, d *delivery, outcome string, err error) {
	o.mu.Lock()
	again := d.rejected
	q.retrying = q.retrying && !again
	o.mu.Unlock()
	if err != nil && ctx.Err() != nil { // this node stops; its successor tries
		return
	}
	if err == nil {
		o.finish(q, d)
		o.Metrics.message(kindOf(d.Message), outcome)
		return
	}
	outcome = o.putOff(q, d, err)
	o.Metrics.message(kindOf(d.Message), outcome)
	level := slog.LevelWarn
	if again && outcome != outcomeGivenUp && errors.Is(err, errRejected) {
		level = slog.LevelDebug // Thousands of logouts may be rejected every ten minutes.
	}
	o.Logger.LogAttrs(ctx, level, "an outbox message could not be delivered",
		slog.String("kind", kindOf(d.Message)), slog.String("outcome", outcome), slog.Uint64("seq", d.Seq),
		slog.String("organization", string(d.Organization)), slog.String("application", string(d.Application)),
		slog.Any("error", err))
}

func (o *outbox) finish(q *queue, d *delivery) {
	o.mu.Lock()
	defer o.mu.Unlock()
	d.phase, q.backoff = settled, backoff{}
}

// putOff retries a delivery later. It pauses the whole queue, unless the receiver works and rejected only this message.
func (o *outbox) putOff(q *queue, d *delivery, err error) (outcome string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.Now()
	d.phase, d.rejected = waits, aboutLetter(err) || errors.Is(err, errRejected)
	if d.rejected {
		q.backoff = backoff{}
	} else if !now.Before(q.due) { // simultaneous failures count once
		q.later(now, againMin, againMax)
	}
	switch {
	case errors.Is(err, errRejected):
		return d.refused(now, againMin, againMax)
	case errors.Is(err, mail.ErrRefused):
		return d.refused(now, betweenMails, refusedMax)
	case errors.Is(err, mail.ErrUnanswered): // it may have arrived, so do not repeat it every few minutes
		d.later(now, betweenMails, refusedMax)
	default:
		d.later(now, againMin, againMax)
	}
	return outcomeFailed
}

// refused schedules the next try of a rejected message. The last one is shortly before the ledger would drop the message.
func (d *delivery) refused(now time.Time, least, most time.Duration) (outcome string) {
	last := instant(d.At + directory.MessageLife).Add(-lastTry)
	if !now.Before(last) {
		d.phase = settled
		return outcomeGivenUp
	}
	if d.later(now, least, most); d.due.After(last) {
		d.due = last
	}
	return outcomeRefused
}
