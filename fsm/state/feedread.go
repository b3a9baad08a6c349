package state

import (
	"iter"
	"math"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/packed"
	"domicile/fsm/tree"
	"domicile/internal/collections"
)

// Feed reads the events of an organization or of the whole region.
type Feed struct {
	// DroppedUpTo is the position of the newest discarded event. The ends of sessions have their own limit and position.
	DroppedUpTo, SessionsDroppedUpTo directory.EventPosition

	rows          tree.Of[*event]
	sessionLog    packed.Log // has a row for each command that ended sessions
	sessionEvents func(q LogQuery, isNewestFirst bool) iter.Seq[*directory.EventRow]
}

// Feed returns the organization's feed.
func (o *Organization) Feed() Feed {
	return Feed{o.feed.droppedUpTo, o.feed.sessionsDroppedUpTo, o.events.rows, o.feed.sessions, o.sessionEvents}
}

// Feed returns the region's feed.
func (v *View) Feed() Feed { return v.regionFeed() }

func (t *tables) regionFeed() Feed {
	return Feed{t.eventsDroppedUpTo(), t.sessionsDroppedUpTo, t.events.rows, t.indexes[sessionIndex], t.sessionEvents}
}

func (t *tables) eventsDroppedUpTo() directory.EventPosition {
	latest, _ := t.history.byDropped.Max()
	return laterOf(t.eventsSwept, latest.key)
}

// EndOfFeed returns the position after the last event in the region's feed.
func (s *State) EndOfFeed() directory.EventPosition {
	if last, ok := s.events.rows.Max(); ok && s.level < levels.V0_41 {
		return last.lastPosition() // even if a later event was dropped
	}
	s.updateHistoryIndex()
	return s.regionFeed().PositionBeforeLast(0)
}

// CompleteAfter returns the position after which the feed has every event.
func (f Feed) CompleteAfter() directory.EventPosition {
	return laterOf(f.DroppedUpTo, f.SessionsDroppedUpTo)
}

// WithoutSessions returns the feed without the ends of sessions. It keeps those from before v0.41, which are among the other events.
func (f Feed) WithoutSessions() Feed { return Feed{DroppedUpTo: f.DroppedUpTo, rows: f.rows} }

// After iterates over the rows that contain events after the given position. A row can contain events for many users, so the first
// row may also contain events at or before that position.
func (f Feed) After(after directory.EventPosition) iter.Seq[*directory.EventRow] {
	if last, ok := f.sessionLog.Last(); !ok || !after.Before(last) {
		return f.rowsAfter(after)
	}
	return tree.Merge(f.sessionEvents(LogQuery{From: packed.Successor(after)}, false), f.rowsAfter(after), func(a, b *directory.EventRow) bool {
		return a.Before(b.EventPosition)
	})
}

func (f Feed) rowsAfter(after directory.EventPosition) iter.Seq[*directory.EventRow] {
	return func(yield func(*directory.EventRow) bool) {
		pivot := eventAt(after)
		if e, ok := f.rows.LastAtOrBefore(pivot); ok && after.Before(e.lastPosition()) && !yield(e.row()) {
			return
		}
		for e := range tree.From(f.rows, pivot) {
			if after.Before(e.position()) && !yield(e.row()) {
				return
			}
		}
	}
}

// NewestBefore iterates, newest first, over the rows of some kinds whose first event is before the given position. The first row may
// also contain later events.
func (f Feed) NewestBefore(before directory.EventPosition, include func(directory.EventKind) bool) iter.Seq[*directory.EventRow] {
	// Most rows may be of other kinds, so they are skipped before they are expanded.
	included := collections.Filter(f.rows.BackwardsFrom(eventAt(before)), func(e *event) bool { return include(e.common.Kind) })
	rows := tree.MapWhile(included, func(e *event) (*directory.EventRow, bool) { return e.row(), true })
	if _, ok := f.sessionLog.Last(); ok && include(directory.SessionEnded) {
		endOfCommand := packed.Successor(packed.Position{Seq: before.Seq, Ordinal: math.MaxUint32})
		rows = tree.Merge(f.sessionEvents(LogQuery{Before: endOfCommand}, true), rows, func(a, b *directory.EventRow) bool {
			return b.Before(a.EventPosition)
		})
	}
	return collections.Filter(rows, func(row *directory.EventRow) bool { return row.Before(before) })
}

// Has reports whether the feed still contains any event from the command that produced the given position.
func (f Feed) Has(at directory.EventPosition) bool {
	e, ok := f.rows.LastAtOrBefore(eventAt(at))
	return ok && e.seq == at.Seq && e.at == at.At || hasRowOfCommand(&f.sessionLog, at)
}

// PositionBeforeLast returns the position just before the last n events. It never goes back past an event that was dropped, because
// a reader could not resume there.
func (f Feed) PositionBeforeLast(n int) directory.EventPosition {
	rows := tree.MapWhile(f.rows.Backwards(), func(e *event) (*directory.EventRow, bool) { return e.row(), true })
	if last, ok := f.sessionLog.Last(); ok && n == 0 {
		if e, ok := f.rows.Max(); ok {
			last = laterOf(last, e.lastPosition())
		}
		return laterOf(last, f.CompleteAfter())
	} else if ok {
		rows = tree.Merge(f.sessionEvents(LogQuery{}, true), rows, func(a, b *directory.EventRow) bool { return b.Before(a.EventPosition) })
	}
	for row := range rows {
		if n <= 0 {
			return laterOf(row.LastPosition(), f.CompleteAfter())
		}
		if n -= row.EventCount(); n < 0 {
			return laterOf(row.PositionOf(-n-1), f.CompleteAfter())
		}
	}
	return f.CompleteAfter()
}
