package webhook

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"domicile/console/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

const (
	patience = 15 * time.Second // for one answer
	againMin = time.Second      // between tries, while the receiver is in trouble; as long as it has been already, up to againMax
	againMax = 10 * time.Minute
	quietMax = time.Hour        // the longest that a receiver can ask for with Retry-After: what ends somebody's access waits, too
	batch    = 100              // events that are read at once, and acknowledged
	longest  = time.Second      // without an acknowledgement, while events are taken
	idle     = 30 * time.Second // between looks at a webhook for which there is nothing
)

// typeSnapshot tells a receiver that events before the next ones are not kept any more.
const typeSnapshot = "snapshot.needed"

// senders are the webhooks that this node sends to, each in a goroutine of its own: a receiver that is down delays nobody else.
type senders struct {
	mu   sync.Mutex
	busy map[hookKey]bool
	work sync.WaitGroup
}

type hookKey struct {
	organization directory.OrganizationID
	id           directory.WebhookID
}

func newSenders() *senders { return &senders{busy: make(map[hookKey]bool)} }

// Run begins to send to the webhooks to which nobody sends yet. What it begins goes on for as long as leads says so, and ctx lasts.
func (s *Service) Run(ctx context.Context, leads func() bool) error {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return err
	}
	for w := range view.Webhooks() {
		key := hookKey{w.Organization, w.ID}
		s.mu.Lock()
		if !s.busy[key] && !w.Paused {
			s.busy[key] = true
			s.work.Go(func() { s.serve(ctx, key, leads) })
		}
		s.mu.Unlock()
	}
	return nil
}

// Wait waits for what Run began.
func (s *Service) Wait() { s.work.Wait() }

func (s *Service) serve(ctx context.Context, key hookKey, leads func() bool) {
	defer func() {
		s.mu.Lock()
		delete(s.busy, key)
		s.mu.Unlock()
	}()
	var ahead *passing
	for ctx.Err() == nil && leads() {
		view, err := s.Viewer.View(ctx, state.Confirmed()) // what another leader delivered counts
		if err != nil {
			sleep(ctx, againMin)
			continue
		}
		w, ok := view.Webhook(key.organization, key.id)
		if !ok || w.Paused {
			return
		}
		if ahead == nil {
			ahead = &passing{upTo: w.Cursor, outdated: make(map[string]bool), quiet: w.Resume} // what the last leader was asked for holds
		}
		var pause time.Duration
		if !ahead.isQuiet(s.Now()) {
			failing := s.advance(ctx, w, ahead)
			if failing == 0 {
				continue
			}
			pause = seal.Jitter(min(max(s.Now().Sub(failing.UTC()), againMin), againMax))
		}
		s.pause(ctx, w, pause, ahead, leads)
	}
}

// pause waits before a webhook is tried again, unless it is changed. What ends somebody's access does not wait, as long as the receiver answers
// and has not asked for quiet.
func (s *Service) pause(ctx context.Context, w *directory.Webhook, pause time.Duration, ahead *passing, leads func() bool) {
	end, answers, again := time.Now().Add(pause), true, true
	for ctx.Err() == nil && leads() {
		left := max(time.Until(end), ahead.quiet.UTC().Sub(s.Now()))
		if left <= 0 {
			return
		}
		view, err := s.Viewer.View(ctx, state.Local())
		if err != nil {
			sleep(ctx, left)
			return
		}
		now, ok := view.Webhook(w.Organization, w.ID)
		if !ok || now.Version != w.Version {
			ahead.quiet = 0
			return
		}
		if answers && !ahead.isQuiet(s.Now()) {
			answers, again = s.urgent(ctx, now, view, ahead, again), false
		}
		s.Events.Wait(ctx, view.Seq(), left)
	}
}

func sleep(ctx context.Context, pause time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(pause):
	}
}

