package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// Brand is the format of an organization's brand.
func Brand(f wire.Fields, b *directory.Brand) {
	wire.Int(f, &b.Modified)
	wire.Uint(f, &b.Version)
	BrandFields(f, &b.BrandFields)
}

// BrandFields is that of what is chosen about it. It ends the record and the command, so that it can grow.
func BrandFields(f wire.Fields, b *directory.BrandFields) {
	wire.Text(f, &b.Name)
	wire.Text(f, &b.Color)
	wire.Text(f, &b.Support)
	wire.Text(f, &b.Logo)
}
