package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// RepairTime sets the ledger's time back. It has no effect unless the ledger is more than directory.MinTimeRepair ahead of To. The
// command has no organization.
type RepairTime struct{ To directory.Time }

func (*RepairTime) Kind() Kind             { return KindRepairTime }
func (r *RepairTime) fields(f wire.Fields) { wire.Int(f, &r.To) }

// NoteTimeJump delays deletions, because the next entry's timestamp will be To. The leader proposes it with the timestamp from before
// the jump. The command has no organization.
type NoteTimeJump struct{ To directory.Time }

func (*NoteTimeJump) Kind() Kind             { return KindNoteTimeJump }
func (n *NoteTimeJump) fields(f wire.Fields) { wire.Int(f, &n.To) }