// advance sends what comes next, in order, and acknowledges it. It returns since when the receiver takes none; 0 if it does.
func (s *Service) advance(ctx context.Context, w *directory.Webhook, ahead *passing) directory.Time {
	page, err := s.next(ctx, w)
	if err != nil {
		return s.stamp()
	}
	ack := command.AckWebhook{ID: w.ID, Before: w.Cursor, Cursor: w.Cursor}
	began := s.Now()
	for i := range page.Events {
		event := &page.Events[i]
		if w.Wants(event.Type) || event.Type == typeSnapshot || event.Kind == directory.OrganizationMoved && w.Organization != "" {
			try := s.try(ctx, w, event, ahead)
			if ctx.Err() != nil {
				return s.stamp() // this node stops; its successor tries
			}
			ack.Tries = append(ack.Tries, try)
			if !taken(try) {
				if ack.Failing = w.Failing; ack.Failing == 0 || ack.Cursor != w.Cursor {
					ack.Failing = try.At
				}
				if try.At < ack.Failing+directory.WebhookLife {
					ahead.behind(event.Place)
					break
				}
				ack.Failing = 0 // it is given up
			} else if event.User != nil && event.Place.Before(ahead.upTo) {
				ahead.outdated[event.User.ID] = true
			}
		}
		if ack.Cursor = event.Place; s.Now().Sub(began) > longest {
			break
		}
	}
	if len(page.Events) > 0 {
		s.acknowledge(ctx, w, &ack, ahead)
	}
	return ack.Failing
}

// next returns what comes next; nothing, after a while, if there is none. A receiver that was down for longer than events are kept is told to read a snapshot.
func (s *Service) next(ctx context.Context, w *directory.Webhook) (events.Page, error) {
	at := readerFor(w)
	page, err := s.Events.After(ctx, at, w.Cursor, events.Want{Size: batch, Logs: w.WantsLogs()})
	if err == nil && len(page.Events) == 0 {
		s.Events.Wait(ctx, page.View.Seq(), idle) // for an event, or for another choice about the webhook
	}
	if directory.KindOf(err) != directory.KindGone {
		return page, err
	}
	lost, err := s.Events.Lost(ctx, at)
	needed := events.Placed{Place: lost, Event: api.Event{ID: events.Cursor(lost), Type: typeSnapshot, Time: s.Now().UTC(), Organization: at.Organization}}
	return events.Page{Events: []events.Placed{needed}}, err
}

// passing is what has been sent before its turn, because it ends somebody's access, while an earlier event was refused; and what the receiver
// asked for.
type passing struct {
	upTo     directory.EventPosition // all until there was looked at
	refused  []events.Placed         // and this was refused, too: it is tried again with the next pause
	quiet    directory.Time          // nothing is sent before
	outdated map[string]bool         // people of whom an older event came after that: they are passed again
	before   directory.EventPosition // until there only they are
}

func (p *passing) isQuiet(now time.Time) bool { return now.Before(p.quiet.UTC()) }

// behind lets pass what comes behind an event that is refused.
func (p *passing) behind(refused directory.EventPosition) {
	if p.before.Before(p.upTo) {
		p.before = p.upTo
	}
	if len(p.outdated) > 0 || p.upTo.Before(refused) {
		p.upTo = refused
	}
}

// next reports whether an event, the next one, has not passed yet, or has to once more.
func (p *passing) next(event *events.Placed) bool {
	p.upTo = event.Place
	if p.before.Before(event.Place) {
		clear(p.outdated)
		return true
	}
	return event.User != nil && p.outdated[event.User.ID]
}

// endsAccess reports whether an event says that somebody may not come in any more, and that is still so: what gave the access back since may
// have been taken already, and would not come again. The view must not be older than the event.
func endsAccess(view *state.View, event *events.Placed) bool {
	if event.Kind == directory.SessionEnded {
		return true
	}
	if event.User == nil || event.Kind != directory.UserDeactivated && event.Kind != directory.UserDeleted {
		return false
	}
	o, ok := view.Organization(directory.OrganizationID(event.Organization))
	if !ok {
		return true
	}
	user, ok := o.User(directory.ResourceID(event.User.ID))
	return !ok || event.Kind == directory.UserDeactivated && !user.Active
}

// maxPassing bounds what is tried again and again beside the event whose turn it is.
const maxPassing = 100

