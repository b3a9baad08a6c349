package fsm

import (
	"fmt"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func recordNodes(tx *txn, n *command.NoteNodes) (command.Result, *directory.Error) {
	if len(n.Names) > command.MaxNodes {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "names",
			"at most %d nodes can be recorded at once", command.MaxNodes)
	}
	var result command.Result
	for _, name := range n.Names {
		if _, known := tx.state.KnownNode(name); known || !isValidNodeName(name) {
			continue
		}
		tx.state.PutKnownNode(&directory.KnownNode{Name: strings.Clone(name), Joined: tx.now})
		result = tx.resultForChange(tx.now)
	}
	tx.auditManual("member.joined", strings.Join(n.Names, ", "), "")
	return result, nil
}

func removeNode(tx *txn, n *command.RemoveNode) (command.Result, *directory.Error) {
	if !isValidNodeName(n.Name) {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "name",
			"the node name must be 1 to %d characters", directory.MaxNodeName)
	}
	next := directory.KnownNode{Name: strings.Clone(n.Name), Joined: tx.now}
	if current, known := tx.state.KnownNode(n.Name); known {
		if current.Removed != 0 {
			return command.Result{Created: current.Joined}, nil
		}
		next.Joined = current.Joined
	}
	next.Removed, next.Actor = tx.now, strings.Clone(tx.actor)
	tx.state.PutKnownNode(&next)
	tx.auditManual("member.removed", n.Name, "")
	return tx.resultForChange(next.Joined), nil
}

// allowNodeToRejoin lets a removed node rejoin. It deletes the node's record, so that the node is treated as new when it
// returns.
func allowNodeToRejoin(tx *txn, n *command.AllowNode) (command.Result, *directory.Error) {
	if !tx.state.IsNodeRemoved(n.Name) {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "",
			"node %q is not in the list of removed nodes", n.Name)
	}
	tx.state.DeleteKnownNode(n.Name)
	tx.auditManual("member.allowed", n.Name, "")
	return tx.resultForChange(0), nil
}

func recordDivergenceResolution(tx *txn, n *command.KeepNode) (command.Result, *directory.Error) {
	tx.auditManual("member.kept", n.Name, "")
	return tx.resultForChange(0), nil
}

func isValidNodeName(name string) bool { return name != "" && len(name) <= directory.MaxNodeName }

func endQuietMode(tx *txn, q *command.EndQuiet) (command.Result, *directory.Error) {
	if tx.state.QuietSince() == 0 {
		return command.Result{}, nil
	}
	if tx.state.Level() >= levels.V0_41 {
		requireSnapshots(tx)
	}
	tx.state.EndQuietMode()
	if q.Drop {
		tx.state.DropMessages()
	}
	tx.auditManual("region.restored", "", "")
	return tx.resultForChange(0), nil
}

func recordBackup(tx *txn, n *command.NoteBackup) (command.Result, *directory.Error) {
	at := min(n.Began, tx.now) // the node's clock may be ahead of the ledger's
	if at <= tx.state.LatestBackup().At {
		return command.Result{}, nil
	}
	tx.state.PutLatestBackup(&directory.Backup{At: at, Actor: strings.Clone(tx.actor), Seq: n.Seq, Size: n.Size})
	tx.auditManual("backup.taken", fmt.Sprint(n.Seq), "")
	return tx.resultForChange(0), nil
}

func resealSecrets(tx *txn, r *command.Reseal) (command.Result, *directory.Error) {
	tx.state.Reseal(tx.organizationID, r.Secrets)
	tx.audit("secrets.resealed", "", "")
	return tx.resultForChange(0), nil
}
