package state

import (
	"iter"
	"math"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/packed"
	"domicile/fsm/tree"
)

// feed is an organization's part of the change feed.
type feed struct {
	size        int                     // sum of EventRow.Size over all events except those in sessions
	droppedUpTo directory.EventPosition // events up to this position have been discarded
	recent      recentEvents
	deletions   tree.Of[*event] // events about deleted users and groups, ordered by (number, position)

	// byUser has the events with a user's record, ordered like deletions. Only erasures use it, so they bring it up to date.
	byUser      tree.Of[*event]
	indexedUpTo directory.EventPosition

	sessions            packed.Log // see sessionEventLog
	sessionsDroppedUpTo directory.EventPosition
}

func newFeed() feed {
	return feed{deletions: tree.New(lessEventByNumber), byUser: tree.New(lessEventByNumber)}
}

func lessEventByNumber(a, b *event) bool {
	return a.number < b.number || a.number == b.number && lessEvent(a, b)
}

// events holds the feed rows of an organization or of the whole region, in position order.
type events struct{ rows tree.Of[*event] }

// feedLimits returns the limits on an organization's events. They grow with the organization from v0.41 on.
func (t *tables) feedLimits(o *Organization) directory.FeedLimits {
	if t.level < levels.V0_41 {
		return t.settings.FeedLimits(0)
	}
	return t.settings.FeedLimits(o.everCreated())
}

// FeedRowCount returns the number of rows in the organization's feed, without the ends of sessions.
func (o *Organization) FeedRowCount() int { return o.events.rows.Len() }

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
	for e := range eventsAbout(o.feed.deletions, n) {
		row := e.row()
		return row.ID, row.Reference, true
	}
	return "", "", false
}

func eventsAbout(index tree.Of[*event], n directory.Number) iter.Seq[*event] {
	return tree.TakeWhile(tree.From(index, &event{number: n}), func(e *event) bool { return e.number == n })
}

// isInUserIndex reports whether feed.byUser must have an event.
func (f *feed) isInUserIndex(e *event) bool {
	return e.user != nil && !f.indexedUpTo.Before(e.position())
}

// AddEvents appends an organization's new events to the feed, and then resets the organization's recorded changes. If
// the organization was deleted, o must be nil.
func (s *State) AddEvents(o *Organization, rows []*directory.EventRow) {
	if o != nil && s.level >= levels.V0_41 {
		rows = s.addSessionEvents(o, rows)
	}
	if o != nil && o.changes.Updates != nil {
		rows = s.addPreparedUpdates(o, rows)
	}
	for _, row := range s.skipOverflowingEvents(o, rows) {
		s.addEventRow(o, row)
	}
	if o == nil {
		return
	}
	s.redactEvents(o, o.changes.Erased)
	s.trimEvents(o, math.MaxInt)
	o.changes.reset()
}

// skipOverflowingEvents returns the new rows that fit into the organization's feed. If that is not all of them, it drops the feed's
// existing rows, so the result is the same as adding all rows and calling trimEvents.
func (s *State) skipOverflowingEvents(o *Organization, rows []*directory.EventRow) []*directory.EventRow {
	if o == nil || len(o.changes.Erased) > 0 { // An erasure changes the sizes of rows.
		return rows
	}
	room := s.feedLimits(o).Size
	last := len(rows) - 1 // the last row that does not fit
	for ; last >= 0 && rows[last].Size() <= room; last-- {
		room -= rows[last].Size()
	}
	if last < 0 || slices.ContainsFunc(rows, func(row *directory.EventRow) bool { return row.Kind.OutlivesOrganization() }) {
		return rows
	}
	if newest, ok := s.events.rows.Max(); ok && !newest.position().Before(rows[0].EventPosition) {
		return rows
	}
	for row := range o.events.rows.All() {
		s.countPrunedEvent(o, row)
		tree.Delete(&s.events.rows, row)
	}
	for _, row := range rows[:last+1] {
		s.countPruned(o, row.Kind.String(), row.EventPosition, row.LastPosition())
	}
	empty := newFeed()
	o.events.rows, o.feed.deletions, o.feed.byUser, o.feed.size = tree.New(lessEvent), empty.deletions, empty.byUser, 0
	o.feed.droppedUpTo = rows[last].LastPosition()
	return rows[last+1:]
}

// addEventRow adds a row to the region's feed and the organization's feed. If the organization was deleted, o must be nil.
func (s *State) addEventRow(o *Organization, row *directory.EventRow) {
	recent := &s.recentEvents
	if o != nil {
		recent = &o.feed.recent
	}
	s.addEvent(o, recent.newEvent(row))
}

func (s *State) addEvent(o *Organization, e *event) {
	tree.Append(&s.events.rows, e)
	if o == nil || e.common.Kind.OutlivesOrganization() {
		// Rows that outlive their organization belong only in the region's feed, even if the organization is recreated.
		return
	}
	tree.Append(&o.events.rows, e)
	o.feed.size += e.size()
	if e.isDeletion() {
		tree.Set(&o.feed.deletions, e)
	}
	if o.feed.isInUserIndex(e) {
		tree.Set(&o.feed.byUser, e)
	}
}

