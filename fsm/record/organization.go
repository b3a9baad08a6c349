package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// LaterOrganizationFields reads or writes the organization fields that were added in v0.11 or later. They come last
// in both commands and snapshots. Only snapshots have neverConnected and rolesUnchecked; commands pass nil.
func LaterOrganizationFields(f wire.Fields, o *directory.OrganizationFields, neverConnected, rolesUnchecked *bool) {
	f.Later(levels.V0_11, func(f wire.Fields) {
		wire.Text(f, &o.ReferenceID)
		wire.TextList(f, &o.Withheld)
		f.Later(levels.V0_19, func(f wire.Fields) {
			if neverConnected != nil {
				f.Bool(neverConnected)
			}
			f.Later(levels.V0_42, func(f wire.Fields) {
				wire.Int(f, &o.AgentIdle)
				wire.Int(f, &o.AgentLifetime)
				f.Bool(&o.LongGrantsWithoutSync)
				wire.TextList(f, &o.ForbiddenApplications)
				f.Later(levels.V0_43, func(f wire.Fields) {
					f.Bool(&o.DeriveEmails)
					if rolesUnchecked != nil {
						f.Bool(rolesUnchecked)
					}
				})
			})
		})
	})
}
