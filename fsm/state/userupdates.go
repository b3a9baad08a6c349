package state

import (
	"cmp"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// PreparedUpdates holds the update events that a change of an organization's record causes for its users, built in advance. They
// are in the feed's own form, because building that takes longer than adding it.
type PreparedUpdates struct {
	Republished   UserUpdates
	DerivedEmails UserUpdates

	changed  []*directory.User // the users for whom nothing is prepared, in the order of AllUsers
	eviction *feedEviction     // may be nil
}

func (p *PreparedUpdates) size() int { return p.Republished.size + p.DerivedEmails.size }

// UserUpdates is a list of events in the order of AllUsers. They get their positions when the command is applied.
type UserUpdates struct {
	events []*event
	size   int // of all events, as the feed counts it
	placed int // number of events that have a position
}

// NewUserUpdates converts rows that each have a user.
func NewUserUpdates(rows []*directory.EventRow) UserUpdates {
	var recent recentEvents
	u := UserUpdates{events: make([]*event, len(rows))}
	for i, row := range rows {
		u.events[i] = recent.newEvent(row)
		u.size += u.events[i].size()
	}
	return u
}

func compareUsers(a, b *directory.User) int {
	return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Number, b.Number))
}

// PlaceBefore gives consecutive positions to the events that precede a user's, or to all remaining ones if the user is nil. It
// returns their number.
func (u *UserUpdates) PlaceBefore(user *directory.User, first directory.EventPosition) uint32 {
	events := u.events[u.placed:]
	if user != nil {
		n, _ := slices.BinarySearchFunc(events, user, func(e *event, user *directory.User) int { return compareUsers(e.user, user) })
		events = events[:n]
	}
	for i, e := range events {
		e.seq, e.at, e.ordinal = first.Seq, first.At, first.Ordinal+uint32(i)
	}
	u.placed += len(events)
	return uint32(len(events))
}

// UsePreparedUpdates makes the events part of the current command, except those of the listed users, and of the users whose record,
// phone numbers or reference ID differ from those in source. It modifies p.
func (o *Organization) UsePreparedUpdates(p *PreparedUpdates, source *Organization, except []directory.Number) {
	numbers := slices.Clone(except)
	tree.DiffRecords(&source.users, &o.users, func(a, b *directory.User) { numbers = append(numbers, cmp.Or(a, b).Number) })
	diffTable(phones, source, o, func(phone *directory.Phone) { numbers = append(numbers, phone.User) })
	diffTable(references, source, o, func(r *directory.Reference) {
		if user, ok := o.User(directory.ResourceID(r.ID)); ok {
			numbers = append(numbers, user.Number)
		}
	})
	slices.Sort(numbers)
	numbers = slices.Compact(numbers)
	for _, updates := range []*UserUpdates{&p.Republished, &p.DerivedEmails} {
		updates.events = slices.DeleteFunc(updates.events, func(e *event) bool {
			_, isChanged := slices.BinarySearch(numbers, e.number)
			if isChanged {
				updates.size -= e.size()
			}
			return isChanged
		})
	}
	for _, number := range numbers {
		if user, ok := o.UserByNumber(number); ok {
			p.changed = append(p.changed, user)
		}
	}
	slices.SortFunc(p.changed, compareUsers)
	o.changes.Updates = p
}

// UsersWithoutPreparedUpdates is like AllUsers, but omits the users on whom the current command's effect is already known.
func (o *Organization) UsersWithoutPreparedUpdates() iter.Seq[*directory.User] {
	if o.changes == nil || o.changes.Updates == nil {
		return o.AllUsers()
	}
	return slices.Values(o.changes.Updates.changed)
}

// addPreparedUpdates adds the command's prepared events to the feed, with the rows that precede the last of them. It returns the
// other rows.
func (s *State) addPreparedUpdates(o *Organization, rows []*directory.EventRow) []*directory.EventRow {
	p := o.changes.Updates
	s.evictPrepared(o, p)
	o.feed.size += p.size()
	for _, updates := range []*UserUpdates{&p.Republished, &p.DerivedEmails} {
		for _, e := range updates.events {
			for ; len(rows) > 0 && rows[0].Ordinal < e.ordinal; rows = rows[1:] {
				s.addEventRow(o, rows[0])
			}
			tree.Append(&s.events.rows, e) // A new update belongs in no index.
			tree.Append(&o.events.rows, e)
		}
	}
	return rows
}
