package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// RestoreLoss restores the access that users lost. Group memberships are stored separately from the identity provider's
// data, and everything else is restored as manual grants.
type RestoreLoss struct {
	Loss  uint64
	Users []directory.ResourceID
	Part  directory.LossSelector
}

func (*RestoreLoss) Kind() Kind { return KindRestoreLoss }
func (p *RestoreLoss) fields(f wire.Fields) {
	wire.Uint(f, &p.Loss)
	wire.Texts(f, &p.Users)
	f.Later(wire.SixthLevel, func(f wire.Fields) {
		wire.Uints(f, &p.Part.Groups)
		wire.Int(f, &p.Part.From)
		wire.Int(f, &p.Part.Until)
	})
}

// EndRestored revokes the access that RestoreLoss restored for the given users.
type EndRestored struct {
	Loss  uint64
	Users []directory.ResourceID
}

func (*EndRestored) Kind() Kind { return KindEndRestored }
func (p *EndRestored) fields(f wire.Fields) {
	wire.Uint(f, &p.Loss)
	wire.Texts(f, &p.Users)
}
