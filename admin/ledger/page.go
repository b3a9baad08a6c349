package ledger

import (
	"cmp"
	"encoding/base64"
	"iter"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Bounds of the lists that have pages.
const (
	defaultPageSize = 50
	maxPageSize     = 200
)

// Bounds returns how many rows a page has at most, and the position after which it begins; "" is the beginning. Errors:
// KindInvalid.
func Bounds(p api.Paging) (size int, after string, err error) {
	if p.PageSize < 0 || p.PageSize > maxPageSize {
		return 0, "", directory.Errorf(directory.KindInvalid, "page_size", "page_size must be 1 to %d", maxPageSize)
	}
	position, err := base64.RawURLEncoding.Strict().DecodeString(p.PageToken)
	if err != nil {
		return 0, "", BadToken()
	}
	return cmp.Or(p.PageSize, defaultPageSize), string(position), nil
}

// ByNumber is Bounds for rows that are ordered by a number; a position is Number of the last one.
func ByNumber(p api.Paging) (size int, after uint32, err error) {
	size, position, err := Bounds(p)
	if err != nil || position == "" {
		return size, 0, err
	}
	_, after, ok := directory.ParsePair(position)
	if !ok {
		return 0, 0, BadToken()
	}
	return size, after, nil
}

// Number formats the position of a row that is ordered by a number.
func Number(n uint32) string { return directory.Pair(0, n) }

// NewestFirst is Bounds for rows that have a seq and an ordinal; the beginning is after all of them.
func NewestFirst(p api.Paging) (size int, older func(seq uint64, ordinal uint32) bool, err error) {
	size, after, err := Bounds(p)
	if err != nil || after == "" {
		return size, func(uint64, uint32) bool { return true }, err
	}
	last, ordinal, ok := directory.ParsePair(after)
	if !ok {
		return 0, nil, BadToken()
	}
	return size, func(s uint64, o uint32) bool { return s < last || s == last && o < ordinal }, nil
}

func BadToken() error {
	return directory.Errorf(directory.KindInvalid, "page_token", "page_token must be the next_page_token of an earlier answer")
}

// Take returns the first size rows, and the token of the next page where there is one: the position of the last row.
func Take[T any](rows iter.Seq[T], size int, position func(T) string) (page []T, next api.NextPage) {
	for row := range rows {
		if len(page) == size {
			next = After(position(page[size-1]))
			break
		}
		page = append(page, row)
	}
	return page, next
}

// After leads to the page that begins after a place.
func After(place string) api.NextPage {
	return api.NextPage{NextPageToken: base64.RawURLEncoding.EncodeToString([]byte(place))}
}

// Exactly returns same if a row matches it, and like otherwise: a search finds exact matches, or else similar ones.
func Exactly[T any](rows iter.Seq[T], same, like func(T) bool) func(T) bool {
	for row := range rows {
		if same(row) {
			return same
		}
	}
	return like
}

// Where returns the rows for which keep is true.
func Where[T any](rows iter.Seq[T], keep func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for row := range rows {
			if keep(row) && !yield(row) {
				return
			}
		}
	}
}

// Count counts rows.
func Count[T any](rows iter.Seq[T]) (n int) {
	for range rows {
		n++
	}
	return n
}

// Show turns rows into those of an answer, one after the other.
func Show[From, To any](rows iter.Seq[From], show func(From) To) iter.Seq[To] {
	return func(yield func(To) bool) {
		for row := range rows {
			if !yield(show(row)) {
				return
			}
		}
	}
}

// Each turns the rows of a list into those of an answer.
func Each[From, To any](rows []From, show func(From) To) []To {
	shown := make([]To, len(rows))
	for i, row := range rows {
		shown[i] = show(row)
	}
	return shown
}
