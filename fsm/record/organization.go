package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// LaterOrganizationFields carries what is chosen about an organization since the eighth level: commands and snapshots end with it.
func LaterOrganizationFields(f wire.Fields, o *directory.OrganizationFields) {
	f.Later(wire.EighthLevel, func(f wire.Fields) {
		wire.Text(f, &o.ReferenceID)
		wire.Texts(f, &o.Withheld)
	})
}
