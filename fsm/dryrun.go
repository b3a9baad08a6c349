package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/state"
)

// DryRun applies one command to a throw-away copy of a view, at the view's own time, and returns the result and the view
// after it: for previews. Deadline and request id do not matter. v never changes; any number of goroutines may
// try commands on it and read it at the same time.
func DryRun(v *state.View, c command.Command) (command.Result, *state.View) {
	fork := v.Fork()
	tx := newTxn(fork, &c)
	result, refusal := tx.apply(&c)
	result.Seq, result.Error = tx.seq, refusal
	return result, fork.Publish()
}
