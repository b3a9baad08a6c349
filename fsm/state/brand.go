package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// Brands holds at most one record per organization.
var Brands = declareTable(table[*directory.Brand]{
	frame: frameBrand, fields: record.Brand,
	order:   func(_, _ *directory.Brand) bool { return false },
	version: func(b *directory.Brand) uint64 { return b.Version },

	nothingToErase: "The table contains only organization settings.",
	lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
})

// Brand returns the organization's brand, or a zero Brand if it has none.
func (o *Organization) Brand() *directory.Brand {
	if brand, ok := Brands.first(o); ok {
		return brand
	}
	return new(directory.Brand)
}
