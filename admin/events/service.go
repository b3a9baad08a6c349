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
	viewer   state.Viewer
	notifier notifier
	stop     func()
}

// New makes a Service.
func New(viewer state.Viewer) *Service {
	stopped := make(chan struct{})
	return &Service{viewer: viewer, notifier: notifier{viewer: viewer, stopped: stopped}, stop: sync.OnceFunc(func() { close(stopped) })}
}

// Operations lists the API operations that the service runs, for each organization and for the region.
func (s *Service) Operations() (all []api.Handler) {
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
	case <-s.notifier.stopped:
		return true
	default:
		return false
	}
}

const defaultSize = 200

// PositionedEvent is an event with its position in the feed.
type PositionedEvent struct {
	api.Event
	Position directory.EventPosition
	Kind     directory.EventKind
}

// Page holds the events after a position in the feed.
type Page struct {
	Events []PositionedEvent
	Next   directory.EventPosition // from where to go on
	More   bool                    // there are further events already
	View   *state.View             // that was read
}

// List returns the events after a given one, of an organization or of the whole region. Errors: KindInvalid; KindGone if some of them have
// expired, and the caller must read a snapshot.
func (s *Service) List(ctx context.Context, call api.Call, in api.EventQuery) (api.Events, error) {
	after, err := s.ResolveCursor(ctx, call, in.After)
	if in.Last > 0 {
		after, err = s.positionBeforeLast(ctx, call, in.Last)
	}
	if err != nil {
		return api.Events{}, err
	}
	if in.Logs && !call.HasScope(logsPermission) {
		return api.Events{}, directory.Errorf(directory.KindForbidden, "logs", "the logs want the right %s", logsPermission)
	}
	page, err := s.ReadAfter(ctx, call, after, ReadOptions{cmp.Or(in.Size, defaultSize), in.Logs, time.Duration(in.Wait) * time.Second})
	return api.Events{Events: collections.Map(page.Events, func(e PositionedEvent) api.Event { return e.Event }), Next: Cursor(page.Next), More: page.More}, err
}

const logsPermission = "logs:read"

// Words in place of an event's id.
const (
	cursorLatest = "latest" // the newest event
	cursorOldest = "oldest" // the position before the oldest event that is kept
)

// ResolveCursor returns the position that an id stands for. Errors: KindInvalid.
func (s *Service) ResolveCursor(ctx context.Context, call api.Call, id string) (directory.EventPosition, error) {
	switch id {
	case cursorLatest:
		return s.positionBeforeLast(ctx, call, 0)
	case cursorOldest:
		return s.ExpiredPosition(ctx, call)
	}
	return ParseCursor(id)
}

// positionBeforeLast returns the position before the last n events.
func (s *Service) positionBeforeLast(ctx context.Context, call api.Call, n int) (directory.EventPosition, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return directory.EventPosition{}, err
	}
	feed, err := findFeed(view, call)
	if err != nil {
		return directory.EventPosition{}, err
	}
	return feed.EventsBefore(n), nil
}

// ReadOptions selects events.
type ReadOptions struct {
	Size int           // at most so many
	Logs bool          // also rows of the logs
	Wait time.Duration // for an event, if there is none
}

// ReadAfter returns the events after a position. Errors: see List.
func (s *Service) ReadAfter(ctx context.Context, call api.Call, after directory.EventPosition, opts ReadOptions) (Page, error) {
	deadline := time.Now().Add(opts.Wait)
	for freshness := state.Confirmed(); ; freshness = state.Local() {
		view, err := s.viewer.View(ctx, freshness)
		if err != nil {
			return Page{}, err
		}
		page, err := readPage(view, call, after, opts)
		if err != nil || len(page.Events) > 0 || !s.notifier.wait(ctx, view.Seq(), time.Until(deadline)) {
			return page, err
		}
	}
}

func (s *Service) getSnapshot(_ context.Context, call api.Call, _ api.None) (api.Download, error) {
	return api.Download{Write: func(ctx context.Context, to io.WriteCloser) error {
		lines := json.NewEncoder(to)
		return s.Snapshot(ctx, call, func(event api.Event) error { return lines.Encode(event) })
	}}, nil
}

