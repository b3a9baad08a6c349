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
	deletions   tree.Of[*directory.EventRow] // events about deleted users and groups, ordered by (number, position)
	size        int                          // sum of EventRow.Size over all events
	droppedUpTo directory.EventPosition      // events up to this position have been discarded
}

func newFeed() feed {
	return feed{deletions: tree.New(func(a, b *directory.EventRow) bool {
		return a.Number < b.Number || a.Number == b.Number && lessEvent(a, b)
	})}
}

func lessEvent(a, b *directory.EventRow) bool { return a.EventPosition.Before(b.EventPosition) }

// events holds the feed rows of an organization or of the whole region, in position order.
type events struct{ rows tree.Of[*directory.EventRow] }

// EventsAfter iterates over the rows that contain events after the given position. A row can contain events for many users,
// so the first row may also contain events at or before that position.
func (e *events) EventsAfter(after directory.EventPosition) iter.Seq[*directory.EventRow] {
	return func(yield func(*directory.EventRow) bool) {
		pivot := &directory.EventRow{EventPosition: after}
		if row, ok := e.rows.LastAtOrBefore(pivot); ok && after.Before(row.LastPosition()) && !yield(row) {
			return
		}
		for row := range tree.From(e.rows, pivot) {
			if after.Before(row.EventPosition) && !yield(row) {
				return
			}
		}
	}
}

// HasEvent reports whether the feed still contains any event from the command that produced the given position.
func (e *events) HasEvent(at directory.EventPosition) bool {
	row, ok := e.rows.LastAtOrBefore(&directory.EventRow{EventPosition: at})
	return ok && row.Seq == at.Seq && row.At == at.At
}

// PositionBeforeLastEvents returns the position just before the organization's last n events.
func (o *Organization) PositionBeforeLastEvents(n int) directory.EventPosition {
	return o.positionBeforeLast(n, o.feed.droppedUpTo)
}