func (s *State) dropEvent(o *Organization, e *event) {
	tree.Delete(&s.events.rows, e)
	tree.Delete(&o.events.rows, e)
	o.feed.size -= e.size()
	if e.isDeletion() {
		tree.Delete(&o.feed.deletions, e)
	}
	if o.feed.isInUserIndex(e) {
		tree.Delete(&o.feed.byUser, e)
	}
}

// sweepDeletedOrganizationEvents removes the rows left behind by deleted organizations, once their retention period has passed.
func (s *State) sweepDeletedOrganizationEvents() {
	for {
		oldest, ok := s.firstExpiredOutlivingEvent(s.retentionTime(s.at))
		if !ok {
			return
		}
		tree.Delete(&s.events.rows, oldest)
		if s.level >= levels.V0_19 && oldest.common.Organization != "" {
			// Only real events count as swept. Placeholders have no organization and are skipped.
			s.eventsSwept = laterOf(s.eventsSwept, oldest.position())
		}
	}
}

func (t *tables) firstExpiredOutlivingEvent(now directory.Time) (*event, bool) {
	oldest, ok := t.events.rows.Min()
	return oldest, ok && oldest.common.Kind.OutlivesOrganization() && now >= oldest.at+t.settings.FeedLimits(0).Age
}

// trimEvents drops an organization's oldest events until its feed is within the age and size limits, and returns their number.
func (s *State) trimEvents(o *Organization, maxRows int) (rows int) {
	limits := s.feedLimits(o)
	var delivered directory.EventPosition
	for ; rows < maxRows; rows++ {
		oldest, ok := o.events.rows.Min()
		if !ok || o.feed.size <= limits.Size && s.retentionTime(s.at) < oldest.at+limits.Age {
			break
		}
		if rows == 0 {
			delivered = s.earliestStreamCursor(o)
		}
		if delivered.Before(oldest.lastPosition()) {
			s.countPrunedEvent(o, oldest)
		}
		s.dropEvent(o, oldest)
		o.feed.droppedUpTo = oldest.lastPosition()
	}
	return rows
}

// trimInterval is the number of commands between checks of the combined size of all feeds.
const trimInterval = 256

// trimRegionEvents drops the oldest events in the region if the total size of all feeds exceeds the limit.
func (s *State) trimRegionEvents() {
	if s.seq%trimInterval == 0 && s.level >= levels.V0_11 {
		s.dropExcessRegionEvents()
	}
}

func (s *State) dropExcessRegionEvents() {
	s.updateHistoryIndex()
	users := s.history.everCreated
	if s.level < levels.V0_41 {
		users = 0
	}
	excess := s.history.feedSize - s.settings.RegionFeedLimits(users).Size
	var oldest []*event
	for row := range s.events.rows.All() {
		if excess <= 0 || len(oldest) == 64*trimInterval { // Cap the work per call, in case the size limit was lowered.
			break
		}
		if row.common.Organization != "" && !row.common.Kind.OutlivesOrganization() {
			oldest, excess = append(oldest, row), excess-row.size()
		}
	}
	for _, row := range oldest {
		if o, ok := s.WritableOrganization(row.common.Organization); ok {
			s.countPrunedEvent(o, row)
			s.dropEvent(o, row)
			o.feed.droppedUpTo = row.lastPosition()
		}
	}
}

// isDeletion reports whether an event records the deletion of a user or group. Other events may still refer to that user or group
// by number.
func (e *event) isDeletion() bool {
	return e.common.Kind == directory.UserDeleted || e.common.Kind == directory.GroupDeleted
}

// redactEvents removes erased users' records and phone numbers from existing events. The events keep their positions
// and IDs.
func (s *State) redactEvents(o *Organization, erased []*directory.User) {
	if len(erased) == 0 {
		return
	}
	var added []*event
	for e := range tree.From(o.events.rows, eventAt(packed.Successor(o.feed.indexedUpTo))) {
		if o.feed.indexedUpTo = e.position(); e.user != nil {
			added = append(added, e)
		}
	}
	tree.Fill(&o.feed.byUser, added, func(e *event) uint64 { return uint64(e.number) })
	for _, user := range erased {
		for _, e := range slices.Collect(eventsAbout(o.feed.byUser, user.Number)) {
			s.dropEvent(o, e)
			s.addEvent(o, e.withoutUser())
		}
	}
}

func (c *checker) checkFeed(v *View, o *Organization) {
	size, deletions, indexed := 0, 0, 0
	for e := range o.events.rows.All() {
		size += e.size()
		if e.isDeletion() {
			deletions++
			assertIndexed(c, "deletion events", o.feed.deletions, e)
		}
		if o.feed.isInUserIndex(e) {
			indexed++
			assertIndexed(c, "events by user", o.feed.byUser, e)
		}
		assertIndexed(c, "events of the region", v.events.rows, e)
		c.assert(e.seq <= v.seq && e.common.Organization == o.record.ID,
			"the event at seq %d is ahead of the ledger's seq or belongs to another organization", e.seq)
		c.assert(o.feed.droppedUpTo.Before(e.position()), "an event at seq %d should have been dropped", e.seq)
	}
	c.assertCount("feed size", o.feed.size, size)
	c.assertCount("deletion events", o.feed.deletions.Len(), deletions)
	c.assertCount("events by user", o.feed.byUser.Len(), indexed)
	first, ok := o.feed.sessions.First()
	c.assert(!ok || o.feed.sessionsDroppedUpTo.Before(first), "the end of a session at seq %d should have been dropped", first.Seq)
}
