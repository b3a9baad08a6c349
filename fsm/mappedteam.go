package fsm

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// withKeptTeams returns the manual mappings, and one more for each group that now has a team of its own. If the mappings already
// map a group to its team, the role that they specify is kept.
func withKeptTeams(o *state.Organization, mappings []directory.GroupTeam) []directory.GroupTeam {
	mapped := make(map[directory.GroupTeam]bool, len(mappings))
	for _, m := range mappings {
		mapped[directory.GroupTeam{Group: m.Group, Team: m.Team}] = true
	}
	all := slices.Clone(mappings)
	for group := range o.EffectiveGroupsStartingAt("") {
		if o.Rules().HasAutoTeam(group) && !mapped[directory.GroupTeam{Group: group.Origin(), Team: group.Team}] {
			all = append(all, o.Rules().TargetsOf(group).Teams...)
		}
	}
	return all
}

// validateMappedTeams rejects mappings to teams that do not exist or cannot be stored. From v0.41 on, a mapping may refer to a
// team that is derived from a group.
func (tx *txn) validateMappedTeams(o *state.Organization, mappings []directory.GroupTeam) *directory.Error {
	unstored := make(map[directory.TeamID]bool)
	for _, m := range mappings {
		if _, stored := o.StoredTeam(m.Team); stored {
			continue
		}
		if _, derived := teamSourceGroup(o, m.Team); !derived || tx.state.Level() < levels.V0_41 {
			return directory.Errorf(directory.KindInvalid, "manual.teams", "manually created team %q not found", m.Team)
		}
		unstored[m.Team] = true
	}
	if len(unstored) > 0 && o.StoredTeamCount()+len(unstored) > directory.MaxTeams {
		return directory.Errorf(directory.KindTooLarge, "manual.teams",
			"an organization can have at most %d teams; delete one first", directory.MaxTeams)
	}
	return nil
}

// storeMappedTeams stores the derived teams that new mappings refer to, so that they outlast auto mode. It must be called
// before those mappings are activated.
func (tx *txn) storeMappedTeams(o *state.Organization, mappings []directory.GroupTeam) {
	for _, m := range mappings {
		tx.ensureTeamStored(o, m.Team)
		// A record from an earlier time in manual mode may have another name than the one that applications see.
		if group, derived := teamSourceGroup(o, m.Team); derived && tx.state.Level() >= levels.V0_41 {
			tx.syncTeamName(o, group)
		}
	}
}

// dropUnmappedTeamRecords deletes the records of derived teams that only the previous mappings needed. Otherwise, such a team would
// outlast its group even after the switch to manual mode was undone.
func (tx *txn) dropUnmappedTeamRecords(o *state.Organization, previous []directory.GroupTeam) {
	if tx.state.Level() < levels.V0_41 {
		return
	}
	mapped := make(map[directory.TeamID]bool)
	for _, m := range o.Rules().Settings().Manual.Teams {
		mapped[m.Team] = true
	}
	for _, m := range previous {
		if !mapped[m.Team] {
			o.DeleteTeamIfUnused(m.Team)
		}
	}
}
