package fsm

import (
	"domicile/fsm/command"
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
