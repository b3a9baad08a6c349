package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func repairTime(tx *txn, r *command.RepairTime) (command.Result, *directory.Error) {
	if r.To <= 0 || tx.now-r.To <= directory.MinTimeRepair {
		return command.Result{}, nil
	}
	tx.audit("time.repaired", formatAuditTime(tx.now), "")
	tx.state.RepairTime(r.To)
	tx.now = r.To
	requireSnapshots(tx) // A receiver ignores events that seem older than its last snapshot.
	return tx.resultForChange(0), nil
}

func recordTimeJump(tx *txn, n *command.NoteTimeJump) (command.Result, *directory.Error) {
	tx.state.DelayDeletions(n.To + directory.DeletionDelay)
	tx.audit("time.jumped", formatAuditTime(n.To), "")
	return tx.resultForChange(0), nil
}

func formatAuditTime(at directory.Time) string { return at.UTC().Format("2006-01-02T15:04:05Z") }
