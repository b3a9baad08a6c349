package events

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"slices"
	"sync"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
)

// Service reads the event feed. It is safe for concurrent use. Its errors are of type *directory.Error.
type Service struct {
	viewer   state.Viewer
	notifier notifier
	stop     func()
}

// New returns a Service that reads from viewer.
func New(viewer state.Viewer) *Service {
	stopped := make(chan struct{})
	return &Service{
		viewer: viewer, notifier: notifier{viewer: viewer, stopped: stopped}, stop: sync.OnceFunc(func() { close(stopped) }),
	}
}

// Operations returns the API operations that the service implements, both for organizations and for the region.
func (s *Service) Operations() (all []api.Handler) {
	for _, do := range []api.EventOperations{api.Do.EventOperations, api.Do.Region.EventOperations} {
		all = append(all, api.Bind(do.ListEvents, s.List), api.Bind(do.GetSnapshot, s.getSnapshot),
			api.Bind(do.GetEventSource, s.getFeedSource))
	}
	return all
}

// Stop wakes all waiting readers, so that long polls do not delay the node's shutdown.
func (s *Service) Stop() { s.stop() }

// IsStopped reports whether Stop was called.
func (s *Service) IsStopped() bool {
	select {
	case <-s.notifier.stopped:
		return true
	default:
		return false
	}
}

const defaultSize = 200

// PositionedEvent is an event together with its position in the feed.
type PositionedEvent struct {
	api.Event
	Position directory.EventPosition
	Kind     directory.EventKind

	// The row behind a log event, from which a log stream adds details.
	AuditRow  *directory.AuditRow
	SignInRow *directory.SignIn
}

// Page holds the events after a position in the feed.
type Page struct {
	Events []PositionedEvent
	Next   directory.EventPosition // position at which the next page starts
	More   bool                    // more events are available now
	View   *state.View             // view that the events were read from
}

// List returns the events after a cursor, for one organization or the whole region. It returns KindGone if some of
// those events have expired, in which case the caller must read a snapshot.
func (s *Service) List(ctx context.Context, call api.Call, in api.EventQuery) (api.Events, error) {
	sessions := SessionsRequired
	if in.SkipSessions {
		sessions = SessionsOmitted
	}
	after, err := s.ResolveCursor(ctx, call, in.After, sessions)
	if in.Last > 0 {
		after, err = s.findPositionBeforeLastEvents(ctx, call, in.Last, sessions)
	}
	if err != nil {
		return api.Events{}, err
	}
	if in.Logs && !call.HasScope(logsPermission) {
		return api.Events{}, directory.Errorf(directory.KindForbidden, "logs",
			"reading logs requires the %s permission", logsPermission)
	}
	page, err := s.ReadAfter(ctx, call, after, ReadOptions{
		Size: cmp.Or(in.Size, defaultSize), Logs: in.Logs, Wait: time.Duration(in.Wait) * time.Second, Sessions: sessions,
	})
	if in.SkipSessions {
		page.Events = slices.DeleteFunc(page.Events, func(e PositionedEvent) bool { return e.Kind == directory.SessionEnded })
	}
	return api.Events{
		Events: collections.Map(page.Events, func(e PositionedEvent) api.Event { return e.Event }),
		Next:   FormatCursor(page.Next),
		More:   page.More,
	}, err
}

const logsPermission = "logs:read"

// Keywords that can be used instead of an event ID.
const (
	cursorLatest = "latest" // the newest event
	CursorOldest = "oldest" // the position after which the feed is complete
)

// ResolveCursor converts an event ID, or the keyword "latest" or "oldest", to a position.
func (s *Service) ResolveCursor(ctx context.Context, call api.Call, id string, sessions SessionInterest) (directory.EventPosition, error) {
	switch id {
	case cursorLatest:
		return s.findPositionBeforeLastEvents(ctx, call, 0, sessions)
	case CursorOldest:
		feed, err := s.readFeed(ctx, call)
		return completeAfter(feed, sessions), err
	}
	return ParseCursor(id)
}

// findPositionBeforeLastEvents returns the position before the last n events.
func (s *Service) findPositionBeforeLastEvents(
	ctx context.Context, call api.Call, n int, sessions SessionInterest,
) (directory.EventPosition, error) {
	feed, err := s.readFeed(ctx, call)
	if err != nil {
		return directory.EventPosition{}, err
	}
	if sessions == SessionsOmitted && n > 0 {
		feed = feed.WithoutSessions()
	}
	return feed.PositionBeforeLast(n), nil
}

// ReadOptions controls which events are read and how long to wait for them.
type ReadOptions struct {
	Size int           // maximum number of events
	Logs bool          // include log rows
	Wait time.Duration // how long to wait if there are no events yet

	Sessions SessionInterest
	// StoredCursor means that the position comes from the ledger, so a restore of the region cannot have lost it.
	StoredCursor bool
	// AcceptsGaps reads whatever is left after any past position. It is for log streams, whose losses the ledger counts.
	AcceptsGaps bool
}

// SessionInterest says what a reader needs of the ends of sessions, which have their own limit.
type SessionInterest uint8

