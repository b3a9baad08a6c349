package events

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// eventMerger merges any number of sorted event sequences. It keeps only the first page of events after a given position.
type eventMerger struct {
	after  directory.EventPosition
	size   int
	events []PositionedEvent
}

// add merges one sequence of events into the page. The sequence must be sorted by position.
func (m *eventMerger) add(log iter.Seq[PositionedEvent]) {
	for row := range log {
		i := sort.Search(len(m.events), func(i int) bool { return row.Position.Before(m.events[i].Position) })
		if i == m.size {
			return
		}
		if m.after.Before(row.Position) {
			m.events = slices.Insert(m.events[:min(len(m.events), m.size-1)], i, row)
		}
	}
}

// isFullBefore reports whether the page is complete without the events of a seq and all later ones.
func (m *eventMerger) isFullBefore(seq uint64) bool {
	return len(m.events) == m.size && m.events[m.size-1].Position.Seq < seq
}

// addLogs adds the rows that a query selects from an organization's audit, sign-in and refusal logs.
func (m *eventMerger) addLogs(o *state.Organization, q state.LogQuery) {
	m.add(collections.MapSeq(o.FindOldestAuditRows(q), func(row *directory.AuditRow) PositionedEvent {
		return newAuditEvent(o.Record(), directory.OffsetAudit, row)
	}))
	m.add(collections.MapSeq(o.FindOldestSignIns(state.AnyOutcome, q), func(row *directory.SignIn) PositionedEvent {
		return newSignInEvent(o, row)
	}))
}

// addLogsOf adds the logs of an organization, or all logs if o is nil.
func (m *eventMerger) addLogsOf(view *state.View, o *state.Organization) {
	if o == nil {
		m.addAllLogs(view)
		return
	}
	m.addLogs(o, state.RowsFrom(m.after.Seq))
	tombstone := view.Tombstone(o.Record().ID)
	for i := range m.events {
		markIfRestored(&m.events[i], tombstone)
	}
}

func (m *eventMerger) addRegionLog(view *state.View) {
	m.add(collections.MapSeq(view.RegionAuditRowsFrom(m.after.Seq), func(row *directory.AuditRow) PositionedEvent {
		return newAuditEvent(new(directory.Organization), directory.OffsetRegionAudit, row)
	}))
}

// addAllLogs adds the region's audit log and the logs of all organizations.
func (m *eventMerger) addAllLogs(view *state.View) {
	m.addRegionLog(view)
	commands, isIndexed := view.OrganizationsWithLogRows(m.after.Seq)
	if !isIndexed {
		for o := range view.Organizations() {
			m.addLogs(o, state.RowsFrom(max(m.after.Seq, lastArrivalSeq(view, o, m.after.Seq))))
		}
		return
	}
	for seq, o := range commands {
		if m.isFullBefore(seq) {
			return
		}
		m.addLogs(o, state.RowsOfSeq(seq))
	}
}

// lastArrivalSeq returns the seq at which the organization last moved to this cluster, or 0 if that was before the given seq. Rows
// from before the move must be skipped, because their positions belong to another cluster.
func lastArrivalSeq(view *state.View, o *state.Organization, from uint64) uint64 {
	const event = "organization.arrived"
	if view.Tombstone(o.Record().ID).Arrived == 0 {
		return 0
	}
	for row := range o.FindAuditRows(state.LogQuery{From: directory.EventPosition{Seq: from}, Keys: state.TextKeys(event)}) {
		if row.Event == event {
			return row.Seq
		}
	}
	return 0
}

func newAuditEvent(org *directory.Organization, offset uint32, row *directory.AuditRow) PositionedEvent {
	event := newPositionedEvent(org, directory.EventPosition{Seq: row.Seq, Ordinal: offset + row.Ordinal, At: row.At}, api.Event{
		Type:  directory.TypeAudit + row.Event,
		Cause: &api.EventCause{Actor: row.Actor},
		Log:   &api.EventLog{Subject: row.Subject, Detail: row.Detail},
	})
	event.AuditRow = row
	return event
}

func newSignInEvent(o *state.Organization, row *directory.SignIn) PositionedEvent {
	event := api.Event{Type: directory.TypeSignIn, Log: &api.EventLog{
		Subject: cmp.Or(string(row.User), row.Email),
		Detail:  cmp.Or(row.ReasonCode(), row.Method.String()),
		Agent:   row.Agent,
		Address: row.Address,
	}}
	pos := directory.EventPosition{Seq: row.Seq, Ordinal: directory.OffsetSignIn + row.Ordinal, At: row.At}
	if row.IsRefusal() {
		event.Type, pos.Ordinal = directory.TypeRefusal, directory.OffsetRefusal+row.Ordinal
	}
	positioned := newPositionedEvent(o.Record(), pos, event)
	positioned.SignInRow = row
	return positioned
}

