package scim

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/scim/filter"
	"domicile/scim/schema"
)

// memberFilter is a filter in brackets on the members of a group.
type memberFilter struct {
	filter.ValueSplit
	v     *view
	whole filter.Node
	// named holds the users and groups whose IDs the filter names, whether or not they are members.
	named   []record
	isNamed map[directory.Number]bool
	needed  []string      // the sub-attributes that the filter refers to
	link    schema.Object // reused for each member
}

func (v *view) newMemberFilter(n filter.Node) *memberFilter {
	f := &memberFilter{
		ValueSplit: filter.SplitByValue(n), v: v, whole: n, isNamed: map[directory.Number]bool{},
		needed: filter.ReferencedAttributes(n), link: schema.Object{},
	}
	for _, id := range f.Named {
		for _, kind := range bothKinds { // A user and a group can have been imported with the same ID.
			if r, ok := findRecord(v.Organization, kind, id); ok && !f.isNamed[r.number] {
				f.named, f.isNamed[r.number] = append(f.named, r), true
			}
		}
	}
	return f
}

func (f *memberFilter) matches(member *record) bool {
	n := f.Others
	if f.isNamed[member.number] {
		n = f.whole
	}
	for _, name := range f.needed {
		f.link[name] = f.v.linkValue(member, name)
	}
	return filter.MatchElement(n, f.link)
}

// find returns the members of a group that match. It lists the members only if one whom the filter does not name can match.
func (f *memberFilter) find(group directory.Number, withRestored bool) iter.Seq[record] {
	o := f.v.Organization
	candidates := []iter.Seq[record]{recordsByNumber(o, o.MembersOf(group), findByNumber)}
	switch {
	case f.Others == nil:
		candidates[0] = slices.Values(slices.DeleteFunc(slices.Clone(f.named), func(r record) bool {
			return !o.IsMember(group, r.number) && !(withRestored && o.IsRestoredMember(group, r.number))
		}))
	case withRestored:
		candidates = append(candidates, recordsByNumber(o, o.RestoredMembers(group, 0), findByNumber))
	}
	return func(yield func(record) bool) {
		for _, members := range candidates {
			for member := range members {
				if f.matches(&member) && !yield(member) {
					return
				}
			}
		}
	}
}

// countCandidates returns the number of members that find checks. It stops counting at the limit.
func (f *memberFilter) countCandidates(group directory.Number, limit int) int {
	if f.Others == nil {
		return 0 // Each one is looked up.
	}
	return f.v.CountMembersUpTo(group, limit)
}
