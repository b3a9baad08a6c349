package events

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"domicile/admin/ledger"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// Service is safe for concurrent use. Its errors are *directory.Error.
type Service struct {
	viewer state.Viewer
	news   news
	stop   func()
}

// New makes a Service.
func New(viewer state.Viewer) *Service {
	over := make(chan struct{})
	return &Service{viewer: viewer, news: news{viewer: viewer, over: over}, stop: sync.OnceFunc(func() { close(over) })}
}

// Operations lists the API operations that the service runs, for each organization and for the region.
func (s *Service) Operations() (all []api.Bound) {
	for _, do := range []api.EventOperations{api.Do.EventOperations, api.Do.Region.EventOperations} {
		all = append(all, api.Bind(do.ListEvents, s.List), api.Bind(do.GetSnapshot, s.getSnapshot), api.Bind(do.GetEventSource, s.getSource))
	}
	return all
}

// Stop ends all waits, so that long polls do not keep a node from stopping.
func (s *Service) Stop() { s.stop() }

// Stopped reports whether Stop was called.
func (s *Service) Stopped() bool {
	select {
	case <-s.news.over:
		return true
	default:
		return false
	}
}

const defaultSize = 200

// Placed is an event with its position in the feed.
type Placed struct {
	api.Event
	Place directory.EventPosition
	Kind  directory.EventKind
}

// Page holds the events after a position in the feed.
type Page struct {
	Events []Placed
	Next   directory.EventPosition // from where to go on
	More   bool                    // there are further events already
	View   *state.View             // that was read
}

// List returns the events after a given one, of an organization or of the whole region. Errors: KindInvalid; KindGone if some of them have
// expired, and the caller must read a snapshot.
func (s *Service) List(ctx context.Context, at api.At, in api.EventQuery) (api.Events, error) {
	after, err := s.Place(ctx, at, in.After)
	if in.Last > 0 {
		after, err = s.end(ctx, at, in.Last)
	}
	if err != nil {
		return api.Events{}, err
	}
	if in.Logs && !at.Has(rightLogs) {
		return api.Events{}, directory.Errorf(directory.KindForbidden, "logs", "the logs want the right %s", rightLogs)
	}
	page, err := s.After(ctx, at, after, Want{cmp.Or(in.Size, defaultSize), in.Logs, time.Duration(in.Wait) * time.Second})
	return api.Events{Events: collections.Map(page.Events, func(e Placed) api.Event { return e.Event }), Next: Cursor(page.Next), More: page.More}, err
}

const rightLogs = "logs:read"

// Words in place of an event's id.
const (
	latest = "latest" // the newest event
	oldest = "oldest" // the position before the oldest event that is kept
)

// Place returns the position that an id stands for. Errors: KindInvalid.
func (s *Service) Place(ctx context.Context, at api.At, id string) (directory.EventPosition, error) {
	switch id {
	case latest:
		return s.end(ctx, at, 0)
	case oldest:
		return s.Lost(ctx, at)
	}
	return ParseCursor(id)
}

// end returns the position before the last n events.
func (s *Service) end(ctx context.Context, at api.At, n int) (directory.EventPosition, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return directory.EventPosition{}, err
	}
	feed, err := feedOf(view, at)
	if err != nil {
		return directory.EventPosition{}, err
	}
	return feed.EventsBefore(n), nil
}

// Want selects events.
type Want struct {
	Size int           // at most so many
	Logs bool          // also rows of the logs
	Wait time.Duration // for an event, if there is none
}

// After returns the events after a position. Errors: see List.
func (s *Service) After(ctx context.Context, at api.At, after directory.EventPosition, want Want) (Page, error) {
	end := time.Now().Add(want.Wait)
	for fresh := state.Confirmed(); ; fresh = state.Local() {
		view, err := s.viewer.View(ctx, fresh)
		if err != nil {
			return Page{}, err
		}
		page, err := pageOf(view, at, after, want)
		if err != nil || len(page.Events) > 0 || !s.news.wait(ctx, view.Seq(), time.Until(end)) {
			return page, err
		}
	}
}

func (s *Service) getSnapshot(_ context.Context, at api.At, _ api.None) (api.Download, error) {
	return api.Download{Write: func(ctx context.Context, to io.WriteCloser) error {
		lines := json.NewEncoder(to)
		return s.Snapshot(ctx, at, func(event api.Event) error { return lines.Encode(event) })
	}}, nil
}

