package state

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// event is the form of a directory.EventRow in memory. It takes 64 bytes instead of 300, because the events of a sync differ only
// in a few fields. The feed keeps two of them for each new user.
type event struct {
	seq     uint64
	at      directory.Time
	ordinal uint32
	number  directory.Number
	person  directory.Number // the only one of the row's People; 0 if they are in common

	requestLength uint32
	text          string // the row's Request, followed by its Reference
	user          *directory.User
	common        *directory.EventRow // all other fields. Its ID is empty if that is the user's.
}

func lessEvent(a, b *event) bool { return a.seq < b.seq || a.seq == b.seq && a.ordinal < b.ordinal }

// eventAt returns a key for a search by position.
func eventAt(p directory.EventPosition) *event {
	return &event{seq: p.Seq, ordinal: p.Ordinal, at: p.At, common: noCommonFields}
}

// noCommonFields is the common part of a placeholder. It must not be modified.
var noCommonFields = new(directory.EventRow)

func (e *event) position() directory.EventPosition {
	return directory.EventPosition{Seq: e.seq, Ordinal: e.ordinal, At: e.at}
}

func (e *event) lastPosition() directory.EventPosition {
	last := e.position()
	last.Ordinal += uint32(max(1, e.common.EventCount()) - 1)
	return last
}

func (e *event) size() int {
	row := *e.common
	if row.User, row.Reference = e.user, e.text[e.requestLength:]; e.person != 0 {
		row.People = onePerson
	}
	return row.Size()
}

var onePerson = make([]directory.Number, 1)

// row returns a new value with all fields of the event.
func (e *event) row() *directory.EventRow {
	full := new(struct {
		row    directory.EventRow
		person [1]directory.Number
	})
	return e.expand(&full.row, &full.person)
}

func (e *event) expand(row *directory.EventRow, person *[1]directory.Number) *directory.EventRow {
	*row = *e.common
	row.EventPosition, row.Number, row.User = e.position(), e.number, e.user
	row.Request, row.Reference = e.text[:e.requestLength], e.text[e.requestLength:]
	if e.user != nil && row.ID == "" {
		row.ID = e.user.ID
	}
	if e.person != 0 {
		person[0], row.People = e.person, person[:]
	}
	return row
}

// recentEvents lets a new event share its strings with the previous ones of its organization.
type recentEvents struct {
	text   string
	common [4]*directory.EventRow // most recently used first
}

// newEvent copies the strings of a row, so that the feed keeps no command or frame in memory.
func (r *recentEvents) newEvent(row *directory.EventRow) *event {
	if len(r.text) != len(row.Request)+len(row.Reference) || !strings.HasPrefix(r.text, row.Request) ||
		!strings.HasSuffix(r.text, row.Reference) {
		r.text = strings.Join([]string{row.Request, row.Reference}, "") // Unlike +, Join always copies.
	}
	e := &event{
		seq: row.Seq, at: row.At, ordinal: row.Ordinal, number: row.Number, user: row.User,
		requestLength: uint32(len(row.Request)), text: r.text,
	}
	common := directory.EventRow{
		Organization: row.Organization, Kind: row.Kind, Actor: row.Actor, ID: row.ID, Name: row.Name, Phone: row.Phone, Role: row.Role,
		Roles: row.Roles, People: row.People, Suspended: row.Suspended,
	}
	if row.User != nil && row.User.ID == row.ID {
		common.ID = ""
	}
	if len(row.People) == 1 && row.People[0] != 0 {
		e.person, common.People = row.People[0], nil
	}
	if common.Phone != nil || len(common.People) > 0 { // The cache must not keep these after an erasure, or after the event is dropped.
		e.common = cloneCommonFields(common)
		return e
	}
	i := slices.IndexFunc(r.common[:], func(known *directory.EventRow) bool {
		return known != nil && known.Kind == common.Kind && known.Actor == common.Actor && known.ID == common.ID &&
			known.Name == common.Name && known.Role == common.Role && slices.Equal(known.Roles, common.Roles) &&
			known.Suspended == common.Suspended && known.Organization == common.Organization
	})
	if i < 0 {
		i = len(r.common) - 1
		r.common[i] = cloneCommonFields(common)
	}
	e.common = r.common[i]
	copy(r.common[1:i+1], r.common[:i])
	r.common[0] = e.common
	return e
}

func cloneCommonFields(row directory.EventRow) *directory.EventRow {
	texts := []*string{(*string)(&row.Organization), &row.Actor, (*string)(&row.ID), &row.Name, (*string)(&row.Role)}
	row.Roles = slices.Clone(row.Roles)
	for i := range row.Roles {
		texts = append(texts, (*string)(&row.Roles[i]))
	}
	if row.Phone != nil {
		row.Phone = new(*row.Phone)
		row.Phone.Confirmed = slices.Clone(row.Phone.Confirmed)
		texts = append(texts, &row.Phone.Own)
		for i := range row.Phone.Confirmed {
			texts = append(texts, &row.Phone.Confirmed[i])
		}
	}
	for _, text := range texts {
		*text = strings.Clone(*text)
	}
	return &row
}

// withoutUser returns a copy of the event without the user's record and phone numbers.
func (e *event) withoutUser() *event {
	next, common := *e, *e.common
	common.ID, common.Phone = cmp.Or(common.ID, directory.ResourceID(strings.Clone(string(e.user.ID)))), nil
	next.user, next.common = nil, &common
	return &next
}
