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

// Log rows are merged into a feed when it is read. Their positions come after all events of the same seq.
const (
	placeRegion  = 1 << 29
	placeAudit   = 1 << 30
	placeSignIn  = 2 << 30
	placeRefusal = 3 << 30
)

// Types of events that are rows of a log.
const (
	typeAudit   = "audit."
	typeSignIn  = "sign-in.succeeded"
	typeRefusal = "sign-in.refused"
)

// firstAfter collects the first events after a position, in order, from any number of logs.
type firstAfter struct {
	after  directory.EventPosition
	size   int
	events []Placed
}

// take adds from one log, which is in order.
func (f *firstAfter) take(log iter.Seq[Placed]) {
	for row := range log {
		i := sort.Search(len(f.events), func(i int) bool { return row.Place.Before(f.events[i].Place) })
		if i == f.size {
			return
		}
		if f.after.Before(row.Place) {
			f.events = slices.Insert(f.events[:min(len(f.events), f.size-1)], i, row)
		}
	}
}

// takeLogs adds from an organization's logs, from a seq on.
func (f *firstAfter) takeLogs(o *state.Organization, seq uint64) {
	f.take(collections.MapSeq(o.AuditFrom(seq), func(row *directory.AuditRow) Placed { return auditEvent(o.Record(), placeAudit, row) }))
	f.take(collections.MapSeq(o.SignInsFrom(seq), func(row *directory.SignIn) Placed { return signInEvent(o, row) }))
	f.take(collections.MapSeq(o.RefusalsFrom(seq), func(row *directory.SignIn) Placed { return signInEvent(o, row) }))
}

// takeAllLogs adds from the region's own log, and from those of all organizations.
func (f *firstAfter) takeAllLogs(view *state.View) {
	f.take(collections.MapSeq(view.RegionAuditFrom(f.after.Seq), func(row *directory.AuditRow) Placed { return auditEvent(new(directory.Organization), placeRegion, row) }))
	for o := range view.Organizations() {
		f.takeLogs(o, sinceArrival(view, o, f.after.Seq))
	}
}

// sinceArrival returns seq, or the seq of the organization's last arrival by a move if that is higher. Rows from before the arrival have
// positions of another cluster.
func sinceArrival(view *state.View, o *state.Organization, seq uint64) uint64 {
	if view.Tombstone(o.Record().ID).Arrived == 0 {
		return seq
	}
	for row := range o.AuditFrom(seq) {
		if row.Event == "organization.arrived" {
			seq = row.Seq
		}
	}
	return seq
}

func auditEvent(of *directory.Organization, place uint32, row *directory.AuditRow) Placed {
	return placed(of, directory.EventPosition{Seq: row.Seq, Ordinal: place + row.Ordinal, At: row.At}, api.Event{
		Type: typeAudit + row.Event, Cause: &api.EventCause{Actor: row.Actor}, Log: &api.EventLog{Subject: row.Subject, Detail: row.Detail},
	})
}

func signInEvent(o *state.Organization, row *directory.SignIn) Placed {
	event := api.Event{Type: typeSignIn, Log: &api.EventLog{
		Subject: cmp.Or(string(row.User), row.Email), Detail: cmp.Or(row.CommonReason(), row.Way.String()), Agent: row.Agent, Address: row.Address,
	}}
	place := directory.EventPosition{Seq: row.Seq, Ordinal: placeSignIn + row.Ordinal, At: row.At}
	if row.Refused() {
		event.Type, place.Ordinal = typeRefusal, placeRefusal+row.Ordinal
	}
	return placed(o.Record(), place, event)
}

func placed(of *directory.Organization, place directory.EventPosition, event api.Event) Placed {
	event.ID, event.Time, event.Organization, event.ReferenceID = Cursor(place), place.At.UTC(), string(of.ID), of.ReferenceID
	return Placed{Event: event, Place: place}
}

// logRow reports whether a position belongs to a row that is still in an organization's log. Without an organization, any past position is
// accepted, because a log is deleted with its organization.
func logRow(view *state.View, o *state.Organization, at directory.EventPosition) bool {
	if at.Ordinal < placeRegion || o == nil {
		return at.Ordinal >= placeRegion && at.Seq <= view.Seq()
	}
	if view.Tombstone(o.Record().ID).Deleted != 0 { // The log was restored with the organization, but the events after the row are lost.
		for row := range o.AuditFrom(at.Seq + 1) {
			if row.Event == "organization.restored" {
				return false
			}
		}
	}
	next := firstAfter{after: directory.EventPosition{Seq: at.Seq, Ordinal: at.Ordinal - 1}, size: 1}
	next.takeLogs(o, at.Seq)
	return len(next.events) > 0 && next.events[0].Place == at
}
