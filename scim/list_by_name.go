package scim

import (
	"iter"
	"slices"

	"domicile/fsm/state"
)

// isSortedByName reports whether the query lists all resources of one type, sorted by their unique name. The ledger
// already maintains that order. The result is false for cursor pagination.
func (q *compiledQuery) isSortedByName() bool {
	if len(q.plans) != 1 || q.plans[0].hasFilter() || q.useCursor {
		return false
	}
	return q.sortText == nameAttribute(q.plans[0].kind)+" ascending" || q.isDescendingByName()
}

func (q *compiledQuery) isDescendingByName() bool {
	return q.sortText == nameAttribute(q.plans[0].kind)+" descending"
}

// nameAttribute returns the name attribute of a resource type. Its value is unique within an organization.
func nameAttribute(kind Kind) string { return [kinds]string{"userName", "displayName"}[kind] }

// listByName returns a page of all resources in name order, without decoding or sorting them. It walks to the page from the nearer end.
func listByName(o *state.Organization, q *compiledQuery, b *buffer) page {
	kind := q.plans[0].kind
	total := countRecords(o, kind)
	first := min(q.start, total)
	last := min(first+q.count, total)
	isFromEnd := first > total-last
	if isFromEnd {
		first, last = total-last, total-first
	}
	i := 0
	for r := range recordsByName(o, kind, q.isDescendingByName() != isFromEnd) {
		if i >= last {
			break
		}
		if i >= first {
			b.records = append(b.records, r)
		}
		i++
	}
	if isFromEnd {
		slices.Reverse(b.records)
	}
	return page{total: total}
}

func recordsByName(o *state.Organization, kind Kind, descending bool) iter.Seq[record] {
	users, groups := o.UsersByNamePrefix(""), o.GroupsByNamePrefix("")
	if descending {
		users, groups = o.UsersByNameDescending(), o.GroupsByNameDescending()
	}
	if kind == Groups {
		return visibleRecords(groups, groupRecord)
	}
	return visibleRecords(users, userRecord)
}
