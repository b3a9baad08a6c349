package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// feed is an organization's part of the change feed.
type feed struct {
	deletions   tree.Of[*directory.EventRow] // of those that tell that a user or group was deleted, by (number, position)
	size        int                          // as of EventRow.Size
	droppedUpTo directory.EventPosition      // what came up to here is not kept any more
}

func newFeed() feed {
	return feed{deletions: tree.New(func(a, b *directory.EventRow) bool {
		return a.Number < b.Number || a.Number == b.Number && lessEvent(a, b)
	})}
}

func lessEvent(a, b *directory.EventRow) bool { return a.EventPosition.Before(b.EventPosition) }

// events are rows of the feed by position: those of an organization, or of the whole region.
type events struct{ rows tree.Of[*directory.EventRow] }

// Events iterates over the rows, from the one that holds the first event after a position: that may be the position's own, which tells of
// more people.
func (e *events) Events(after directory.EventPosition) iter.Seq[*directory.EventRow] {
	return func(yield func(*directory.EventRow) bool) {
		pivot := &directory.EventRow{EventPosition: after}
		if row, ok := e.rows.Last(pivot); ok && after.Before(row.LastPosition()) && !yield(row) {
			return
		}
		for row := range tree.From(e.rows, pivot) {
			if after.Before(row.EventPosition) && !yield(row) {
				return
			}
		}
	}
}

// HasEvent reports whether there still is an event of the same command as that at a place.
func (e *events) HasEvent(at directory.EventPosition) bool {
	row, ok := e.rows.Last(&directory.EventRow{EventPosition: at})
	return ok && row.Seq == at.Seq && row.At == at.At
}

// EventsBefore returns the place before the last n events of an organization.
func (o *Organization) EventsBefore(n int) directory.EventPosition {
	return o.positionBeforeLast(n, o.feed.droppedUpTo)
}

// EventsBefore is the same for the whole region.
func (t *tables) EventsBefore(n int) directory.EventPosition {
	return t.positionBeforeLast(n, t.EventsDroppedUpTo())
}

func (e *events) positionBeforeLast(n int, droppedUpTo directory.EventPosition) directory.EventPosition {
	for row := range e.rows.Backwards() {
		if n <= 0 {
			return row.LastPosition()
		}
		if n -= row.EventCount(); n < 0 {
			return row.PositionOf(-n - 1)
		}
	}
	return droppedUpTo
}

// EventsDroppedUpTo is the position up to which events are not kept any more.
func (o *Organization) EventsDroppedUpTo() directory.EventPosition { return o.feed.droppedUpTo }

// EventsDroppedUpTo is the newest position up to which events of some organization are not kept any more.
func (t *tables) EventsDroppedUpTo() directory.EventPosition {
	latest := t.eventsSwept
	for o := range t.Organizations() {
		if latest.Before(o.feed.droppedUpTo) {
			latest = o.feed.droppedUpTo
		}
	}
	return latest
}

// MarkEventsDropped says that the feed lacks what happened up to a position.
func (o *Organization) MarkEventsDropped(upTo directory.EventPosition) { o.feed.droppedUpTo = upTo }

// BeginFeed lets the feed begin after a command: what was there before it is in no event.
func (s *State) BeginFeed(seq uint64) {
	for _, found := range slices.Collect(s.Organizations()) {
		o, _ := s.Write(found.record.ID)
		o.feed.droppedUpTo = directory.EventPosition{Seq: seq, At: s.at}
		o.changes = s.changesOf(o.record.ID)
	}
}

// IDsByNumber finds the id of a user or group, and a user's reference id. It also finds a deleted one that the feed still mentions.
func (o *Organization) IDsByNumber(n directory.Number) (id directory.ResourceID, reference string, ok bool) {
	if user, ok := o.UserByNumber(n); ok {
		return user.ID, o.ReferenceID(directory.ReferenceUser, string(user.ID)), true
	}
	if group, ok := o.GroupByNumber(n); ok {
		return group.ID, "", true
	}
	for row := range tree.From(o.feed.deletions, &directory.EventRow{Number: n}) {
		return row.ID, row.Reference, row.Number == n
	}
	return "", "", false
}

// AddEvents adds what the feed tells of the changes of an organization, and forgets them; o is nil when it is gone.
func (s *State) AddEvents(o *Organization, rows []*directory.EventRow) {
	for _, row := range rows {
		s.addEvent(o, row)
	}
	if o == nil {
		return
	}
	s.redactEvents(o, o.changes.Erased)
	s.trimEvents(o)
	o.changes.reset()
}

