package scim

import (
	"iter"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// record is one user or group as answers are made of it.
type record struct {
	kind       Kind
	source     directory.Source
	id         directory.ResourceID
	number     directory.Number
	created    directory.Time
	modified   directory.Time
	version    uint64
	attributes string // the stored document; empty: that of user
	user       *directory.User
	group      *directory.Group
	// decoded is attributes once more, where a request read them; it must not be changed.
	decoded schema.Object
	// links are the members of a group that was just written: the view that it was compiled from does not have them.
	links []record
}

func userRecord(u *directory.User) record {
	return record{kind: Users, source: u.Source, id: u.ID, number: u.Number, created: u.Created, modified: u.Modified,
		version: u.Version, user: u}
}

func groupRecord(g *directory.Group) record {
	return record{kind: Groups, source: g.Source, id: g.ID, number: g.Number, created: g.Created, modified: g.Modified,
		version: g.Version, attributes: g.Attributes, group: g}
}

// storedJSON is the stored document.
func (r *record) storedJSON() string {
	if r.attributes == "" && r.user != nil {
		return r.user.Attributes.Text()
	}
	return r.attributes
}

// decode reads the stored document.
func (r record) decode(rt *schema.ResourceType) (schema.Object, error) {
	if r.decoded != nil {
		return r.decoded, nil
	}
	return schema.Decode(rt, []byte(r.storedJSON()))
}

// afterWrite is the record after a write, without waiting for this node to apply it.
func (r record) afterWrite(attributes string, result command.Result) record {
	r.attributes, r.created, r.modified, r.version = attributes, result.Created, result.Modified, result.Version
	return r
}

// isNew tells that the record was just created, so that the ledger's number for it is not known here and no group has it.
func (r record) isNew() bool { return r.number == 0 }

// isVisible reports whether the identity provider may know of the record: only what it provisioned itself.
func (r record) isVisible() bool { return r.source == directory.SourceSCIM }

// display is what links to the record show.
func (r record) display() string {
	switch {
	case r.group != nil:
		return r.group.DisplayName
	case r.user.DisplayName != "":
		return r.user.DisplayName
	}
	return r.user.UserName
}

// uniqueName is the name that no other record of the organization has.
func (r record) uniqueName() string {
	if r.group != nil {
		return r.group.DisplayName
	}
	return r.user.UserName
}

func (r record) externalID() string {
	if r.group != nil {
		return r.group.ExternalID
	}
	return r.user.ExternalID
}

// findRecord returns a visible record by its id, or by the one that it had at the service before.
func findRecord(o *state.Organization, kind Kind, id string) (record, bool) {
	if localID, ok := o.BySCIMID(kind == Groups, id); ok {
		id = string(localID)
	}
	var r record
	if kind == Users {
		u, ok := o.User(directory.ResourceID(id))
		if !ok {
			return record{}, false
		}
		r = userRecord(u)
	} else {
		g, ok := o.Group(directory.ResourceID(id))
		if !ok {
			return record{}, false
		}
		r = groupRecord(g)
	}
	return r, r.isVisible()
}

// findUserOrGroup returns a visible record of either kind by id: a member can be both. Where a user and a group were imported with one id, it is the user.
func findUserOrGroup(o *state.Organization, id directory.ResourceID) (record, bool) {
	if r, ok := findRecord(o, Users, string(id)); ok {
		return r, true
	}
	return findRecord(o, Groups, string(id))
}

// findMember is findUserOrGroup for a member whose type the client may have said.
func findMember(o *state.Organization, m schema.Member) (record, bool) {
	if strings.EqualFold(m.Type, Groups.String()) {
		if r, ok := findRecord(o, Groups, m.ID); ok {
			return r, true
		}
	}
	return findUserOrGroup(o, directory.ResourceID(m.ID))
}

// findByNumber returns a visible record of either kind by number.
func findByNumber(o *state.Organization, n directory.Number) (record, bool) {
	if u, ok := o.UserByNumber(n); ok {
		r := userRecord(u)
		return r, r.isVisible()
	}
	return findGroupByNumber(o, n)
}

func findGroupByNumber(o *state.Organization, n directory.Number) (record, bool) {
	if g, ok := o.GroupByNumber(n); ok {
		r := groupRecord(g)
		return r, r.isVisible()
	}
	return record{}, false
}

// visibleRecords are the visible records of a sequence.
func visibleRecords[T any](seq iter.Seq[T], toRecord func(T) record) iter.Seq[record] {
	return func(yield func(record) bool) {
		for item := range seq {
			if r := toRecord(item); r.isVisible() && !yield(r) {
				return
			}
		}
	}
}

// countRecords is how many records of a kind are visible.
func countRecords(o *state.Organization, kind Kind) int {
	if kind == Users {
		return o.UserCount(directory.SourceSCIM)
	}
	return o.GroupCount(directory.SourceSCIM)
}

// recordsFrom iterates over the visible records of a kind in creation order, from a position counted from 0.
func recordsFrom(o *state.Organization, kind Kind, position int) iter.Seq[record] {
	if kind == Users {
		return visibleRecords(o.Users(directory.SourceSCIM, position), userRecord)
	}
	return visibleRecords(o.Groups(directory.SourceSCIM, position), groupRecord)
}

// recordsAfter iterates over the visible records of a kind whose number is above n, in creation order.
func recordsAfter(o *state.Organization, kind Kind, n directory.Number) iter.Seq[record] {
	if kind == Users {
		return visibleRecords(o.UsersAfter(directory.SourceSCIM, n), userRecord)
	}
	return visibleRecords(o.GroupsAfter(directory.SourceSCIM, n), groupRecord)
}
