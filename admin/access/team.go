package access

import (
	"cmp"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/collections"
)

// Team is an existing team. It is derived from a group, stored in the ledger, or both.
type Team struct {
	ID directory.TeamID
	directory.TeamFields
	Key              string           // case-folded name; teams are sorted by Key, then by ID
	Group            *directory.Group // the group that the team is derived from, or nil
	Stored           *directory.Team  // the team's record in the ledger, or nil if the team is only derived from a group
	HasDuplicateName bool             // another team has the same name
}

// compareTeams orders teams by case-folded name and then by ID.
func compareTeams(a, b *Team) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.ID, b.ID)) }

// FindTeam returns the team with the given ID and reports whether it exists.
func FindTeam(o *state.Organization, id directory.TeamID) (Team, bool) {
	if group, ok := findSourceGroup(o, id); ok {
		return markDuplicateName(o, teamFromGroup(o, group, id)), true
	}
	stored, ok := o.StoredTeam(id)
	if !ok {
		return Team{}, false
	}
	return markDuplicateName(o, teamFromRecord(stored)), true
}

// markDuplicateName looks up the name, because mergeTeams would visit every later group that has no team.
func markDuplicateName(o *state.Organization, team Team) Team {
	for group := range o.EffectiveGroupsStartingAt(team.Key) {
		if group.DisplayNameKey != team.Key {
			break
		}
		team.HasDuplicateName = team.HasDuplicateName || namesItsTeam(o, group) && group.Team != team.ID
	}
	for stored := range o.StoredTeamsByName(team.Key) {
		team.HasDuplicateName = team.HasDuplicateName || hasStoredName(o, stored) && stored.ID != team.ID
	}
	return team
}

// namesItsTeam reports whether a group has a team that takes the group's name.
func namesItsTeam(o *state.Organization, group *directory.Group) bool {
	_, isNamed := directory.NamedTeamOf(o, group)
	return !isNamed && o.Rules().HasAutoTeam(group)
}

// hasStoredName reports whether a stored team is not named after a group.
func hasStoredName(o *state.Organization, stored *directory.Team) bool {
	_, derived := findSourceGroup(o, stored.ID)
	return !derived || stored.IsNamed
}

func teamFromGroup(o *state.Organization, group *directory.Group, id directory.TeamID) Team {
	stored, _ := o.StoredTeam(id)
	name, key := directory.AutoTeamName(o, group)
	return Team{ID: id, TeamFields: directory.TeamFields{Name: name}, Key: key, Group: group, Stored: stored}
}

func teamFromRecord(stored *directory.Team) Team {
	return Team{ID: stored.ID, TeamFields: stored.TeamFields, Key: stored.NameKey, Stored: stored}
}

// IterateTeams returns an iterator over the teams, sorted by name and ID. It starts at the first team whose case-folded
// name is greater than or equal to key.
func IterateTeams(o *state.Organization, key string) iter.Seq[Team] {
	return func(yield func(Team) bool) {
		var same []Team // consecutive teams with the same name
		flush := func() bool {
			slices.SortFunc(same, func(a, b Team) int { return compareTeams(&a, &b) })
			for _, team := range same {
				team.HasDuplicateName = len(same) > 1
				if !yield(team) {
					return false
				}
			}
			same = same[:0]
			return true
		}
		for team := range mergeTeams(o, key) {
			if len(same) > 0 && same[0].Key != team.Key && !flush() {
				return
			}
			same = append(same, team)
		}
		flush()
	}
}

// mergeTeams returns an iterator over both group-derived and stored teams, sorted by case-folded name. It starts at the
// given key.
func mergeTeams(o *state.Organization, key string) iter.Seq[Team] {
	return func(yield func(Team) bool) {
		next, stop := iter.Pull(iterateTeamsWithStoredNames(o, key))
		defer stop()
		stored, more := next()
		for group := range o.EffectiveGroupsStartingAt(key) {
			if !namesItsTeam(o, group) {
				continue
			}
			for ; more && stored.Key <= group.DisplayNameKey; stored, more = next() {
				if !yield(stored) {
					return
				}
			}
			if !yield(teamFromGroup(o, group, group.Team)) {
				return
			}
		}
		for ; more; stored, more = next() {
			if !yield(stored) {
				return
			}
		}
	}
}

// iterateTeamsWithStoredNames returns an iterator over the stored teams that are not named after a group.
func iterateTeamsWithStoredNames(o *state.Organization, key string) iter.Seq[Team] {
	return collections.MapSeq(collections.Filter(o.StoredTeamsStartingAt(key), func(stored *directory.Team) bool {
		return hasStoredName(o, stored)
	}), func(stored *directory.Team) Team {
		if group, derived := findSourceGroup(o, stored.ID); derived {
			return teamFromGroup(o, group, stored.ID)
		}
		return teamFromRecord(stored)
	})
}

// findSourceGroup returns the group that a team is currently derived from.
func findSourceGroup(o *state.Organization, id directory.TeamID) (group *directory.Group, ok bool) {
	if group, ok = o.GroupByAutoTeamID(id); ok {
		_, ok = o.Rules().AutoTeamOf(group)
	}
	return group, ok
}
