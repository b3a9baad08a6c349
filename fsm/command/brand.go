package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// PutBrand replaces the organization's brand. If all fields are empty, the brand is removed.
type PutBrand struct {
	ExpectVersion uint64 // 0 if the organization must not have a brand yet
	directory.BrandFields
}

func (*PutBrand) Kind() Kind { return KindPutBrand }
func (p *PutBrand) fields(f wire.Fields) {
	wire.Uint(f, &p.ExpectVersion)
	record.BrandFields(f, &p.BrandFields)
}
