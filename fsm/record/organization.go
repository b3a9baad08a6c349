package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// LaterOrganizationFields reads or writes the organization fields that were added at level 8 or later. They come last
// in both commands and snapshots.
func LaterOrganizationFields(f wire.Fields, o *directory.OrganizationFields) {
	f.Later(wire.Level8, func(f wire.Fields) {
		wire.Text(f, &o.ReferenceID)
		wire.TextList(f, &o.Withheld)
	})
}
