package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// completeErasures brings the erasures of all organizations up to the rules of level 10.
func (tx *applying) completeErasures() {
	for _, found := range slices.Collect(tx.state.Organizations()) {
		o, _ := tx.state.Write(found.Record().ID)
		if tx.state.Tombstone(o.Record().ID).Arrived != 0 { // A test copy may have been here before.
			tx.state.DropErasuresOfPresent(o)
		}
		tx.state.CompleteErasures(o)
	}
}

// completeErasuresOfArrival is completeErasures for an organization that has just arrived.
func (tx *applying) completeErasuresOfArrival(a *state.Arrival, why directory.ArrivalKind) {
	if tx.state.Level() < command.TenthLevel {
		return
	}
	if why != directory.ArrivalRestored {
		tx.state.DropErasuresOfPresent(a.Organization)
	}
	if a.Level() < command.TenthLevel {
		tx.state.CompleteErasures(a.Organization)
	}
}

// toRemember encodes a result for a retry of its request. From level 10 on, an error loses the values that it quotes: they may be those of
// somebody who is erased before the result expires.
func (tx *applying) toRemember(result command.Result) string {
	if result.Error != nil && tx.state.Level() >= command.TenthLevel {
		result.Error = result.Error.WithoutValues()
	}
	return encodeResult(&result)
}
