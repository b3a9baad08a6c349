package paging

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

// Parse returns how many rows a page has at most, and the position after which it begins; "" is the beginning. Errors:
// KindInvalid.
func Parse(p api.Paging) (size int, after string, err error) {
	if p.PageSize < 0 || p.PageSize > maxPageSize {
		return 0, "", directory.Errorf(directory.KindInvalid, "page_size", "%s must be 1 to %d", "page_size", maxPageSize)
	}
	position, err := base64.RawURLEncoding.Strict().DecodeString(p.PageToken)
	if err != nil {
		return 0, "", InvalidToken()
	}
	return cmp.Or(p.PageSize, defaultPageSize), string(position), nil
}

// ParseNumber is Parse for rows that are ordered by a number; a position is FormatNumber of the last one.
func ParseNumber(p api.Paging) (size int, after uint32, err error) {
	size, position, err := Parse(p)
	if err != nil || position == "" {
		return size, 0, err
	}
	_, after, ok := directory.ParsePair(position)
	if !ok {
		return 0, 0, InvalidToken()
	}
	return size, after, nil
}

// FormatNumber formats the position of a row that is ordered by a number.
func FormatNumber(n uint32) string { return directory.FormatPair(0, n) }

// ParseNewestFirst is Parse for rows that have a seq and an ordinal; the beginning is after all of them.
func ParseNewestFirst(p api.Paging) (size int, older func(seq uint64, ordinal uint32) bool, err error) {
	size, after, err := Parse(p)
	if err != nil || after == "" {
		return size, func(uint64, uint32) bool { return true }, err
	}
	last, ordinal, ok := directory.ParsePair(after)
	if !ok {
		return 0, nil, InvalidToken()
	}
	return size, func(s uint64, o uint32) bool { return s < last || s == last && o < ordinal }, nil
}

func InvalidToken() error {
	return directory.Errorf(directory.KindInvalid, "page_token", "page_token must be the next_page_token of an earlier answer")
}

// Take returns the first size rows, and the token of the next page where there is one: the position of the last row.
func Take[T any](rows iter.Seq[T], size int, position func(T) string) (page []T, next api.NextPage) {
	for row := range rows {
		if len(page) == size {
			next = NextAfter(position(page[size-1]))
			break
		}
		page = append(page, row)
	}
	return page, next
}

// NextAfter leads to the page that begins after a place.
func NextAfter(position string) api.NextPage {
	return api.NextPage{NextPageToken: base64.RawURLEncoding.EncodeToString([]byte(position))}
}
