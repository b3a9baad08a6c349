package state

import (
	"bytes"
	"fmt"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// writeEvents writes the region's feed. From v0.41 on, an event that has a user's current record refers to it instead. Otherwise
// a full sync would double the snapshot, and the memory of a node that loads it.
func writeEvents(f frameWriter, v *View) {
	var o *Organization
	row, person := new(directory.EventRow), new([1]directory.Number)
	for e := range v.events.rows.All() {
		e.expand(row, person)
		if row.User != nil && (o == nil || o.record.ID != row.Organization) {
			o, _ = v.Organization(row.Organization)
		}
		if v.level < levels.V0_41 || row.User == nil || o == nil || !o.hasCurrentUser(row) {
			writeRecord(f, frameEvent, record.EventRow, row)
			continue
		}
		row.User = nil
		writeRecord(f, frameCurrentUserEvent, record.EventRow, row)
	}
}

// hasCurrentUser compares contents and not only pointers, because whether records are shared depends on how a node loaded them.
func (o *Organization) hasCurrentUser(row *directory.EventRow) bool {
	user, ok := o.UserByNumber(row.Number)
	if !ok || user == row.User || user.Version != row.User.Version {
		return ok && user == row.User
	}
	var stored, current wire.Writer
	record.EventRow(wire.ForWriter(&stored), &directory.EventRow{User: row.User})
	record.EventRow(wire.ForWriter(&current), &directory.EventRow{User: user})
	return bytes.Equal(stored.Bytes(), current.Bytes())
}

// readEventRow returns a row that is valid until the next frame is read.
func (l *loader) readEventRow(r *wire.Reader) *directory.EventRow {
	l.event = directory.EventRow{}
	record.EventRow(wire.ForReader(r), &l.event)
	return &l.event
}

func (l *loader) readEvent(r *wire.Reader) error {
	row := l.readEventRow(r)
	l.state.addEventRow(l.state.touched[row.Organization], row)
	return nil
}

func (l *loader) readCurrentUserEvent(r *wire.Reader) error {
	row := l.readEventRow(r)
	o, ok := l.state.touched[row.Organization]
	if ok {
		row.User, ok = o.UserByNumber(row.Number)
	}
	if !ok {
		return fmt.Errorf("%w: event refers to a user who does not exist", wire.ErrMalformed)
	}
	l.state.addEventRow(o, row)
	return nil
}
