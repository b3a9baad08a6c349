package state

import (
	"math"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// HistoryCounts is the size of those parts of an organization's history whose retention the operator can change.
type HistoryCounts struct{ Events, AuditRows, SignIns int }

// CountLostHistory returns how much more each organization keeps under the retention of one view than under that of a changed copy.
// A count is negative if the copy keeps more. Deleted organizations are included, because their last events stay in the region's feed.
func CountLostHistory(before, after *View, now directory.Time) map[directory.OrganizationID]HistoryCounts {
	lost := make(map[directory.OrganizationID]HistoryCounts)
	had, kept := before.applyRetention(now), after.applyRetention(now)
	had.addLogSizes(lost, 1)
	kept.addLogSizes(lost, -1)
	addEvent := func(e **event, sign int) {
		if e != nil && (*e).common.Organization != "" { // A placeholder has no organization.
			counts := lost[(*e).common.Organization]
			counts.Events += sign * (*e).common.EventCount()
			lost[(*e).common.Organization] = counts
		}
	}
	tree.Diff(had.events.rows, kept.events.rows, func(old, next **event) {
		addEvent(old, 1)
		addEvent(next, -1)
	})
	return lost
}

// applyRetention returns a copy on which the retention in the view's settings has had its full effect. The ledger spreads that work
// over many entries, so this runs the same sweeps to their end.
func (v *View) applyRetention(now directory.Time) *State {
	s := v.Fork()
	s.at = max(s.at, now)
	for found := range v.Organizations() {
		o, _ := s.WritableOrganization(found.record.ID)
		s.trimEvents(o, math.MaxInt)
		for i := range allLogs {
			allLogs[i].trim(s, o, s.retentionTime(s.at), math.MaxInt)
		}
		s.updateHistoryStats(o)
	}
	rows := func() int { return s.events.rows.Len() + s.indexes[sessionIndex].Len() }
	for before := math.MaxInt; rows() < before; {
		before = rows()
		s.trimRegionIndexes()
		s.sweepDeletedOrganizationEvents()
		s.dropExcessRegionEvents()
	}
	return s
}

func (t *tables) addLogSizes(all map[directory.OrganizationID]HistoryCounts, sign int) {
	for o := range t.Organizations() {
		counts := all[o.record.ID]
		counts.Events += sign * o.feed.sessions.Len()
		counts.SignIns += sign * signInLog.of(o).Len()
		for _, kind := range auditLogKinds {
			counts.AuditRows += sign * kind.of(o).Len()
		}
		all[o.record.ID] = counts
	}
}
