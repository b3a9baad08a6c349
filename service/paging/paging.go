package paging

import (
	"cmp"
	"encoding/base64"
	"iter"
	"math"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Page sizes for paginated lists.
const (
	defaultPageSize = 50
	maxPageSize     = 200
)

// Parse returns the requested page size and the position of the last row on the previous page. The position is empty
// for the first page. Invalid input results in a KindInvalid error.
func Parse(p api.Paging) (size int, after string, err error) {
	if p.PageSize < 0 || p.PageSize > maxPageSize {
		return 0, "", directory.Errorf(directory.KindInvalid, "page_size", "%s must be between 1 and %d", "page_size",
			maxPageSize)
	}
	position, err := base64.RawURLEncoding.Strict().DecodeString(p.PageToken)
	if err != nil {
		return 0, "", InvalidTokenError()
	}
	return cmp.Or(p.PageSize, defaultPageSize), string(position), nil
}

// ParseNumber is like Parse, but for lists that are sorted by number. The position must come from FormatNumber.
func ParseNumber(p api.Paging) (size int, after uint32, err error) {
	size, position, err := Parse(p)
	if err != nil || position == "" {
		return size, 0, err
	}
	_, after, ok := directory.ParsePair(position)
	if !ok {
		return 0, 0, InvalidTokenError()
	}
	return size, after, nil
}

// FormatNumber formats a row's position in a list that is sorted by number.
func FormatNumber(n uint32) string { return directory.FormatPair(0, n) }

// Position identifies a row of a log.
type Position struct {
	Seq     uint64
	Ordinal uint32
}

// Newest is newer than all rows.
var Newest = Position{Seq: math.MaxUint64}

// IsNewerThan reports whether p is newer than the given row.
func (p Position) IsNewerThan(seq uint64, ordinal uint32) bool {
	return seq < p.Seq || seq == p.Seq && ordinal < p.Ordinal
}

// ParseNewestFirst is like Parse, but for rows that are listed by descending seq and ordinal. It returns the position of the
// previous page's last row. For the first page, that position is newer than all rows.
func ParseNewestFirst(p api.Paging) (size int, last Position, err error) {
	size, after, err := Parse(p)
	if err != nil || after == "" {
		return size, Newest, err
	}
	seq, ordinal, ok := directory.ParsePair(after)
	if !ok {
		return 0, Position{}, InvalidTokenError()
	}
	return size, Position{seq, ordinal}, nil
}

func InvalidTokenError() error {
	return directory.Errorf(directory.KindInvalid, "page_token",
		"page_token must be a next_page_token value from a previous response")
}

// TakePage returns one page of rows, up to the given size. If more rows follow, it also returns the token for the next
// page. The token encodes the position of the last returned row.
func TakePage[T any](rows iter.Seq[T], size int, position func(T) string) (page []T, next api.NextPage) {
	for row := range rows {
		if len(page) == size {
			next = NextPageAfter(position(page[size-1]))
			break
		}
		page = append(page, row)
	}
	return page, next
}

// NextPageAfter returns the token for the page that starts after the given position.
func NextPageAfter(position string) api.NextPage {
	return api.NextPage{NextPageToken: base64.RawURLEncoding.EncodeToString([]byte(position))}
}
