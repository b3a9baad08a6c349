package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// Brand reads or writes an organization's brand.
func Brand(f wire.Fields, b *directory.Brand) {
	wire.Int(f, &b.Modified)
	wire.Uint(f, &b.Version)
	BrandFields(f, &b.BrandFields)
}

// BrandFields reads or writes the configurable fields of a brand. These fields come last in both the record and the
// command, so that new fields can be appended.
func BrandFields(f wire.Fields, b *directory.BrandFields) {
	wire.Text(f, &b.Name)
	wire.Text(f, &b.Color)
	wire.Text(f, &b.Support)
	wire.Text(f, &b.Logo)
}