// urgent sends what ends somebody's access and comes behind an event that is refused: first, if again, what was refused itself. It reports
// whether the receiver answers. All of it comes again in its turn; until then it has ids of its own, or the receiver would take that for a
// repetition, and an older event would have the last word.
func (s *Service) urgent(ctx context.Context, w *directory.Webhook, view *state.View, ahead *passing, again bool) (answers bool) {
	var tries []directory.Delivery
	send := func(event events.Placed) bool {
		early := event
		early.ID = events.EarlyID(w.Cursor, event.Place)
		try := s.try(ctx, w, &early, ahead)
		tries = append(tries, try)
		if !taken(try) {
			ahead.refused = append(ahead.refused, event)
		}
		return try.Status != 0 && !try.Stops() && !ahead.isQuiet(s.Now())
	}
	defer func() {
		if len(tries) > 0 && ctx.Err() == nil {
			s.acknowledge(ctx, w, &command.AckWebhook{ID: w.ID, Before: w.Cursor, Cursor: w.Cursor, Failing: w.Failing, Tries: tries}, ahead)
		}
	}()
	if again {
		refused := ahead.refused
		ahead.refused = nil
		for i, event := range refused {
			if endsAccess(view, &event) && !send(event) {
				ahead.refused = append(ahead.refused, refused[i+1:]...)
				return false
			}
		}
	}
	for more := true; more && len(ahead.refused) < maxPassing; {
		page, err := s.Events.After(ctx, readerFor(w), ahead.upTo, events.Want{Size: batch})
		if err != nil {
			return false
		}
		for i := range page.Events {
			if event := &page.Events[i]; ahead.next(event) && w.Wants(event.Type) && endsAccess(page.View, event) && !send(*event) {
				return false
			}
		}
		more = page.More
	}
	return true
}

// acknowledge notes what was tried, how far the webhook is, and until when it is to be quiet. If that is lost, the same events come again.
func (s *Service) acknowledge(ctx context.Context, w *directory.Webhook, ack *command.AckWebhook, ahead *passing) {
	if view, err := s.Viewer.View(ctx, state.Local()); err == nil && view.Level() >= command.SixthLevel && ahead.isQuiet(s.Now()) {
		ack.Resume = ahead.quiet
	}
	_, _ = s.Propose(ctx, api.At{Caller: api.Caller{Actor: "region"}, Organization: string(w.Organization)}, ack)
}

func (s *Service) stamp() directory.Time { return directory.Time(s.Now().UnixMicro()) }

func taken(d directory.Delivery) bool { return d.Status >= 200 && d.Status < 300 }

// try makes one try to hand over an event, and notes when the receiver wants the next one.
func (s *Service) try(ctx context.Context, w *directory.Webhook, event *events.Placed, ahead *passing) directory.Delivery {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	began := s.Now()
	try := directory.Delivery{Event: event.Place, Type: event.Type, At: directory.Time(began.UnixMicro())}
	keys, err := s.keysOf(w)
	var answer Answer
	if err == nil {
		body, _ := json.Marshal(event.Event)
		answer, err = Post(ctx, s.HTTP, w.URL, keys, began, Letter{ID: event.ID, Body: body})
	}
	if try.Status = answer.Status; err != nil {
		try.Problem = err.Error()
	} else if answer.Leads != "" {
		try.Problem = "the answer leads to " + answer.Leads
	}
	if ahead.quiet = 0; !taken(try) && answer.After > 0 {
		ahead.quiet = directory.Time(s.Now().Add(min(answer.After, quietMax)).UnixMicro())
	}
	try.Took = int(s.Now().Sub(began).Milliseconds())
	return try
}

func (s *Service) keysOf(w *directory.Webhook) (keys []Key, err error) {
	for _, sealed := range []seal.Sealed{w.Secret, w.Previous} {
		if len(sealed) == 0 {
			continue
		}
		secret, err := s.Keyring.Open(s.place(w), sealed)
		if err != nil {
			return nil, err
		}
		key, err := ParseKey(secret)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// readerFor is as whom the feed is read for a webhook.
func readerFor(w *directory.Webhook) api.At {
	return api.At{Caller: api.Caller{Attributes: w.Attributes}, Organization: string(w.Organization)}
}