// PositionBeforeLastEvents returns the position just before the region's last n events.
func (t *tables) PositionBeforeLastEvents(n int) directory.EventPosition {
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

// EventsDroppedUpTo returns the position up to which the organization's events have been discarded.
func (o *Organization) EventsDroppedUpTo() directory.EventPosition { return o.feed.droppedUpTo }

// EventsDroppedUpTo returns the position of the newest discarded event across all organizations.
func (t *tables) EventsDroppedUpTo() directory.EventPosition {
	latest := t.eventsSwept
	for o := range t.Organizations() {
		if latest.Before(o.feed.droppedUpTo) {
			latest = o.feed.droppedUpTo
		}
	}
	return latest
}

// MarkEventsDropped records that the feed is missing the events up to the given position.
func (o *Organization) MarkEventsDropped(upTo directory.EventPosition) { o.feed.droppedUpTo = upTo }

// BeginFeed starts the feed after the command with the given seq. There are no events for earlier changes.
func (s *State) BeginFeed(seq uint64) {
	for _, found := range slices.Collect(s.Organizations()) {
		o, _ := s.WritableOrganization(found.record.ID)
		o.feed.droppedUpTo = directory.EventPosition{Seq: seq, At: s.at}
		o.changes = s.changesOf(o.record.ID)
	}
}

// IDsByNumber returns the ID of the user or group with the given number. For a user, it also returns the reference ID.
// It finds deleted users and groups too, as long as the feed still mentions them.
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

// AddEvents appends an organization's new events to the feed, and then resets the organization's recorded changes. If
// the organization was deleted, o must be nil.
func (s *State) AddEvents(o *Organization, rows []*directory.EventRow) {
	for _, row := range s.skipOverflowingEvents(o, rows) {
		s.addEvent(o, row)
	}
	if o == nil {
		return
	}
	s.redactEvents(o, o.changes.Erased)
	s.trimEvents(o)
	o.changes.reset()
}

// skipOverflowingEvents returns the new rows that fit into the organization's feed. If that is not all of them, it drops the feed's
// existing rows, so the result is the same as adding all rows and calling trimEvents.
func (s *State) skipOverflowingEvents(o *Organization, rows []*directory.EventRow) []*directory.EventRow {
	if o == nil || len(o.changes.Erased) > 0 { // An erasure changes the sizes of rows.
		return rows
	}
	_, room := s.settings.EventLimits()
	last := len(rows) - 1 // the last row that does not fit
	for ; last >= 0 && rows[last].Size() <= room; last-- {
		room -= rows[last].Size()
	}
	if last < 0 || slices.ContainsFunc(rows, func(row *directory.EventRow) bool { return row.Kind.OutlivesOrganization() }) {
		return rows
	}
	if newest, ok := s.events.rows.Max(); ok && !lessEvent(newest, rows[0]) {
		return rows
	}
	for row := range o.events.rows.All() {
		tree.Delete(&s.events.rows, row)
	}
	o.events.rows, o.feed = tree.New(lessEvent), newFeed()
	o.feed.droppedUpTo = rows[last].LastPosition()
	return rows[last+1:]
}

// addEvent adds a row to the region's feed and the organization's feed. If the organization was deleted, o must be nil.
func (s *State) addEvent(o *Organization, row *directory.EventRow) {
	tree.Append(&s.events.rows, row)
	if o == nil || row.Kind.OutlivesOrganization() {
		// Rows that outlive their organization belong only in the region's feed, even if the organization is recreated.
		return
	}
	tree.Append(&o.events.rows, row)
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

// replaceEventsWithPlaceholders replaces the events of a deleted organization with one empty row per command. A
// consumer can then resume even if its cursor points to one of those events.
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

// sweepDeletedOrganizationEvents removes the rows left behind by deleted organizations, once their retention period has passed.
func (s *State) sweepDeletedOrganizationEvents() {
	retention, _ := s.settings.EventLimits()
	for {
		oldest, ok := s.events.rows.Min()
		if !ok || !oldest.Kind.OutlivesOrganization() || s.at < oldest.At+retention {
			return
		}
		tree.Delete(&s.events.rows, oldest)
		if s.level >= wire.Level10 && oldest.Organization != "" {
			// Only real events count as swept. Placeholders have no organization and are skipped.
			s.eventsSwept = oldest.EventPosition
		}
	}
}

// trimEvents drops an organization's oldest events until its feed is within the age and size limits.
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

// trimInterval is the number of commands between checks of the combined size of all feeds.
const trimInterval = 256

// trimRegionEvents drops the oldest events in the region if the total size of all feeds exceeds the limit.
func (s *State) trimRegionEvents() {
	if s.seq%trimInterval != 0 || s.level < wire.Level7 {
		return
	}
	_, maxSize := s.settings.EventLimits()
	excess := -maxSize * directory.MaxFullFeeds
	for o := range s.Organizations() {
		excess += o.feed.size
	}
	var oldest []*directory.EventRow
	for row := range s.events.rows.All() {
		if excess <= 0 || len(oldest) == 64*trimInterval { // Cap the work per call, in case the size limit was lowered.
			break
		}
		if row.Organization != "" && !row.Kind.OutlivesOrganization() {
			oldest, excess = append(oldest, row), excess-row.Size()
		}
	}
	for _, row := range oldest {
		if o, ok := s.WritableOrganization(row.Organization); ok {
			s.dropEvent(o, row)
			o.feed.droppedUpTo = row.LastPosition()
		}
	}
}

// isDeletionEvent reports whether a row records the deletion of a user or group. Other rows may still refer to that
// user or group by number.
func isDeletionEvent(row *directory.EventRow) bool {
	return row.Kind == directory.UserDeleted || row.Kind == directory.GroupDeleted
}

// redactEvents removes erased users' records and phone numbers from existing events. The events keep their positions
// and IDs.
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
			assertIndexed(c, "deletion events", o.feed.deletions, row)
		}
		assertIndexed(c, "events of the region", v.events.rows, row)
		c.assert(row.Seq <= v.seq && row.Organization == o.record.ID,
			"the event at seq %d is ahead of the ledger's seq or belongs to another organization", row.Seq)
		c.assert(o.feed.droppedUpTo.Before(row.EventPosition), "an event at seq %d should have been dropped", row.Seq)
	}
	c.assertCount("feed size", o.feed.size, size)
	c.assertCount("deletion events", o.feed.deletions.Len(), deletions)
}