// Snapshot yields an organization, or the whole region, as the events that would create it. The last event has the type snapshot.end, and its
// id is the position from which to read the feed.
func (s *Service) Snapshot(ctx context.Context, at api.At, give func(api.Event) error) error {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	rows, err := feedOf(view, at)
	if err != nil {
		return err
	}
	organizations := view.Organizations()
	if at.Organization != "" {
		o, _ := ledger.FindOrganization(view, at)
		organizations = slices.Values([]*state.Organization{o})
	}
	for o := range organizations {
		for event := range unfold(view, at.Attributes, slices.Values(feed.Snapshot(o, view.At())), directory.EventPosition{}) {
			event.ID = ""
			if err := cmp.Or(ctx.Err(), give(event.Event)); err != nil {
				return err
			}
		}
	}
	return give(api.Event{Type: "snapshot.end", ID: Cursor(rows.EventsBefore(0)), Time: view.At().UTC(), Organization: at.Organization})
}

// ParseCursor reads the id of an event, also one of EarlyID; "" is the beginning. Errors: KindInvalid.
func ParseCursor(text string) (directory.EventPosition, error) {
	if text == "" {
		return directory.EventPosition{}, nil
	}
	text, _, _ = strings.Cut(text, early)
	dot := max(0, strings.LastIndexByte(text, '.'))
	seq, ordinal, ok := directory.ParsePair(text[:dot])
	at, err := strconv.ParseInt(strings.TrimPrefix(text[dot:], "."), 36, 64)
	if p := (directory.EventPosition{Seq: seq, Ordinal: ordinal, At: directory.Time(at)}); ok && err == nil && Cursor(p) == text {
		return p, nil
	}
	return directory.EventPosition{}, directory.Errorf(directory.KindInvalid, "after", "after must be the id of an event, or the next of an earlier answer")
}

// Cursor writes the id of an event.
func Cursor(p directory.EventPosition) string {
	return directory.Pair(p.Seq, p.Ordinal) + "." + strconv.FormatInt(int64(p.At), 36)
}

// EarlyID returns the id of an event's early copy, for a receiver that has all events up to a position. With the event's own id, the receiver
// would later drop the event as a duplicate. The id stands for that position, so a reader that continues from it misses nothing.
func EarlyID(upTo, event directory.EventPosition) string { return Cursor(upTo) + early + Cursor(event) }

const early = "~"

// rows are the feed of an organization or of the region.
type rows interface {
	Events(after directory.EventPosition) iter.Seq[*directory.EventRow]
	HasEvent(at directory.EventPosition) bool
	EventsBefore(n int) directory.EventPosition
	EventsLost() directory.EventPosition
}

// feedOf finds the feed that a caller asks for.
func feedOf(view *state.View, at api.At) (rows, error) {
	if at.Organization == "" {
		return view, nil
	}
	return ledger.FindOrganization(view, at)
}

func pageOf(view *state.View, at api.At, after directory.EventPosition, want Want) (page Page, err error) {
	if move := view.Move(directory.OrganizationID(at.Organization)); move.State == directory.MoveLeft && after.Seq < move.Version {
		last := move.Event()
		return Page{Events: slices.Collect(unfold(view, at.Attributes, slices.Values([]*directory.EventRow{last}), after)), Next: last.EventPosition, View: view}, nil
	}
	feed, err := feedOf(view, at)
	if err != nil {
		return page, err
	}
	lost := feed.EventsLost()
	o, ofOrganization := feed.(*state.Organization)
	if !feed.HasEvent(after) && after != lost && !logRow(view, o, after) || after.Before(lost) {
		return page, directory.Errorf(directory.KindGone, "after",
			"events after this place are not kept any more, or the region was restored from a backup: read a snapshot and go on from its end")
	}
	page.Next, page.View = after, view
	first := firstAfter{after: after, size: want.Size + 1}
	first.take(unfold(view, at.Attributes, feed.Events(after), after))
	if want.Logs && ofOrganization {
		first.takeLogs(o, after.Seq)
	} else if want.Logs {
		first.takeAllLogs(view)
	}
	page.More, page.Events = len(first.events) > want.Size, first.events[:min(len(first.events), want.Size)]
	if last := len(page.Events) - 1; last >= 0 {
		page.Next = page.Events[last].Place
	}
	return page, nil
}

// Wait waits until the ledger has passed a seq, or until the timeout.
func (s *Service) Wait(ctx context.Context, seq uint64, atMost time.Duration) {
	s.news.wait(ctx, seq, atMost)
}

// Lost returns the position up to which events have expired.
func (s *Service) Lost(ctx context.Context, at api.At) (directory.EventPosition, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return directory.EventPosition{}, err
	}
	feed, err := feedOf(view, at)
	if err != nil {
		return directory.EventPosition{}, err
	}
	return feed.EventsLost(), nil
}
