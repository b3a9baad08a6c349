package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// groupClaimOptions reads or writes the settings of a group claim that were added at level 15.
func groupClaimOptions(f wire.Fields, g *directory.GroupClaim) {
	wire.Text(f, &g.Separator)
	f.Bool(&g.KeepIfAbsent)
}
