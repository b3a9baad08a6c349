package fsm

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// validateTeamMoves rejects moves that are outdated, or that use a group twice.
func validateTeamMoves(o *state.Organization, moves []directory.TeamMove) *directory.Error {
	if len(moves) > 0 && o.MovedTeamCount()+2*len(moves) > directory.MaxMovedTeams {
		return directory.Errorf(directory.KindTooLarge, "groups", "an organization can move at most %d teams to SCIM groups",
			directory.MaxMovedTeams/2)
	}
	used := make(map[directory.ResourceID]bool)
	for _, move := range moves {
		from, hasFrom := o.Group(move.From)
		to, hasTo := o.Group(move.To)
		canGive := hasFrom && from.IsFromSignIn() && !from.HasCededTeam && !used[move.From]
		canTake := hasTo && to.Source == directory.SourceSCIM && !used[move.To]
		if !canGive || !canTake {
			return directory.Errorf(directory.KindStale, "groups", "the team of group %s cannot move to group %s", move.From, move.To)
		}
		used[move.From], used[move.To] = true, true
	}
	return nil
}

// moveTeams applies validated moves, and describes them for the audit log. The SCIM group's own team ends as if the group had been
// deleted, so it stays if it has manually added members.
func (tx *txn) moveTeams(o *state.Organization, moves []directory.TeamMove) (described []string) {
	for _, move := range moves {
		from, _ := o.Group(move.From)
		to, _ := o.Group(move.To)
		for _, override := range teamOverrides(o, from.Team) { // The move would reactivate the stale ones.
			tx.state.DropStaleOverrides(o, override.User)
		}
		replaced := teamOverrides(o, to.Team)
		tx.copyRestrictions(o, replaced, from.Team)
		o.DeleteTeamIfUnused(to.Team)
		o.MoveTeam(from, to)
		to, _ = o.Group(move.To)
		tx.syncTeamName(o, to)
		for _, override := range replaced {
			if _, stays := o.StoredTeam(override.Team); !stays && tx.state.OutlastsMembership(override) {
				tx.state.DropGrant(o, override) // Its team can never return.
			}
			tx.state.DropStaleOverrides(o, override.User)
		}
		described = append(described, from.DisplayName+" → "+to.DisplayName)
	}
	return described
}

func teamOverrides(o *state.Organization, team directory.TeamID) []*directory.Grant {
	return slices.DeleteFunc(slices.Collect(o.TeamGrants(team)), func(grant *directory.Grant) bool { return !grant.Override })
}

// copyRestrictions copies the overrides that keep a user an ordinary member to another team, unless the user is already in it.
func (tx *txn) copyRestrictions(o *state.Organization, overrides []*directory.Grant, team directory.TeamID) {
	for _, override := range overrides {
		user, exists := o.UserByNumber(override.User)
		if override.Role == directory.RoleMember && (!exists || !o.IsInTeam(user, team, tx.now)) {
			next := *override
			next.Team = team
			tx.state.PutGrant(o, &next)
		}
	}
}
