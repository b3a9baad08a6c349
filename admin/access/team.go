package access

import (
	"cmp"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/collections"
)

// Team is an existing team: a group makes it, or it is kept, or both.
type Team struct {
	ID directory.TeamID
	directory.TeamFields
	Key              string           // folded name, by which teams are ordered, and then by id
	Group            *directory.Group // that makes it; nil: none does
	Stored           *directory.Team  // nil: it has nothing that was made by hand
	HasDuplicateName bool             // another team has the same name
}

// compareTeams orders teams as lists have them.
func compareTeams(a, b *Team) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.ID, b.ID)) }

// FindTeam finds a team.
func FindTeam(o *state.Organization, id directory.TeamID) (Team, bool) {
	if group, ok := findSourceGroup(o, id); ok {
		return markDuplicateName(o, teamFromGroup(o, group, id)), true
	}
	stored, ok := o.StoredTeam(id)
	if !ok {
		return Team{}, false
	}
	return markDuplicateName(o, teamFromStored(stored)), true
}

func markDuplicateName(o *state.Organization, team Team) Team {
	for other := range mergeTeams(o, team.Key) {
		if other.Key != team.Key {
			break
		}
		team.HasDuplicateName = team.HasDuplicateName || other.ID != team.ID
	}
	return team
}

func teamFromGroup(o *state.Organization, group *directory.Group, id directory.TeamID) Team {
	stored, _ := o.StoredTeam(id)
	return Team{ID: id, TeamFields: directory.TeamFields{Name: group.DisplayName}, Key: group.DisplayNameKey, Group: group, Stored: stored}
}

func teamFromStored(stored *directory.Team) Team {
	return Team{ID: stored.ID, TeamFields: stored.TeamFields, Key: stored.NameKey, Stored: stored}
}

// Teams iterates over the teams by name and id, from the first whose folded name is not before key.
func Teams(o *state.Organization, key string) iter.Seq[Team] {
	return func(yield func(Team) bool) {
		var same []Team // of one name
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

// mergeTeams merges the teams that groups make with those that are kept, by folded name.
func mergeTeams(o *state.Organization, key string) iter.Seq[Team] {
	return func(yield func(Team) bool) {
		next, stop := iter.Pull(storedOnlyTeams(o, key))
		defer stop()
		stored, more := next()
		for group := range o.EffectiveGroupsFromName(key) {
			id, ok := o.Rules().TeamOf(group)
			if !ok {
				continue
			}
			for ; more && stored.Key <= group.DisplayNameKey; stored, more = next() {
				if !yield(stored) {
					return
				}
			}
			if !yield(teamFromGroup(o, group, id)) {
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

// storedOnlyTeams iterates over the kept teams that no group makes.
func storedOnlyTeams(o *state.Organization, key string) iter.Seq[Team] {
	return collections.MapSeq(collections.Filter(o.StoredTeamsFromName(key), func(stored *directory.Team) bool {
		_, derived := findSourceGroup(o, stored.ID)
		return !derived
	}), teamFromStored)
}

// findSourceGroup finds the group that makes a team now.
func findSourceGroup(o *state.Organization, id directory.TeamID) (group *directory.Group, ok bool) {
	if group, ok = o.GroupOfTeam(id); ok {
		_, ok = o.Rules().TeamOf(group)
	}
	return group, ok
}
