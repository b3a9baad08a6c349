package match

import (
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Sample is a test sign-in: the arguments of Decide, and its result.
type Sample struct {
	View       *state.View
	Connection *directory.Connection
	Identity   Identity
	Result     Result
}
