package feed

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Prepare returns the events and reductions for a change of an organization's group mappings, without writing them.
func Prepare(o *state.Organization) ([]*directory.EventRow, []AccessReduction) {
	e := emitter{organization: o, changes: o.Changes()}
	e.emitAllEvents()
	return e.rows, e.reductions
}

// EmitPrepared writes the events that Prepare returned. For the users and teams in diff, it uses the organization's recorded
// changes instead, and returns their reductions. The command must have no other events.
func EmitPrepared(
	s *state.State, o *state.Organization, prepared []*directory.EventRow, diff *state.AccessDiff, cause Cause,
) []AccessReduction {
	fresh, reductions := Prepare(o)
	e := emitter{organization: o, cause: cause}
	for _, row := range prepared {
		if _, changed := slices.BinarySearch(diff.Teams, directory.TeamID(row.ID)); changed {
			continue
		}
		if len(row.People) > 0 {
			if row.People = diff.RemoveUsersFrom(row.People); len(row.People) == 0 {
				continue
			}
		}
		for ; len(fresh) > 0 && compareMappingEvents(fresh[0], row) <= 0; fresh = fresh[1:] {
			if compareMappingEvents(fresh[0], row) < 0 {
				e.add(fresh[0])
			} else if len(row.People) > 0 {
				row.People = state.MergeNumbers(row.People, fresh[0].People)
			}
		}
		e.add(row)
	}
	for _, row := range fresh {
		e.add(row)
	}
	s.AddEvents(o, e.rows)
	return reductions
}

// compareMappingEvents orders the events of a change of the mappings as emitAllEvents does: new and updated teams, then users'
// access, and then deleted teams.
func compareMappingEvents(a, b *directory.EventRow) int {
	key := func(row *directory.EventRow) (phase int, change accessChange) {
		change = accessChange{team: directory.TeamID(row.ID), role: row.Role, roles: row.Roles}
		if len(row.People) > 0 {
			phase, change.kind = 1, row.Kind
		} else if row.Kind == directory.TeamDeleted {
			phase = 2
		}
		return phase, change
	}
	phaseA, changeA := key(a)
	phaseB, changeB := key(b)
	return cmp.Or(cmp.Compare(phaseA, phaseB), changeA.compare(changeB))
}
