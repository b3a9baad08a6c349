package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// PutBrand replaces the brand of the header's organization. With empty fields it has none.
type PutBrand struct {
	ExpectVersion uint64 // 0: it must have none
	directory.BrandFields
}

func (*PutBrand) Kind() Kind { return KindPutBrand }
func (p *PutBrand) fields(f wire.Fields) {
	wire.Uint(f, &p.ExpectVersion)
	record.BrandFields(f, &p.BrandFields)
}
