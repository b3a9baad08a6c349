package fsm

import (
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// freezeOrganization extends a freeze that is active, and keeps its seq, so that the copy of a concurrent deletion stays valid.
func freezeOrganization(tx *txn, _ *state.Organization, _ *command.FreezeOrganization) (command.Result, *directory.Error) {
	next := &directory.Freeze{Organization: tx.organizationID, Seq: tx.seq, Expires: tx.now + directory.FreezeTTL}
	if active, ok := tx.state.Freeze(tx.organizationID); ok {
		next.Seq = active.Seq
	}
	state.Freezes.Put(tx.state, next)
	return command.Result{Version: next.Seq, Changed: true}, nil
}

// checkNotDeleting refuses writes to an organization while its copy is saved.
func (tx *txn) checkNotDeleting(kind command.Kind) *directory.Error {
	if _, frozen := tx.state.Freeze(tx.organizationID); !frozen {
		return nil
	}
	switch kind {
	case command.KindFreezeOrganization, command.KindDeleteOrganization:
		return nil
	case command.KindStepMove, command.KindNoteArchive:
	default:
		if slices.Contains(allowedDuringMove, kind) {
			return nil
		}
	}
	return directory.Unavailable(5*time.Second, nil, "the organization is being deleted")
}

// checkCopyComplete refuses a deletion whose copy may lack a write, because the freeze expired while it was saved.
func (tx *txn) checkCopyComplete(p *command.DeleteOrganization) *directory.Error {
	if freeze, ok := tx.state.Freeze(tx.organizationID); p.Copy != "" && (!ok || freeze.Seq != p.Frozen) {
		return directory.Errorf(directory.KindStale, "", "the organization accepted writes again after its copy was made")
	}
	return nil
}
