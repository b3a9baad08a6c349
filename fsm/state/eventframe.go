package state

import (
	"bytes"
	"fmt"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// writeEvents writes the region's feed. From level 17 on, an event that has a user's current record refers to it instead. Otherwise
// a full sync would double the snapshot, and the memory of a node that loads it.
func writeEvents(f frameWriter, v *View) {
	var o *Organization
	for row := range v.events.rows.All() {
		if row.User != nil && (o == nil || o.record.ID != row.Organization) {
			o, _ = v.Organization(row.Organization)
		}
		if v.level < wire.Level17 || row.User == nil || o == nil || !o.hasCurrentUser(row) {
			writeRecord(f, frameEvent, record.EventRow, row)
			continue
		}
		short := *row
		short.User = nil
		writeRecord(f, frameCurrentUserEvent, record.EventRow, &short)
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

func (l *loader) readEvent(r *wire.Reader) error {
	row := wire.Read(r, record.EventRow)
	l.state.addEvent(l.state.touched[row.Organization], row)
	return nil
}

func (l *loader) readCurrentUserEvent(r *wire.Reader) error {
	row := wire.Read(r, record.EventRow)
	o, ok := l.state.touched[row.Organization]
	if ok {
		row.User, ok = o.UserByNumber(row.Number)
	}
	if !ok {
		return fmt.Errorf("%w: event refers to a user who does not exist", wire.ErrMalformed)
	}
	l.state.addEvent(o, row)
	return nil
}
