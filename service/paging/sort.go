package paging

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"

	"domicile/internal/api"
)

// SortKey is the position of a row in a sorted list.
type SortKey struct {
	Number int64  // the value of the sort field; 0 if the list is sorted by name
	Name   string // orders rows with the same number
	ID     string // orders rows with the same name
}

// Sort selects pages from rows that have no index in the requested order. Each page costs one scan, and memory for two pages.
type Sort[T any] struct {
	Order string // the API's order parameter: a field's name, with a leading "-" for descending order
	Key   func(T) SortKey
	// Keep, unless it is nil, is a filter that is too slow for every row. It is called only for rows that could be on the page.
	Keep func(T) bool
}

// SortedPage is a page that Sort has selected.
type SortedPage[T any] struct {
	Rows  []T
	Next  api.NextPage
	Total int // number of rows on all pages, including those that Keep rejects
}

// ParseOrder splits an order parameter into the field's name and the direction.
func ParseOrder(order string) (field string, descending bool) { return strings.CutPrefix(order, "-") }

type keyedRow[T any] struct {
	key SortKey
	row T
}

// TakePage returns the page after a position from Parse. A position holds a key instead of an offset, so a change to one row
// never moves another row to a different side of it. The error is KindInvalid if the position belongs to another order.
func (s Sort[T]) TakePage(rows iter.Seq[T], size int, after string) (page SortedPage[T], err error) {
	start, ok := parseSortPosition(s.Order, after)
	if after != "" && !ok {
		return page, InvalidTokenError()
	}
	compare := newKeyComparison(s.Order)
	var first []keyedRow[T]
	isTrimmed := false // whether first[size] is known to be beyond the page
	trim := func() {
		slices.SortFunc(first, func(a, b keyedRow[T]) int { return compare(a.key, b.key) })
		if len(first) > size {
			first, isTrimmed = first[:size+1], true
		}
	}
	for row := range rows {
		page.Total++
		key := s.Key(row)
		if after != "" && compare(key, start) <= 0 || isTrimmed && compare(key, first[size].key) > 0 || s.Keep != nil && !s.Keep(row) {
			continue
		}
		if first = append(first, keyedRow[T]{key, row}); len(first) > 2*size {
			trim()
		}
	}
	if trim(); isTrimmed {
		first, page.Next = first[:size], NextPageAfter(formatSortPosition(s.Order, first[size-1].key))
	}
	for _, keyed := range first {
		page.Rows = append(page.Rows, keyed.row)
	}
	return page, nil
}

// newKeyComparison returns the comparison for an order. Only the sort field is ever reversed, so rows with the same number are
// always in alphabetical order.
func newKeyComparison(order string) func(a, b SortKey) int {
	numberSign, nameSign := 1, 1
	if field, descending := ParseOrder(order); descending && field == "name" {
		nameSign = -1
	} else if descending {
		numberSign = -1
	}
	return func(a, b SortKey) int {
		switch {
		case a.Number != b.Number:
			return numberSign * cmp.Compare(a.Number, b.Number)
		case a.Name != b.Name:
			return nameSign * strings.Compare(a.Name, b.Name)
		}
		return strings.Compare(a.ID, b.ID)
	}
}

// formatSortPosition puts the name last, because it is the only part that may contain the separator.
func formatSortPosition(order string, key SortKey) string {
	return strings.Join([]string{order, strconv.FormatInt(key.Number, 10), key.ID, key.Name}, "\x00")
}

// IsSortedByName reports whether a position comes from a Sort by name. A list's default order must reject it.
func IsSortedByName(position string) bool {
	_, ascending := parseSortPosition("name", position)
	_, descending := parseSortPosition("-name", position)
	return ascending || descending
}

func parseSortPosition(order, position string) (SortKey, bool) {
	parts := strings.SplitN(position, "\x00", 4)
	if len(parts) != 4 || parts[0] != order {
		return SortKey{}, false
	}
	number, err := strconv.ParseInt(parts[1], 10, 64)
	return SortKey{Number: number, Name: parts[3], ID: parts[2]}, err == nil
}
