package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// RestoreLoss restores the access that users lost. Restored group memberships are stored separately from the identity
// provider's data. Teams and roles are restored as manual grants.
type RestoreLoss struct {
	Loss     uint64
	Users    []directory.ResourceID
	Selector directory.LossSelector
}

func (*RestoreLoss) Kind() Kind { return KindRestoreLoss }
func (r *RestoreLoss) fields(f wire.Fields) {
	wire.Uint(f, &r.Loss)
	wire.TextList(f, &r.Users)
	f.Later(levels.V0_11, func(f wire.Fields) {
		wire.UintList(f, &r.Selector.Groups)
		wire.Int(f, &r.Selector.From)
		wire.Int(f, &r.Selector.Until)
	})
}

// EndRestored revokes the access that RestoreLoss restored for the given users.
type EndRestored struct {
	Loss  uint64
	Users []directory.ResourceID
}

func (*EndRestored) Kind() Kind { return KindEndRestored }
func (r *EndRestored) fields(f wire.Fields) {
	wire.Uint(f, &r.Loss)
	wire.TextList(f, &r.Users)
}
