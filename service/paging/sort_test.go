package paging

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

func newSort(order string) Sort[SortKey] {
	return Sort[SortKey]{Order: order, Key: func(row SortKey) SortKey {
		if field, _ := ParseOrder(order); field == "name" {
			row.Number = 0
		}
		return row
	}}
}

func newRandomRow(random *rand.Rand, id int) SortKey {
	return SortKey{Number: random.Int64N(4), Name: []string{"", "a", "a\x00b", "b", "c"}[random.IntN(5)], ID: fmt.Sprint(id)}
}

func TestSort_neitherRepeatsNorSkipsUnchangedRows(t *testing.T) {
	const unchanged, changing = 60, 20
	byName := func(a, b SortKey) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) }
	for order, compare := range map[string]func(a, b SortKey) int{
		"name":   byName,
		"-name":  func(a, b SortKey) int { return cmp.Or(cmp.Compare(b.Name, a.Name), byName(a, b)) },
		"users":  func(a, b SortKey) int { return cmp.Or(cmp.Compare(a.Number, b.Number), byName(a, b)) },
		"-users": func(a, b SortKey) int { return cmp.Or(cmp.Compare(b.Number, a.Number), byName(a, b)) },
	} {
		for _, size := range []int{1, 2, 7, unchanged, maxPageSize} {
			random, sort := rand.New(rand.NewPCG(1, uint64(size))), newSort(order)
			sort.Keep = func(row SortKey) bool { return row.ID != "0" }
			var stable, got []SortKey
			for id := range unchanged {
				stable = append(stable, newRandomRow(random, id))
			}
			for token, isFirst := "", true; token != "" || isFirst; isFirst = false {
				rows := slices.Clone(stable)
				for id := range changing {
					rows = append(rows, newRandomRow(random, unchanged+id))
				}
				_, after, _ := Parse(api.Paging{PageToken: token})
				page, err := sort.TakePage(slices.Values(rows), size, after)
				if token = page.Next.NextPageToken; err != nil || page.Total != len(rows) || token != "" && len(page.Rows) != size {
					t.Fatalf("%s in pages of %d: %+v, %v", order, size, page, err)
				}
				got = append(got, slices.DeleteFunc(page.Rows, func(row SortKey) bool { return !slices.Contains(stable, row) })...)
			}
			if want := slices.SortedFunc(slices.Values(stable[1:]), compare); !slices.Equal(got, want) {
				t.Errorf("%s in pages of %d:\n%v, want\n%v", order, size, got, want)
			}
		}
	}
}

func TestSort_rejectsMalformedAndForeignPositions(t *testing.T) {
	for _, after := range []string{"x", "name\x000\x00id", "name\x00one\x00id\x00a", formatSortPosition("-name", SortKey{ID: "id"})} {
		if _, err := newSort("name").TakePage(slices.Values([]SortKey{{}}), 1, after); directory.KindOf(err) != directory.KindInvalid {
			t.Errorf("position %q: %v", after, err)
		}
	}
}