// Snapshot yields an organization, or the whole region, as the events that would create it. The last event has the type snapshot.end, and its
// id is the position from which to read the feed.
func (s *Service) Snapshot(ctx context.Context, call api.Call, emit func(api.Event) error) error {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	rows, err := findFeed(view, call)
	if err != nil {
		return err
	}
	organizations := view.Organizations()
	if call.Organization != "" {
		o, _ := ledger.FindOrganization(view, call)
		organizations = slices.Values([]*state.Organization{o})
	}
	for o := range organizations {
		for event := range expandRows(view, call.Attributes, slices.Values(feed.Snapshot(o, view.At())), directory.EventPosition{}) {
			event.ID = ""
			if err := cmp.Or(ctx.Err(), emit(event.Event)); err != nil {
				return err
			}
		}
	}
	return emit(api.Event{Type: "snapshot.end", ID: Cursor(rows.EventsBefore(0)), Time: view.At().UTC(), Organization: call.Organization})
}

// ParseCursor reads the id of an event, also one of EarlyID; "" is the beginning. Errors: KindInvalid.
func ParseCursor(text string) (directory.EventPosition, error) {
	if text == "" {
		return directory.EventPosition{}, nil
	}
	text, _, _ = strings.Cut(text, earlySeparator)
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
	return directory.FormatPair(p.Seq, p.Ordinal) + "." + strconv.FormatInt(int64(p.At), 36)
}

// EarlyID returns the id of an event's early copy, for a receiver that has all events up to a position. With the event's own id, the receiver
// would later drop the event as a duplicate. The id stands for that position, so a reader that continues from it misses nothing.
func EarlyID(upTo, event directory.EventPosition) string {
	return Cursor(upTo) + earlySeparator + Cursor(event)
}

const earlySeparator = "~"

// eventFeed are the feed of an organization or of the region.
type eventFeed interface {
	Events(after directory.EventPosition) iter.Seq[*directory.EventRow]
	HasEvent(at directory.EventPosition) bool
	EventsBefore(n int) directory.EventPosition
	EventsDroppedUpTo() directory.EventPosition
}

// findFeed finds the feed that a caller asks for.
func findFeed(view *state.View, call api.Call) (eventFeed, error) {
	if call.Organization == "" {
		return view, nil
	}
	return ledger.FindOrganization(view, call)
}

func readPage(view *state.View, call api.Call, after directory.EventPosition, opts ReadOptions) (page Page, err error) {
	if move := view.Move(directory.OrganizationID(call.Organization)); move.State == directory.MoveLeft && after.Seq < move.Version {
		last := move.Event()
		return Page{Events: slices.Collect(expandRows(view, call.Attributes, slices.Values([]*directory.EventRow{last}), after)), Next: last.EventPosition, View: view}, nil
	}
	feed, err := findFeed(view, call)
	if err != nil {
		return page, err
	}
	lost := feed.EventsDroppedUpTo()
	o, isOrganization := feed.(*state.Organization)
	if !feed.HasEvent(after) && after != lost && !isLogPosition(view, o, after) || after.Before(lost) {
		return page, directory.Errorf(directory.KindGone, "after",
			"events after this place are not kept any more, or the region was restored from a backup: read a snapshot and go on from its end")
	}
	page.Next, page.View = after, view
	merged := merger{after: after, size: opts.Size + 1}
	merged.add(expandRows(view, call.Attributes, feed.Events(after), after))
	if opts.Logs && isOrganization {
		merged.addLogs(o, after.Seq)
	} else if opts.Logs {
		merged.addAllLogs(view)
	}
	page.More, page.Events = len(merged.events) > opts.Size, merged.events[:min(len(merged.events), opts.Size)]
	if last := len(page.Events) - 1; last >= 0 {
		page.Next = page.Events[last].Position
	}
	return page, nil
}

// Wait waits until the ledger has passed a seq, or until the timeout.
func (s *Service) Wait(ctx context.Context, seq uint64, timeout time.Duration) {
	s.notifier.wait(ctx, seq, timeout)
}

// ExpiredPosition returns the position up to which events have expired.
func (s *Service) ExpiredPosition(ctx context.Context, call api.Call) (directory.EventPosition, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return directory.EventPosition{}, err
	}
	feed, err := findFeed(view, call)
	if err != nil {
		return directory.EventPosition{}, err
	}
	return feed.EventsDroppedUpTo(), nil
}
