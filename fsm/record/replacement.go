package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// Replacement reads or writes a directory.Replacement.
func Replacement(f wire.Fields, r *directory.Replacement) {
	Client(f, &r.Former)
	wire.Text(f, &r.Provider)
	wire.Int(f, &r.Started)
	wire.Int(f, &r.HandoverStarted)
	wire.Uint(f, &r.FirstNew)
}

// ClaimBlock reads or writes a directory.ClaimBlock.
func ClaimBlock(f wire.Fields, b *directory.ClaimBlock) {
	wire.Uint(f, &b.Group)
	wire.Uint(f, &b.First)
	wire.Uint(f, &b.Bits)
}
