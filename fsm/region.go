package fsm

import (
	"fmt"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func noteNodes(tx *applying, p *command.NoteNodes) (command.Result, *directory.Error) {
	if len(p.Names) > command.MaxNodes {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "names", "at most %d nodes at once", command.MaxNodes)
	}
	var result command.Result
	for _, name := range p.Names {
		if _, known := tx.state.KnownNode(name); known || !validNode(name) {
			continue
		}
		tx.state.PutKnownNode(&directory.KnownNode{Name: strings.Clone(name), Joined: tx.now})
		result = tx.changed(tx.now)
	}
	tx.tellByHand("member.joined", strings.Join(p.Names, ", "), "")
	return result, nil
}

func removeNode(tx *applying, p *command.RemoveNode) (command.Result, *directory.Error) {
	if !validNode(p.Name) {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "name", "a node's name has 1 to %d characters", directory.MaxNodeName)
	}
	next := directory.KnownNode{Name: strings.Clone(p.Name), Joined: tx.now}
	if present, known := tx.state.KnownNode(p.Name); known {
		if present.Removed != 0 {
			return command.Result{Created: present.Joined}, nil
		}
		next.Joined = present.Joined
	}
	next.Removed, next.Actor = tx.now, strings.Clone(tx.actor)
	tx.state.PutKnownNode(&next)
	tx.tellByHand("member.removed", p.Name, "")
	return tx.changed(next.Joined), nil
}

// allowNode forgets the node, so that its return is noted as that of a new one.
func allowNode(tx *applying, p *command.AllowNode) (command.Result, *directory.Error) {
	if !tx.state.Removed(p.Name) {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "no node %q was removed", p.Name)
	}
	tx.state.DeleteKnownNode(p.Name)
	tx.tellByHand("member.allowed", p.Name, "")
	return tx.changed(0), nil
}

func keepNode(tx *applying, p *command.KeepNode) (command.Result, *directory.Error) {
	tx.tellByHand("member.kept", p.Name, "")
	return tx.changed(0), nil
}

func validNode(name string) bool { return name != "" && len(name) <= directory.MaxNodeName }

func endQuiet(tx *applying, p *command.EndQuiet) (command.Result, *directory.Error) {
	if tx.state.QuietSince() == 0 {
		return command.Result{}, nil
	}
	tx.state.EndQuiet()
	if p.Drop {
		tx.state.DropMessages()
	}
	tx.tellByHand("region.restored", "", "")
	return tx.changed(0), nil
}

func noteBackup(tx *applying, p *command.NoteBackup) (command.Result, *directory.Error) {
	at := min(p.Began, tx.now) // a node's clock may be ahead
	if at <= tx.state.Backup().At {
		return command.Result{}, nil
	}
	tx.state.PutBackup(&directory.Backup{At: at, Actor: strings.Clone(tx.actor), Seq: p.Seq, Size: p.Size})
	tx.tellByHand("backup.taken", fmt.Sprint(p.Seq), "")
	return tx.changed(0), nil
}

func reseal(tx *applying, p *command.Reseal) (command.Result, *directory.Error) {
	tx.state.Reseal(tx.organizationID, p.Secrets)
	tx.tell("secrets.resealed", "", "")
	return tx.changed(0), nil
}
