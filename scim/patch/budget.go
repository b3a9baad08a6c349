package patch

import "sync/atomic"

// Limits on the comparisons of one request, including all operations of a bulk request. A comparison counts once for each element that
// it checks. Those of the form `value eq "…"` look their elements up, and never count.
const (
	MaxElementComparisons = 1_000_000 // with the elements of multi-valued attributes
	MaxMemberComparisons  = 200_000   // with the members of groups
	// shortList is the length up to which checking a list is free, so that no request about ordinary users is ever refused.
	shortList = 32
)

// Budget counts the comparisons of one request. The zero value has counted none. It is safe for concurrent use.
type Budget struct{ elements, members atomic.Int64 }

func (b *Budget) spendOnElements(elements, terms int) error {
	if spend(&b.elements, MaxElementComparisons, elements, terms) {
		return nil
	}
	return &LimitError{Limit: MaxElementComparisons,
		Items: "comparisons with the elements of lists, counted over a whole bulk request; use value eq, or send smaller requests"}
}

// SpendOnMembers counts the comparisons of a filter with the members of a group. It returns a *LimitError if earlier ones have used
// up the budget. The function counts the members, and may stop at its limit.
func (b *Budget) SpendOnMembers(countUpTo func(limit int) int, terms int) error {
	left := max(MaxMemberComparisons-int(b.members.Load()), 0)
	if spend(&b.members, MaxMemberComparisons, countUpTo(left+shortList+1), terms) {
		return nil
	}
	return &LimitError{Limit: MaxMemberComparisons,
		Items: "comparisons with members, counted over a whole bulk request; use value eq, or send smaller requests"}
}

// spend allows the work that passes the limit, so that the first filter of a request succeeds on a list of any length.
func spend(spent *atomic.Int64, limit int64, elements, terms int) bool {
	if elements <= shortList || terms == 0 {
		return true
	}
	cost := int64(elements) * int64(terms)
	return spent.Add(cost)-cost < limit
}
