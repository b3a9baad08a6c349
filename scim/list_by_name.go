package scim

import (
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

// listByName returns a page of all resources in name order, without decoding or sorting them. For descending order, it
// takes the corresponding page from the other end and reverses it.
func listByName(o *state.Organization, q *compiledQuery, b *buffer) page {
	kind := q.plans[0].kind
	total := countRecords(o, kind)
	first, last := min(q.start, total), min(q.start+q.count, total)
	if q.isDescendingByName() {
		first, last = total-last, total-first
	}
	seq := visibleRecords(o.UsersByNamePrefix(""), userRecord)
	if kind == Groups {
		seq = visibleRecords(o.GroupsByNamePrefix(""), groupRecord)
	}
	i := 0
	for r := range seq {
		if i >= last {
			break
		}
		if i >= first {
			b.records = append(b.records, r)
		}
		i++
	}
	if q.isDescendingByName() {
		slices.Reverse(b.records)
	}
	return page{total: total}
}
