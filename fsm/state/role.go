package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// Roles holds the custom roles that the operator added.
var Roles = declareTable(table[*directory.Role]{
	frame: frameRole, fields: record.Role,
	order: func(a, b *directory.Role) bool { return a.ID < b.ID },

	nothingToErase: "The table contains only region settings.",
	lifeCycle:      regionData,
})

// Role returns the custom role with the given ID.
func (t *tables) Role(id directory.RoleID) (*directory.Role, bool) {
	return Roles.get(t, &directory.Role{ID: id})
}

// Roles iterates over the custom roles in ID order.
func (t *tables) Roles() iter.Seq[*directory.Role] { return Roles.all(t) }
