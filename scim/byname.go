package scim

import (
	"slices"

	"domicile/fsm/state"
)

// isSortedByName tells that everything of one kind is asked for in the order of its unique name, which the ledger keeps.
func (q *compiledQuery) isSortedByName() bool {
	if len(q.plans) != 1 || q.plans[0].hasFilter() || q.useCursor {
		return false
	}
	return q.sortText == nameAttribute(q.plans[0].kind)+" ascending" || q.isDescendingByName()
}

func (q *compiledQuery) isDescendingByName() bool {
	return q.sortText == nameAttribute(q.plans[0].kind)+" descending"
}

// nameAttribute is the attribute that is unique in an organization.
func nameAttribute(kind Kind) string { return [kinds]string{"userName", "displayName"}[kind] }

// listByName returns a page of everything in the order of names, without decoding or sorting. Backwards, the page is the
// mirror image of one counted from the other end.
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