// addEvent puts a row where it belongs; o is nil when the organization is gone.
func (s *State) addEvent(o *Organization, row *directory.EventRow) {
	tree.Set(&s.events.rows, row)
	if o == nil || row.Kind.OutlivesOrganization() { // also if it is back
		return
	}
	tree.Set(&o.events.rows, row)
	o.feed.size += row.Size()
	if isDeletionEvent(row) {
		tree.Set(&o.feed.deletions, row)
	}
}

func (s *State) dropEvent(o *Organization, row *directory.EventRow) {
	tree.Delete(&s.events.rows, row)
	tree.Delete(&o.events.rows, row)
	o.feed.size -= row.Size()
	if isDeletionEvent(row) {
		tree.Delete(&o.feed.deletions, row)
	}
}

// replaceEventsWithPlaceholders leaves of the events of an organization that is deleted one place for each command, so that those who have read up to there
// can go on.
func (s *State) replaceEventsWithPlaceholders(o *Organization) {
	last := uint64(0)
	for row := range o.events.rows.All() {
		tree.Delete(&s.events.rows, row)
		if row.Seq != last {
			tree.Set(&s.events.rows, &directory.EventRow{EventPosition: row.EventPosition})
			last = row.Seq
		}
	}
}

// sweepEvents forgets organizations that were deleted, after as long as any event is kept.
func (s *State) sweepEvents() {
	retention, _ := s.settings.EventLimits()
	for {
		oldest, ok := s.events.rows.Min()
		if !ok || !oldest.Kind.OutlivesOrganization() || s.at < oldest.At+retention {
			return
		}
		tree.Delete(&s.events.rows, oldest)
		if s.level >= wire.TenthLevel && oldest.Organization != "" { // Rows without an organization only hold a position.
			s.eventsSwept = oldest.EventPosition
		}
	}
}

// trimEvents brings the feed back within its bounds.
func (s *State) trimEvents(o *Organization) {
	retention, maxSize := s.settings.EventLimits()
	for {
		oldest, ok := o.events.rows.Min()
		if !ok || o.feed.size <= maxSize && s.at < oldest.At+retention {
			return
		}
		s.dropEvent(o, oldest)
		o.feed.droppedUpTo = oldest.LastPosition()
	}
}

// trimInterval is after how many commands the events of all organizations are added up.
const trimInterval = 256

// trimAllEvents drops the oldest events of the cluster while there are too many.
func (s *State) trimAllEvents() {
	if s.seq%trimInterval != 0 || s.level < wire.SeventhLevel {
		return
	}
	_, maxSize := s.settings.EventLimits()
	excess := -maxSize * directory.MaxFullFeeds
	for o := range s.Organizations() {
		excess += o.feed.size
	}
	var oldest []*directory.EventRow
	for row := range s.events.rows.All() {
		if excess <= 0 || len(oldest) == 64*trimInterval { // in parts, if the bound was lowered
			break
		}
		if row.Organization != "" && !row.Kind.OutlivesOrganization() {
			oldest, excess = append(oldest, row), excess-row.Size()
		}
	}
	for _, row := range oldest {
		if o, ok := s.Write(row.Organization); ok {
			s.dropEvent(o, row)
			o.feed.droppedUpTo = row.LastPosition()
		}
	}
}

// isDeletionEvent reports whether a row tells that a user or group was deleted: later ones may still call it by its number.
func isDeletionEvent(row *directory.EventRow) bool {
	return row.Kind == directory.UserDeleted || row.Kind == directory.GroupDeleted
}

// redactEvents leaves of the events about people who are erased their places and ids.
func (s *State) redactEvents(o *Organization, erased []*directory.User) {
	if len(erased) == 0 {
		return
	}
	numbers := make(map[directory.Number]bool, len(erased))
	for _, user := range erased {
		numbers[user.Number] = true
	}
	var matching []*directory.EventRow
	for row := range o.events.rows.All() {
		if row.User != nil && numbers[row.Number] {
			matching = append(matching, row)
		}
	}
	for _, row := range matching {
		s.dropEvent(o, row)
		redacted := *row
		redacted.User, redacted.Phone = nil, nil
		s.addEvent(o, &redacted)
	}
}

func (c *checker) checkFeed(v *View, o *Organization) {
	size, deletions := 0, 0
	for row := range o.events.rows.All() {
		size += row.Size()
		if isDeletionEvent(row) {
			deletions++
			assertIndexed(c, "events about what is gone", o.feed.deletions, row)
		}
		assertIndexed(c, "events of the region", v.events.rows, row)
		c.assert(row.Seq <= v.seq && row.Organization == o.record.ID, "an event at %d is of the future or of another organization", row.Seq)
		c.assert(o.feed.droppedUpTo.Before(row.EventPosition), "an event at %d should be gone", row.Seq)
	}
	c.assertCount("size of the feed", o.feed.size, size)
	c.assertCount("events about what is gone", o.feed.deletions.Len(), deletions)
}
