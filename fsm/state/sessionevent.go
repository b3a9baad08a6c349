package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/packed"
	"domicile/fsm/tree"
)

// From v0.41 on, session.ended events are kept in a packed log with its own limit. They far outnumber all other events, and would
// otherwise evict them. Readers see one feed.

var sessionEventFormat = &packed.Format[directory.EventRow]{
	Position: func(row *directory.EventRow) (*uint64, *uint32, *directory.Time) {
		return &row.Seq, &row.Ordinal, &row.At
	},
	Fields: func(f *packed.Fields, row *directory.EventRow) {
		f.Group(func() {
			packed.Text(f, &row.Actor)
			packed.Text(f, &row.Request)
		})
		packed.UniqueText(f, &row.ID)
		packed.Text(f, &row.Name)
		packed.Text(f, &row.Reference)
	},
}

var sessionEventLog = logKind{
	name: "ends of sessions", of: func(o *Organization) *packed.Log { return &o.feed.sessions }, format: sessionEventFormat,
	retention: func(s *directory.Settings, users int) directory.Retention {
		limits := s.FeedLimits(users)
		return directory.Retention{Rows: limits.Sessions, Age: limits.Age}
	},
	checkRows: func(_ *checker, o *Organization) error { return sessionEventFormat.Check(&o.feed.sessions, nil) },
	dropFirst: (*State).dropFirstSessionEvent,
}

// addSessionEvents adds the session.ended events among one command's rows, and returns the other rows.
func (s *State) addSessionEvents(o *Organization, rows []*directory.EventRow) []*directory.EventRow {
	others := rows[:0]
	for _, row := range rows {
		if row.Kind == directory.SessionEnded {
			sessionEventFormat.Append(&o.feed.sessions, row, false)
		} else {
			others = append(others, row)
		}
	}
	if added := len(rows) - len(others); added > 0 {
		last, _ := o.feed.sessions.Last()
		s.addToIndex(sessionIndex, o, last)
		sessionEventLog.trim(s, o, directory.Immediately, 2*added)
	}
	return others
}

func (s *State) dropFirstSessionEvent(o *Organization) {
	o.feed.sessionsDroppedUpTo, _ = o.feed.sessions.First()
	s.countPruned(o, directory.SessionEnded.String(), o.feed.sessionsDroppedUpTo, o.feed.sessionsDroppedUpTo)
	o.feed.sessions.DropFirst()
	s.sessionsDroppedUpTo = laterOf(s.sessionsDroppedUpTo, o.feed.sessionsDroppedUpTo)
}

// dropIndexedSessionEvents drops the events up to a row of the region's index, from the organization that the row refers to.
func (s *State) dropIndexedSessionEvents(upTo packed.Position) {
	for row := range indexFormat.OldestFirst(packed.At(upTo), s.indexes[sessionIndex]) {
		for _, found := range slices.Collect(s.organizationsWithHash(row.organization)) {
			o, _ := s.WritableOrganization(found.record.ID)
			for first, ok := o.feed.sessions.First(); ok && !upTo.Before(first); first, ok = o.feed.sessions.First() {
				s.dropFirstSessionEvent(o)
			}
			s.updateHistoryStats(o)
		}
	}
}

// sessionEvents iterates over the organization's session.ended events that a query selects.
func (o *Organization) sessionEvents(q LogQuery, isNewestFirst bool) iter.Seq[*directory.EventRow] {
	return tree.MapWhile(sessionEventFormat.Read(q, isNewestFirst, o.feed.sessions), func(row *directory.EventRow) (*directory.EventRow, bool) {
		row.Kind, row.Organization = directory.SessionEnded, o.record.ID
		return row, true
	})
}

// sessionEvents is like the method of Organization, for the region's feed. The query may set only From, and Before at the start
// of a command. A placeholder stands for the events of a deleted organization.
func (t *tables) sessionEvents(q LogQuery, isNewestFirst bool) iter.Seq[*directory.EventRow] {
	return func(yield func(*directory.EventRow) bool) {
		from := q.From // advances, so that a reader gets no event twice if two hashes collide
		for row := range indexFormat.Read(q, isNewestFirst, t.indexes[sessionIndex]) {
			own := LogQuery{From: laterOf(from, packed.Position{Seq: row.Seq}), Before: packed.Successor(row.Position)}
			isEmpty := true
			for o := range t.organizationsWithHash(row.organization) {
				for event := range o.sessionEvents(own, isNewestFirst) {
					if isEmpty = false; !yield(event) {
						return
					}
				}
			}
			if isEmpty && !yield(&directory.EventRow{EventPosition: row.Position}) {
				return
			}
			if !isNewestFirst {
				from = own.Before
			}
		}
	}
}

// hasRowOfCommand reports whether a log has a row from the command that produced the given position.
func hasRowOfCommand(l *packed.Log, at directory.EventPosition) bool {
	first, ok := l.FirstFrom(packed.Position{Seq: at.Seq})
	return ok && first.Seq == at.Seq && first.At == at.At
}

func laterOf(a, b directory.EventPosition) directory.EventPosition {
	if a.Before(b) {
		return b
	}
	return a
}
