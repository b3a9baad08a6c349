package access

import "domicile/fsm/state"

// CompareEverybody is Compare without the choice of users.
func CompareEverybody(before, after *state.Organization, opts CompareOptions) Difference {
	return compareAmong((*state.Organization).AllUsers, before, after, opts)
}

var CountUnresolved = countUnresolved
