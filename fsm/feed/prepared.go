package feed

import (
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Prepare returns the effects of a command on access, without writing them: the rows for users' roles and teams,
// the teams that appear, disappear or get another name, and the reductions.
func Prepare(o *state.Organization) (rows []*directory.EventRow, teams []directory.TeamID, reductions []AccessReduction) {
	e := emitter{organization: o, changes: o.Changes()}
	e.emitAllEvents()
	for _, row := range e.rows {
		switch row.Kind {
		case directory.RoleChanged, directory.TeamMemberAdded, directory.TeamMemberChanged, directory.TeamMemberRemoved:
			rows = append(rows, row)
		case directory.TeamCreated, directory.TeamUpdated, directory.TeamDeleted:
			teams = append(teams, directory.TeamID(row.ID))
		}
	}
	return rows, teams, e.reductions
}

// PrepareUpdates returns the events of the users whom applications see differently after a change of the organization's record,
// without writing them.
func PrepareUpdates(o *state.Organization, level uint64, cause Cause) *state.PreparedUpdates {
	e := emitter{organization: o, level: level, changes: o.Changes(), cause: cause}
	collect := func(users []*directory.User) state.UserUpdates {
		first := len(e.rows)
		e.emitUnchangedUsers(users, &state.UserUpdates{})
		return state.NewUserUpdates(e.rows[first:])
	}
	numbers, after := e.emitChangedUsers()
	republished := collect(e.changes.Republished)
	return &state.PreparedUpdates{Republished: republished, DerivedEmails: collect(e.findChangedDerivedEmails(numbers, after))}
}