func newPositionedEvent(org *directory.Organization, pos directory.EventPosition, event api.Event) PositionedEvent {
	event.ID, event.Time, event.Organization, event.ReferenceID = FormatCursor(pos), pos.At.UTC(), string(org.ID), org.ReferenceID
	return PositionedEvent{Event: event, Position: pos}
}

// restoredRowTime is the time in a cursor that points to a log row from before the organization was deleted and restored.
//
// A restore recovers the log rows, but not the events that followed them. The ID of such a row therefore cannot be a cursor: its reader
// may have missed those events. A reader who pages through the restored rows has missed nothing, so it gets a different cursor.
func restoredRowTime(t *directory.Tombstone) directory.Time { return t.Deleted + 1 }

// markIfRestored changes the position, but not the ID, of a restored log row.
func markIfRestored(e *PositionedEvent, t *directory.Tombstone) {
	if e.Log != nil && e.Position.At <= t.Deleted {
		e.Position.At = restoredRowTime(t)
	}
}

// isLogPosition reports whether pos belongs to a row that is still in one of the organization's logs. If o is nil, any
// past log position is accepted, because logs are deleted along with their organization. The exception is a position from before a
// restore of the region, which may have lost the row and used its seq again.
func isLogPosition(view *state.View, o *state.Organization, pos directory.EventPosition, isStored bool) bool {
	if pos.Ordinal < directory.OffsetRegionAudit || o == nil {
		return pos.Ordinal >= directory.OffsetRegionAudit && pos.Seq <= view.Seq() &&
			(isStored || !mayPrecedeRestore(view, pos) || hasLogRow(view, pos))
	}
	next := eventMerger{after: directory.EventPosition{Seq: pos.Seq, Ordinal: pos.Ordinal - 1}, size: 1}
	next.addLogs(o, state.RowsOfSeq(pos.Seq))
	if len(next.events) == 0 {
		return false
	}
	markIfRestored(&next.events[0], view.Tombstone(o.Record().ID))
	return next.events[0].Position == pos
}

// mayPrecedeRestore reports whether the region has been in quiet mode, which follows every restore, since the time of a position. It
// also returns true if the region's audit log may have dropped the row that says so.
func mayPrecedeRestore(view *state.View, pos directory.EventPosition) bool {
	const event = "region.restored"
	for row := range view.FindRegionAuditRows(state.LogQuery{Since: pos.At + 1, Keys: state.TextKeys(event)}) {
		if row.Event == event {
			return true
		}
	}
	return view.QuietSince() != 0 || hasRegionLogGap(view, pos)
}

// hasRegionLogGap reports whether the audit chain that records restores may have dropped a row that is newer than a position.
func hasRegionLogGap(view *state.View, pos directory.EventPosition) bool {
	if view.Timestamp()-directory.RegionAuditRetention >= pos.At {
		return true
	}
	first, rows := view.RegionAuditChainStart(directory.ChainOther)
	return rows >= directory.MaxRegionAudit && first.At > pos.At
}

// hasLogRow reports whether any log in the region has a row at a position. The region's index does not cover all rows, so it visits
// every organization before it returns false.
func hasLogRow(view *state.View, pos directory.EventPosition) bool {
	next := eventMerger{after: directory.EventPosition{Seq: pos.Seq, Ordinal: pos.Ordinal - 1}, size: 1}
	isFound := func() bool { return len(next.events) > 0 && next.events[0].Position == pos }
	if pos.Ordinal < directory.OffsetAudit {
		next.addRegionLog(view)
		return isFound()
	}
	isIn := func(o *state.Organization) bool {
		next.events = nil // An organization that has moved here may have another row with this seq.
		next.addLogs(o, state.RowsOfSeq(pos.Seq))
		return isFound()
	}
	indexed, _ := view.OrganizationsWithLogRows(pos.Seq)
	for seq, o := range indexed {
		if seq > pos.Seq {
			break
		}
		if isIn(o) {
			return true
		}
	}
	for o := range view.Organizations() {
		if isIn(o) {
			return true
		}
	}
	return false
}
