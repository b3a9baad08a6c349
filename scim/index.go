package scim

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/filter"
)

// An index looks up the resources that match a comparison of the form "path op value" without scanning all resources.
// It returns no false positives.
type index struct {
	path   string // in canonical form, as in filter.Compare
	op     filter.Op
	lookup func(o *state.Organization, value string) iter.Seq[record]
}

// indexes lists the indexes for each resource type, most selective first. The indexes return only visible records.
var indexes = [kinds][]index{
	Users: {
		{"id", filter.Eq, func(o *state.Organization, v string) iter.Seq[record] { return lookupByID(o, Users, v) }},
		{"userName", filter.Eq, func(o *state.Organization, v string) iter.Seq[record] {
			u, ok := o.UserByName(o.NameKeyFor(directory.Fold(v)))
			return visibleRecords(optionalSeq(u, ok), userRecord)
		}},
		{"externalId", filter.Eq, func(o *state.Organization, v string) iter.Seq[record] {
			return visibleRecords(o.UsersByExternalID(v), userRecord)
		}},
		{"emails.value", filter.Eq, lookupByEmail},
		{"groups.value", filter.Eq, transitiveMembers},
		{"userName", filter.Sw, func(o *state.Organization, v string) iter.Seq[record] {
			return visibleRecords(o.UsersByNamePrefix(directory.Fold(v)), userRecord)
		}},
	},
	Groups: {
		{"id", filter.Eq, func(o *state.Organization, v string) iter.Seq[record] { return lookupByID(o, Groups, v) }},
		{"displayName", filter.Eq, func(o *state.Organization, v string) iter.Seq[record] {
			return visibleRecords(o.GroupsByName(directory.Fold(v)), groupRecord)
		}},
		{"externalId", filter.Eq, func(o *state.Organization, v string) iter.Seq[record] {
			return visibleRecords(o.GroupsByExternalID(v), groupRecord)
		}},
		{"members.value", filter.Eq, func(o *state.Organization, v string) iter.Seq[record] {
			member, ok := findUserOrGroup(o, directory.ResourceID(v))
			if !ok {
				return func(func(record) bool) {}
			}
			return recordsByNumber(o, o.GroupsOf(member.number), findGroupByNumber)
		}},
		{"displayName", filter.Sw, func(o *state.Organization, v string) iter.Seq[record] {
			return visibleRecords(o.GroupsByNamePrefix(directory.Fold(v)), groupRecord)
		}},
	},
}

// indexedAttributes lists the indexed attributes of each resource type, for error messages.
var indexedAttributes = [kinds]string{
	Users:  "id, userName, externalId, emails.value, groups.value",
	Groups: "id, displayName, externalId, members.value",
}

// findIndex returns the index that can evaluate a comparison, and its position in indexes. It returns nil and -1 if no
// index applies. No index is used for an empty value, because empty values are never stored.
func findIndex(kind Kind, path string, op filter.Op, value string) (x *index, rank int) {
	if kind == Users && (directory.TrimSpace(value) == "" || op == filter.Sw && directory.IsPadded(value)) {
		return nil, -1 // The value may match white space that the index lacks.
	}
	for i := range indexes[kind] {
		if x := &indexes[kind][i]; value != "" && x.path == path && x.op == op {
			return x, i
		}
	}
	return nil, -1
}

func optionalSeq[T any](item T, ok bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		if ok {
			yield(item)
		}
	}
}

func lookupByID(o *state.Organization, kind Kind, id string) iter.Seq[record] {
	r, ok := findRecord(o, kind, id)
	return optionalSeq(r, ok)
}

func lookupByEmail(o *state.Organization, address string) iter.Seq[record] {
	key := directory.Fold(address)
	for range o.UsersByEmail(key) { // Stored addresses are trimmed only once the upgrade is complete.
		return visibleRecords(o.UsersByEmail(key), userRecord)
	}
	return visibleRecords(o.UsersByEmail(directory.TrimSpace(key)), userRecord)
}

// transitiveMembers returns an iterator over the users in a group, including those in nested groups.
func transitiveMembers(o *state.Organization, id string) iter.Seq[record] {
	return func(yield func(record) bool) {
		top, ok := findRecord(o, Groups, id)
		if !ok {
			return
		}
		queue := []directory.Number{top.number}
		seen := map[directory.Number]bool{top.number: true}
		for i := 0; i < len(queue) && i < state.MaxIndirectGroups; i++ {
			for r := range recordsByNumber(o, o.MembersOf(queue[i]), findByNumber) {
				if seen[r.number] {
					continue
				}
				seen[r.number] = true
				if r.kind == Groups {
					queue = append(queue, r.number)
				} else if !yield(r) {
					return
				}
			}
		}
	}
}