// The kinds of interest.
const (
	SessionsRequired SessionInterest = iota // the reader gets KindGone if one was dropped
	SessionsOptional                        // a webhook gets those that are left, so that its cursor keeps up with the feed
	SessionsOmitted                         // the reader gets only those from before v0.41, which are among the other events
)

// ReadAfter returns a page of the events after a position. It returns the same errors as List.
func (s *Service) ReadAfter(ctx context.Context, call api.Call, after directory.EventPosition, opts ReadOptions) (Page, error) {
	deadline, watch := time.Now().Add(opts.Wait), s.Watch(directory.OrganizationID(call.Organization))
	defer watch.Close()
	for freshness := state.Confirmed(); ; freshness = state.Local() {
		view, err := s.viewer.View(ctx, freshness)
		if err != nil {
			return Page{}, err
		}
		page, err := readPage(view, call, after, opts)
		if err != nil || len(page.Events) > 0 || !watch.wait(ctx, time.Until(deadline), s.notifier.stopped) {
			return page, err
		}
	}
}

// Find returns the event at a position, if the feed still has it.
func Find(view *state.View, call api.Call, at directory.EventPosition) (PositionedEvent, bool) {
	before := directory.EventPosition{Seq: at.Seq, Ordinal: at.Ordinal - 1}
	if at.Ordinal == 0 {
		before.Seq--
	}
	if feed, err := findFeed(view, call); err == nil {
		for event := range rowsToEvents(view, call.Attributes, feed.After(before), before) {
			return event, event.Position == at
		}
	}
	return PositionedEvent{}, false
}

func (s *Service) getSnapshot(_ context.Context, call api.Call, _ api.None) (api.Download, error) {
	return api.Download{Write: func(ctx context.Context, to io.WriteCloser) error {
		lines := json.NewEncoder(to)
		return s.EmitSnapshot(ctx, call, func(event api.Event) error { return lines.Encode(event) })
	}}, nil
}

// EmitSnapshot emits the events that would recreate the current state of an organization or of the whole region. The last
// event has the type snapshot.end. The caller can use that event's ID as the cursor to continue reading the feed.
func (s *Service) EmitSnapshot(ctx context.Context, call api.Call, emit func(api.Event) error) error {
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
		for event := range rowsToEvents(view, call.Attributes, slices.Values(feed.SnapshotEvents(o, view.Level(), view.Timestamp())),
			directory.EventPosition{}) {
			event.ID = ""
			if err := cmp.Or(ctx.Err(), emit(event.Event)); err != nil {
				return err
			}
		}
	}
	return emit(api.Event{
		Type:         "snapshot.end",
		ID:           FormatCursor(rows.PositionBeforeLast(0)),
		Time:         view.Timestamp().UTC(),
		Organization: call.Organization,
	})
}

// findFeed returns the feed of the call's organization, or the region's feed if the call has no organization.
func findFeed(view *state.View, call api.Call) (state.Feed, error) {
	if call.Organization == "" {
		return view.Feed(), nil
	}
	o, err := ledger.FindOrganization(view, call)
	if err != nil {
		return state.Feed{}, err
	}
	return o.Feed(), nil
}

// readFeed is like findFeed, for a confirmed view.
func (s *Service) readFeed(ctx context.Context, call api.Call) (state.Feed, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return state.Feed{}, err
	}
	return findFeed(view, call)
}

func readPage(view *state.View, call api.Call, after directory.EventPosition, opts ReadOptions) (page Page, err error) {
	if move := view.LatestMove(directory.OrganizationID(call.Organization)); move.State == directory.MoveLeft &&
		after.Seq < move.Version {
		last := move.FinalEvent()
		return Page{
			Events: slices.Collect(rowsToEvents(view, call.Attributes, slices.Values([]*directory.EventRow{last}),
				after)), Next: last.EventPosition, View: view,
		}, nil
	}
	feed, err := findFeed(view, call)
	if err != nil {
		return page, err
	}
	o, _ := view.Organization(directory.OrganizationID(call.Organization))
	isAccepted := opts.AcceptsGaps && after.Seq <= view.Seq()
	if !isAccepted && !canResume(feed, after, opts.Sessions, func() bool { return isLogPosition(view, o, after, opts.StoredCursor) }) {
		return page, directory.Errorf(directory.KindGone, "after",
			"the cursor is no longer valid because the events that follow it have expired, a large organization has arrived or been restored, or the region was restored from a backup. Fetch a snapshot and resume from the snapshot's last event ID")
	}
	page.Next, page.View = after, view
	merged := eventMerger{after: after, size: opts.Size + 1}
	if opts.Sessions == SessionsOmitted {
		feed = feed.WithoutSessions()
	}
	merged.add(rowsToEvents(view, call.Attributes, feed.After(after), after))
	if opts.Logs {
		merged.addLogsOf(view, o)
	}
	page.More, page.Events = len(merged.events) > opts.Size, merged.events[:min(len(merged.events), opts.Size)]
	if last := len(page.Events) - 1; last >= 0 {
		page.Next = page.Events[last].Position
	} else if opts.Sessions == SessionsOmitted && !opts.Logs {
		page.Next = feed.PositionBeforeLast(0) // The cursor may be the end of a session, which is not valid for as long.
	}
	return page, nil
}
