package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// groupClaimOptions reads or writes the settings of a group claim that were added in v0.41.
func groupClaimOptions(f wire.Fields, g *directory.GroupClaim) {
	wire.Text(f, &g.Separator)
	f.Bool(&g.KeepIfAbsent)
}

// groupHistory reads or writes what sign-ins have shown about a connection's group claim.
func groupHistory(f wire.Fields, h *directory.GroupHistory) {
	wire.Uint(f, &h.Arrival)
	wire.UintList(f, &h.Lost)
	wire.Int(f, &h.LostSince)
	wire.List(f, &h.Reported, func(f wire.Fields, p *directory.GroupProblem) {
		wire.Uint(f, &p.Status)
		wire.Int(f, &p.At)
	})
}
