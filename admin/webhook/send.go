package webhook

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"domicile/admin/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/pause"
	"domicile/internal/seal"
)

const (
	patience = 15 * time.Second // for one answer
	againMin = time.Second      // between tries while the receiver fails: as long as it has failed so far, up to againMax
	againMax = 10 * time.Minute
	quietMax = time.Hour        // the longest Retry-After that is honored: it also delays events that end access
	batch    = 100              // events that are read at once, and acknowledged
	longest  = time.Second      // between acknowledgements, while events are accepted
	idle     = 30 * time.Second // between polls for an idle webhook
)

// typeSnapshot tells a receiver that it missed events that have expired.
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

// Run starts a sender for each webhook that has none. They run while leads returns true and ctx lasts.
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

// Wait waits for the senders that Run started.
func (s *Service) Wait() { s.work.Wait() }

func (s *Service) serve(ctx context.Context, key hookKey, leads func() bool) {
	defer func() {
		s.mu.Lock()
		delete(s.busy, key)
		s.mu.Unlock()
	}()
	var ahead *passing
	for ctx.Err() == nil && leads() {
		view, err := s.Viewer.View(ctx, state.Confirmed()) // must include the deliveries of earlier leaders
		if err != nil {
			_ = pause.For(ctx, againMin)
			continue
		}
		w, ok := view.Webhook(key.organization, key.id)
		if !ok || w.Paused {
			return
		}
		if ahead == nil {
			ahead = &passing{upTo: w.Cursor, outdated: make(map[string]bool), quiet: w.Resume} // a Retry-After that the last leader got still applies
		}
		var wait time.Duration
		if !ahead.isQuiet(s.Now()) {
			failing := s.advance(ctx, w, ahead)
			if failing == 0 {
				continue
			}
			wait = seal.Jitter(min(max(s.Now().Sub(failing.UTC()), againMin), againMax))
		}
		s.pause(ctx, w, wait, ahead, leads)
	}
}

// pause waits before the next attempt, unless the webhook is changed. Events that end access do not wait, as long as the receiver responds and
// has sent no Retry-After.
func (s *Service) pause(ctx context.Context, w *directory.Webhook, wait time.Duration, ahead *passing, leads func() bool) {
	end, answers, again := time.Now().Add(wait), true, true
	for ctx.Err() == nil && leads() {
		left := max(time.Until(end), ahead.quiet.UTC().Sub(s.Now()))
		if left <= 0 {
			return
		}
		view, err := s.Viewer.View(ctx, state.Local())
		if err != nil {
			_ = pause.For(ctx, left)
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

// advance sends the next events in order, and acknowledges them. It returns since when the receiver has failed; 0 if it works.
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

// next returns the next events, or none after a timeout. A receiver that was down for longer than the retention is told to read a snapshot.
func (s *Service) next(ctx context.Context, w *directory.Webhook) (events.Page, error) {
	at := readerFor(w)
	page, err := s.Events.After(ctx, at, w.Cursor, events.Want{Size: batch, Logs: w.WantsLogs()})
	if err == nil && len(page.Events) == 0 {
		s.Events.Wait(ctx, page.View.Seq(), idle) // for an event, or for a change of the webhook
	}
	if directory.KindOf(err) != directory.KindGone {
		return page, err
	}
	lost, err := s.Events.Lost(ctx, at)
	needed := events.Placed{Place: lost, Event: api.Event{ID: events.Cursor(lost), Type: typeSnapshot, Time: s.Now().UTC(), Organization: at.Organization}}
	return events.Page{Events: []events.Placed{needed}}, err
}

// passing tracks the events that were sent early, because they end access, while an earlier event was refused. It also holds the receiver's
// Retry-After.
type passing struct {
	upTo     directory.EventPosition // all events up to here were examined
	refused  []events.Placed         // early events that were refused too: retried in the next pause
	quiet    directory.Time          // nothing is sent before
	outdated map[string]bool         // people for whom an older event was sent afterwards: their early events are sent again
	before   directory.EventPosition // up to here, only their events are sent again
}

func (p *passing) isQuiet(now time.Time) bool { return now.Before(p.quiet.UTC()) }

// behind prepares a search for urgent events after a refused one.
func (p *passing) behind(refused directory.EventPosition) {
	if p.before.Before(p.upTo) {
		p.before = p.upTo
	}
	if len(p.outdated) > 0 || p.upTo.Before(refused) {
		p.upTo = refused
	}
}

// next reports whether the next event has not been sent early yet, or must be sent again.
func (p *passing) next(event *events.Placed) bool {
	p.upTo = event.Place
	if p.before.Before(event.Place) {
		clear(p.outdated)
		return true
	}
	return event.User != nil && p.outdated[event.User.ID]
}

// endsAccess reports whether an event ends a person's access, and the access has not been restored since. An event that restored it may have
// been delivered already, and would not be sent again. The view must not be older than the event.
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

// maxPassing limits the early events that are retried in addition to the refused one.
const maxPassing = 100

// urgent sends the events that end access and wait behind a refused one. If again is set, it first retries those that were refused
// themselves. It reports whether the receiver responds. All of them are sent again in their turn. The early copies have their own ids;
// otherwise the receiver would drop the later copy as a duplicate, and an older event would win.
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

// acknowledge records the attempts, the webhook's position, and until when it must wait. If this write is lost, the same events are sent
// again.
func (s *Service) acknowledge(ctx context.Context, w *directory.Webhook, ack *command.AckWebhook, ahead *passing) {
	if view, err := s.Viewer.View(ctx, state.Local()); err == nil && view.Level() >= command.SixthLevel && ahead.isQuiet(s.Now()) {
		ack.Resume = ahead.quiet
	}
	_, _ = s.Propose(ctx, api.At{Caller: api.Caller{Actor: "region"}, Organization: string(w.Organization)}, ack)
}

func (s *Service) stamp() directory.Time { return directory.Time(s.Now().UnixMicro()) }

func taken(d directory.Delivery) bool { return d.Status >= 200 && d.Status < 300 }

// try makes one attempt to deliver an event, and records the receiver's Retry-After.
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

// readerFor returns the caller on whose behalf a webhook's feed is read.
func readerFor(w *directory.Webhook) api.At {
	return api.At{Caller: api.Caller{Attributes: w.Attributes}, Organization: string(w.Organization)}
}
