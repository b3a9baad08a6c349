package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// RestoreLoss puts memberships that people lost beside the identity provider's facts, and gives them by hand what else they lost.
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

// EndRestored takes back what RestoreLoss gave people.
type EndRestored struct {
	Loss  uint64
	Users []directory.ResourceID
}

func (*EndRestored) Kind() Kind { return KindEndRestored }
func (p *EndRestored) fields(f wire.Fields) {
	wire.Uint(f, &p.Loss)
	wire.Texts(f, &p.Users)
}
