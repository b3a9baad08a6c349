package fsm

import (
	"cmp"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// DryRun applies a command to a temporary copy of v, and returns the result and the new view. It is used for previews.
// The command runs at the view's timestamp, and its deadline and request ID are not checked. DryRun never modifies v,
// so any number of goroutines can read v and call DryRun on it concurrently.
func DryRun(v *state.View, c command.Command) (command.Result, *state.View) {
	fork := v.Fork()
	tx := newTxn(fork, &c)
	result, refusal := tx.apply(&c)
	result.Seq, result.Error = tx.seq, refusal
	return result, fork.Publish()
}

// DryRunImportStep runs the real handler for one step of an import on a fork of a view, and modifies that fork. Unlike
// DryRun, it omits what the ledger records once for a whole command: the audit row, events and losses. No step reads them.
func DryRunImportStep(fork *state.State, organization directory.OrganizationID, step command.Payload) command.Result {
	tx := newTxn(fork, &command.Command{Organization: organization})
	if refusal := cmp.Or(tx.checkNotMoving(command.KindImport), tx.checkNotBeingDeleted(command.KindImport)); refusal != nil {
		return command.Result{Seq: tx.seq, Error: refusal}
	}
	result, refusal := runImport(tx, &command.Import{Steps: []command.Payload{step}})
	result.Seq, result.Error = tx.seq, refusal
	return result
}
