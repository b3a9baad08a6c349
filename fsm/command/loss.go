package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// RestoreLoss restores the access that users lost. Restored group memberships are stored separately from the identity
// provider's data. Teams and roles are restored as grants. Both expire after directory.RestoredLifetime.
type RestoreLoss struct {
	Loss     uint64
	Users    []directory.ResourceID
	Selector directory.LossSelector
	// IncludeSettled also restores the access that somebody ended on purpose after an earlier restore.
	IncludeSettled bool
}

func (*RestoreLoss) Kind() Kind { return KindRestoreLoss }
func (r *RestoreLoss) fields(f wire.Fields) {
	wire.Uint(f, &r.Loss)
	wire.TextList(f, &r.Users)
	f.Later(levels.V0_11, func(f wire.Fields) {
		wire.UintList(f, &r.Selector.Groups)
		wire.Int(f, &r.Selector.From)
		wire.Int(f, &r.Selector.Until)
		f.Later(levels.V0_44, func(f wire.Fields) { f.Bool(&r.IncludeSettled) })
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

// KeepRestored lets the access that RestoreLoss restored for the given users last directory.RestoredLifetime from now. It skips
// users who are inactive.
type KeepRestored struct {
	Loss   uint64
	Users  []directory.ResourceID
	Manual bool // replace the access with manual grants that do not expire
}

func (*KeepRestored) Kind() Kind { return KindKeepRestored }
func (k *KeepRestored) fields(f wire.Fields) {
	wire.Uint(f, &k.Loss)
	wire.TextList(f, &k.Users)
	f.Bool(&k.Manual)
}

// RemindRestored queues a reminder for each loss whose restored access ends soon, unless the owners already had one.
type RemindRestored struct{}

func (*RemindRestored) Kind() Kind         { return KindRemindRestored }
func (*RemindRestored) fields(wire.Fields) {}
