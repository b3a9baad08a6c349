package scim

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/scim/filter"
	"domicile/scim/schema"
)

// memberFilter selects the members of a group that match any of several filters in brackets.
type memberFilter struct {
	filter.ValueSplit
	v        *view
	operands []memberOperand
	// named holds the users and groups whose IDs the filters name, whether or not they are members.
	named  []record
	needed []string      // the sub-attributes that the filters refer to
	link   schema.Object // reused for each member
}

// memberOperand is one of those filters. Each is split separately, so that its `value eq` comparisons cost nothing for the members
// whom only the others name.
type memberOperand struct {
	filter.ValueSplit
	isNamed map[directory.Number]bool
}

func (v *view) newMemberFilter(operands ...filter.Node) *memberFilter {
	union := filter.Or(operands)
	f := &memberFilter{ValueSplit: filter.SplitByValue(union), v: v, needed: filter.ReferencedAttributes(union), link: schema.Object{}}
	isListed := map[directory.Number]bool{}
	for _, n := range operands {
		operand := memberOperand{filter.SplitByValue(n), map[directory.Number]bool{}}
		for _, id := range operand.Named {
			for _, kind := range bothKinds { // A user and a group can have been imported with the same ID.
				r, ok := findRecord(v.org, kind, id)
				if !ok {
					continue
				}
				if !isListed[r.number] {
					f.named = append(f.named, r)
				}
				operand.isNamed[r.number], isListed[r.number] = true, true
			}
		}
		f.operands = append(f.operands, operand)
	}
	return f
}

func (f *memberFilter) matches(member *record) bool {
	for _, name := range f.needed {
		f.link[name] = f.v.linkValue(member, name)
	}
	return slices.ContainsFunc(f.operands, func(o memberOperand) bool { return o.Matches(f.link, o.isNamed[member.number]) })
}

// find returns the members of a group that match. It lists the members only if one whom the filter does not name can match.
func (f *memberFilter) find(group directory.Number, withRestored bool) iter.Seq[record] {
	o := f.v.org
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
	return f.v.org.CountMembersUpTo(group, limit)
}
