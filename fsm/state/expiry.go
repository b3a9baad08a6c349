package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// Limits on the work of one log entry. Sweeping an organization encodes a segment of each of its logs again.
const (
	maxSweptOrganizations = 8
	maxSweptRows          = 8192
)

// historyExpiry returns when the first row of an organization's logs and feed expires.
func (t *tables) historyExpiry(o *Organization) directory.Time {
	expiry := directory.Never
	if oldest, ok := o.events.rows.Min(); ok {
		expiry = oldest.at + t.settings.FeedLimits(0).Age
	}
	for i := range allLogs {
		expiry = min(expiry, allLogs[i].expiry(o, t.settings))
	}
	return expiry
}

// firstOverdueOrganization returns the organization whose history has waited longest for a sweep.
func (t *tables) firstOverdueOrganization(now directory.Time) (directory.OrganizationID, bool) {
	first, ok := t.history.byExpiry.Min()
	return first.id, ok && first.key <= now-directory.ExpiryDelay
}

// hasExpiredHistory reports whether a sweep would drop log rows or events that have waited long enough.
func (t *tables) hasExpiredHistory(now directory.Time) bool {
	if t.level < levels.V0_41 {
		return false
	}
	_, organization := t.firstOverdueOrganization(now)
	_, event := t.firstExpiredOutlivingEvent(now - directory.ExpiryDelay)
	return organization || event
}

// sweepHistory drops expired log rows and events, also of organizations that nobody writes to. Before v0.41, only a write to a log
// trims it.
func (s *State) sweepHistory() {
	if s.level < levels.V0_41 {
		return
	}
	s.updateHistoryIndex()
	rows, now := maxSweptRows, s.retentionTime(s.at)
	for range maxSweptOrganizations {
		id, ok := s.firstOverdueOrganization(now)
		if !ok || rows == 0 {
			break
		}
		o, _ := s.WritableOrganization(id)
		rows -= s.trimEvents(o, rows)
		for i := range allLogs {
			rows -= allLogs[i].trim(s, o, now, rows)
		}
		o.compactHistory() // This is most of the work. The ends of sessions contain only IDs, and go with their whole segment.
		s.updateHistoryStats(o)
	}
	s.trimRegionIndexes()
}

// sweepByErasing is sweepExpired for a table whose records end with an erasure. From v0.41 on, the logs can be so long that the
// sweep is limited by its work. That is estimated from counts of rows, because segments may differ between nodes.
func sweepByErasing[P any](s *State, t *table[P], erase func(*Organization, P)) {
	if s.level < levels.V0_41 {
		sweepExpired(s, t, erase)
		return
	}
	// A unit of work is to decode or encode one segment. An erasure reads the open segments, tests the filters of the others, and
	// encodes at most one segment for each row that it removes.
	const maxOpenSegments, rowsPerSegment, filteredRowsPerUnit = 6, 128, 50_000
	for work := 0; work < maxSweep; {
		record, ok := t.firstExpiredRecord(&s.tables, s.at)
		if !ok {
			return
		}
		o, _ := s.WritableOrganization(t.organization(record))
		before := o.historyRows()
		erase(o, record)
		work += 1 + min(before/rowsPerSegment, maxOpenSegments) + before/filteredRowsPerUnit + before - o.historyRows()
	}
}
