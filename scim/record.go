package scim

import (
	"iter"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// record holds the data needed to render a user or a group in a response.
type record struct {
	kind       Kind
	source     directory.Source
	id         directory.ResourceID
	number     directory.Number
	created    directory.Time
	modified   directory.Time
	version    uint64
	attributes string // the stored document; if empty, user.Attributes is used
	user       *directory.User
	group      *directory.Group
	// decoded holds the parsed document, if the request has already parsed it. It must not be modified.
	decoded schema.Object
	// The links field holds the members of a group that was just written. The members cannot be read from the view,
	// because the view does not include that write yet.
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

// storedJSON returns the stored document as JSON.
func (r *record) storedJSON() string {
	if r.attributes == "" && r.user != nil {
		return r.user.Attributes.Text()
	}
	return r.attributes
}

// decode returns the stored document as an object.
func (r record) decode(rt *schema.ResourceType) (schema.Object, error) {
	if r.decoded != nil {
		return r.decoded, nil
	}
	return schema.Decode(rt, []byte(r.storedJSON()))
}

// withWriteApplied returns a copy of the record as it will be after a write. It does not wait for this node to apply the
// write.
func (r record) withWriteApplied(attributes string, result command.Result) record {
	r.attributes = attributes
	r.created = result.Created
	r.modified = result.Modified
	r.version = result.Version
	return r
}

// isNew reports whether the record was just created. A new record has no ledger number yet and belongs to no groups.
func (r record) isNew() bool { return r.number == 0 }

// isVisible reports whether the identity provider can see the record. An identity provider sees only the resources that
// it provisioned.
func (r record) isVisible() bool { return r.source == directory.SourceSCIM }

// displayValue returns the value to use for the "display" sub-attribute in references to the record.
func (r record) displayValue() string {
	switch {
	case r.group != nil:
		return r.group.DisplayName
	case r.user.DisplayName != "":
		return r.user.DisplayName
	}
	return r.user.UserName
}

// uniqueName returns the userName of a user or the displayName of a group.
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

// findRecord returns the visible record with the given ID. An imported record can also be found by the ID that it had
// before the import. A user who has returned has only their new SCIM ID, so that a late request for the old resource cannot reach them.
func findRecord(o *state.Organization, kind Kind, id string) (record, bool) {
	if localID, ok := o.ResolveSCIMID(kind == Groups, id); ok {
		id = string(localID)
	} else if o.HasReturned(directory.ResourceID(id)) {
		return record{}, false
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

// findUserOrGroup returns the visible user or group with the given ID. It is used for group members, which can be of
// either type. If a user and a group were imported with the same ID, it returns the user.
func findUserOrGroup(o *state.Organization, id directory.ResourceID) (record, bool) {
	if r, ok := findRecord(o, Users, string(id)); ok {
		return r, true
	}
	return findRecord(o, Groups, string(id))
}

// findMember is like findUserOrGroup, but prefers a group if the client set the member's type to Group.
func findMember(o *state.Organization, m schema.Member) (record, bool) {
	if strings.EqualFold(m.Type, Groups.String()) {
		if r, ok := findRecord(o, Groups, m.ID); ok {
			return r, true
		}
	}
	return findUserOrGroup(o, directory.ResourceID(m.ID))
}

// findByNumber returns the visible user or group with the given ledger number.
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

// visibleRecords converts the items of seq to records, and skips those that are not visible.
func visibleRecords[T any](seq iter.Seq[T], toRecord func(T) record) iter.Seq[record] {
	return func(yield func(record) bool) {
		for item := range seq {
			if r := toRecord(item); r.isVisible() && !yield(r) {
				return
			}
		}
	}
}

// countRecords returns the number of visible records of a resource type.
func countRecords(o *state.Organization, kind Kind) int {
	if kind == Users {
		return o.UserCount(directory.SourceSCIM)
	}
	return o.GroupCount(directory.SourceSCIM)
}

// recordsFrom returns an iterator over the visible records of a resource type in creation order, starting at a
// zero-based position.
func recordsFrom(o *state.Organization, kind Kind, position int) iter.Seq[record] {
	if kind == Users {
		return visibleRecords(o.UsersBySource(directory.SourceSCIM, position), userRecord)
	}
	return visibleRecords(o.GroupsBySource(directory.SourceSCIM, position), groupRecord)
}

// recordsAfter is like recordsFrom, but starts after the record with ledger number n.
func recordsAfter(o *state.Organization, kind Kind, n directory.Number) iter.Seq[record] {
	if kind == Users {
		return visibleRecords(o.UsersAfter(directory.SourceSCIM, n), userRecord)
	}
	return visibleRecords(o.GroupsAfter(directory.SourceSCIM, n), groupRecord)
}
