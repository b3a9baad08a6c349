package patch

import (
	"domicile/scim/filter"
	"domicile/scim/schema"
)

// MembersMode specifies how the members of a group change.
type MembersMode uint8

// Values for MembersChange.Mode.
const (
	// None leaves the members unchanged.
	None MembersMode = iota
	// Delta adds and removes some members and leaves the others unchanged.
	Delta
	// Replace replaces all members with the ones listed in MembersChange.Add.
	Replace
)

// MembersChange describes how a PATCH changes the members of a group. It does not depend on the group's current
// members. In Delta mode, Add and Remove have no ID in common, so the two lists can be applied in either order.
type MembersChange struct {
	Mode   MembersMode
	Add    []schema.Member
	Remove []string
	// RemoveMatching holds each operation's filter on a member's value, type, display and $ref sub-attributes. In Delta mode,
	// existing members that match one are also removed, unless they are listed in Add. The caller must resolve
	// the filters to IDs, because this package does not know the group's members.
	RemoveMatching filter.Or
}

// CanRemove reports whether the change removes members from a group that has them.
func (m *MembersChange) CanRemove() bool {
	return m.Mode != None && (m.Mode != Delta || len(m.Remove) > 0 || m.RemoveMatching != nil)
}

// maxMemberTerms limits the total number of comparisons in a document's member filters, because each comparison is
// evaluated for every member of the group. `value eq` does not count, but a filter that has anything else counts at least once.
const maxMemberTerms = 32

// compileMembers compiles an operation on the members of a group. Members can be added and removed, but not modified in
// place (RFC 7643 §4.2).
func (c *compiler) compileMembers(s step, value any) error {
	name := s.path.String()
	if s.path.Sub != nil {
		if s.path.Sub.Name != "value" || s.path.Filter != nil && s.verb != remove {
			return schema.NewError(schema.Mutability, name,
				"%s cannot be changed; remove the member and add a new one instead", name)
		}
		s.path.Sub = nil
	}
	if s.verb != remove || s.hasValue {
		members, err := c.readMembers(name, value)
		if err != nil {
			return err
		}
		s.members = members
	}
	switch {
	case s.path.Filter != nil:
		return c.compileMemberFilter(s)
	case s.verb == remove && !s.hasValue:
		s.verb = replace
	case s.verb != replace && len(s.members) == 0:
		return nil // no members to add or remove
	}
	c.steps = append(c.steps, s)
	return nil
}

func (c *compiler) readMembers(name string, value any) ([]schema.Member, error) {
	v, err := c.reader.ReadValue(c.rt.Attribute("members"), name, value)
	if err != nil {
		return nil, err
	}
	if err := schema.CheckRawMembers(name, value); err != nil {
		return nil, err
	}
	return schema.Members(schema.Object{"members": v}), nil
}

// compileMemberFilter compiles an operation on members[filter]. A filter that consists only of "eq" comparisons on IDs
// is converted to a list of IDs.
func (c *compiler) compileMemberFilter(s step) error {
	terms := max(filter.SplitByValue(s.path.Filter).Cost(), 1) + len(s.members)
	if s.verb == remove && s.hasValue { // a member must match both the filter and the value
		s.path.Filter = filter.And{s.path.Filter, newMemberIDFilter(s.path.Attr, s.members)}
	}
	ids, byID := filter.SelectedValues(s.path.Filter, "value")
	if s.verb != remove && !byID {
		return schema.NewError(schema.NoTarget, "members",
			"to add or replace members, the filter in %s must select members by ID", s.path)
	}
	if s.verb == remove && !byID {
		if c.terms += terms; c.terms > maxMemberTerms {
			return &LimitError{
				Items: "comparisons in member filters (filters that select members by ID do not count)", Limit: maxMemberTerms,
			}
		}
		c.steps = append(c.steps, s)
		return nil
	}
	given := s.members
	s.members = make([]schema.Member, len(ids))
	for i, id := range ids {
		s.members[i] = schema.Member{ID: id}
	}
	path := s.path
	s.path.Filter = nil
	switch s.verb {
	case remove:
		if len(ids) > 0 { // a step without IDs would apply to all members
			c.steps = append(c.steps, s)
		}
	case add:
		// The filter identifies the member to add, so the value is not used.
		c.steps = append(c.steps, s)
	case replace:
		s.verb = remove
		c.steps = append(c.steps, s, step{verb: add, path: filter.Path{Ref: path.Ref}, members: given})
	}
	return nil
}

// membersChangeBuilder combines the steps that affect members into one MembersChange. If several steps affect the same member,
// the last one wins.
type membersChangeBuilder struct {
	replaced bool
	touched  bool
	order    []string
	state    map[string]*pendingMember
	matching filter.Or
}

// pendingMember is the state of one member after the steps applied so far.
type pendingMember struct {
	member  schema.Member
	present bool
	object  schema.Object // the member as an object, for matching filters; computed on first use
}

func (c *membersChangeBuilder) apply(s step) {
	c.touched = true
	switch {
	case s.path.Filter != nil:
		c.removeMatching(s.path.Filter)
	case s.verb == remove:
		for _, m := range s.members {
			c.setMembership(m, false)
		}
	case s.verb == replace:
		*c = membersChangeBuilder{touched: true, replaced: true}
		fallthrough
	default:
		for _, m := range s.members {
			c.setMembership(m, true)
		}
	}
}

func (c *membersChangeBuilder) setMembership(m schema.Member, present bool) {
	if existing, ok := c.state[m.ID]; ok {
		*existing = pendingMember{member: m, present: present}
		return
	}
	if c.state == nil {
		c.state = map[string]*pendingMember{}
	}
	c.state[m.ID] = &pendingMember{member: m, present: present}
	c.order = append(c.order, m.ID)
}

// removeMatching applies the filter to the members that earlier steps added, and removes those that match. Only the
// sub-attributes given in the PATCH document are compared. The filter is also recorded, so that the caller can apply it
// to the group's existing members.
func (c *membersChangeBuilder) removeMatching(n filter.Node) {
	split := filter.SplitByValue(n)
	isNamed := make(map[string]bool, len(split.Named))
	for _, id := range split.Named {
		isNamed[id] = true
	}
	for id, p := range c.state {
		if p.object == nil {
			p.object = memberToObject(p.member)
		}
		if p.present && split.Matches(p.object, isNamed[id]) {
			p.present = false
		}
	}
	if !c.replaced {
		c.matching = append(c.matching, n)
	}
}

func memberToObject(m schema.Member) schema.Object {
	o := schema.Object{"value": m.ID}
	if m.Type != "" {
		o["type"] = m.Type
	}
	if m.Display != "" {
		o["display"] = m.Display
	}
	return o
}

func (c *membersChangeBuilder) build() MembersChange {
	if !c.touched {
		return MembersChange{}
	}
	change := MembersChange{Mode: Delta, RemoveMatching: c.matching}
	if c.replaced {
		change.Mode = Replace
	}
	for _, id := range c.order {
		p := c.state[id]
		switch {
		case p.present:
			change.Add = append(change.Add, p.member)
		case !c.replaced:
			change.Remove = append(change.Remove, id)
		}
	}
	return change
}
