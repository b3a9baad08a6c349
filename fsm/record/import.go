package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func Imported(f wire.Fields, i *directory.ImportRecord) {
	wire.Text(f, &i.Organization)
	wire.Text(f, &i.ID)
	f.Bool(&i.Group)
	wire.Text(f, &i.SCIMID)
	f.Bool(&i.AwaitsProvisioning)
	f.Later(levels.V0_19, func(f wire.Fields) {
		wire.Text(f, &i.UnverifiedEmail)
		f.Later(levels.V0_43, func(f wire.Fields) {
			f.Bool(&i.Returned)
			f.Bool(&i.NeverImported)
		})
	})
}

func SCIMPath(f wire.Fields, p *directory.SCIMPath) { wire.Text(f, &p.Path) }
