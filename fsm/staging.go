package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func stageMembers(tx *txn, o *state.Organization, s *command.StageMembers) (command.Result, *directory.Error) {
	if s.Change == (directory.ChangeID{}) {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "change", "a staged change ID is required")
	}
	add, refusal := resolveMemberNumbers(o, s.Add)
	if refusal != nil {
		return command.Result{}, refusal
	}
	part := directory.StagedPart{Add: add, Remove: lookupResourceNumbers(o, s.Remove)}
	next := &directory.StagedChange{ID: s.Change, Organization: tx.organizationID, Expires: tx.now + directory.StagedTTL}
	changes, numbers := o.CountStagedChanges()
	if old, ok := o.StagedChange(s.Change); ok {
		next.Parts = slices.Clip(old.Parts) // the slice is shared, so force the append below to copy it
		changes--
	}
	next.Parts = append(next.Parts, part)
	switch {
	case changes >= directory.MaxStagedChanges:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "members",
			"at most %d large membership changes can be in progress at a time", directory.MaxStagedChanges)
	case numbers+len(part.Add)+len(part.Remove) > directory.MaxStagedNumbers:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "members",
			"pending membership changes can affect at most %d members in total", directory.MaxStagedNumbers)
	case len(next.Parts) > directory.MaxStagedParts:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "members",
			"a large membership change can have at most %d parts", directory.MaxStagedParts)
	}
	state.StagedChanges.Put(o, next)
	return tx.resultForChange(tx.now), nil
}

// dropStagedChange deletes a staged change after it has been applied. It does nothing if change is nil.
func (tx *txn) dropStagedChange(o *state.Organization, change *directory.StagedChange) {
	if change != nil {
		state.StagedChanges.Delete(o, change)
	}
}
