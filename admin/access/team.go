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
	Key   string           // folded name, by which teams are ordered, and then by id
	Group *directory.Group // that makes it; nil: none does
	Kept  *directory.Team  // nil: it has nothing that was made by hand
	Twin  bool             // another team has the same name
}

// compare orders teams as lists have them.
func compare(a, b *Team) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.ID, b.ID)) }

// Find finds a team.
func Find(o *state.Organization, id directory.TeamID) (Team, bool) {
	if group, made := makerOf(o, id); made {
		return withTwin(o, ofGroup(o, group, id)), true
	}
	kept, ok := o.KeptTeam(id)
	if !ok {
		return Team{}, false
	}
	return withTwin(o, ofKept(kept)), true
}

func withTwin(o *state.Organization, team Team) Team {
	for other := range from(o, team.Key) {
		if other.Key != team.Key {
			break
		}
		team.Twin = team.Twin || other.ID != team.ID
	}
	return team
}

func ofGroup(o *state.Organization, group *directory.Group, id directory.TeamID) Team {
	kept, _ := o.KeptTeam(id)
	return Team{ID: id, TeamFields: directory.TeamFields{Name: group.DisplayName}, Key: group.DisplayNameKey, Group: group, Kept: kept}
}

func ofKept(kept *directory.Team) Team {
	return Team{ID: kept.ID, TeamFields: kept.TeamFields, Key: kept.NameKey, Kept: kept}
}

// Teams iterates over the teams by name and id, from the first whose folded name is not before key.
func Teams(o *state.Organization, key string) iter.Seq[Team] {
	return func(yield func(Team) bool) {
		var same []Team // of one name
		give := func() bool {
			slices.SortFunc(same, func(a, b Team) int { return compare(&a, &b) })
			for _, team := range same {
				team.Twin = len(same) > 1
				if !yield(team) {
					return false
				}
			}
			same = same[:0]
			return true
		}
		for team := range from(o, key) {
			if len(same) > 0 && same[0].Key != team.Key && !give() {
				return
			}
			same = append(same, team)
		}
		give()
	}
}

// from merges the teams that groups make with those that are kept, by folded name.
func from(o *state.Organization, key string) iter.Seq[Team] {
	return func(yield func(Team) bool) {
		next, stop := iter.Pull(keptOnly(o, key))
		defer stop()
		kept, more := next()
		for group := range o.LeadingGroupsFromName(key) {
			id, made := o.Rules().TeamOf(group)
			if !made {
				continue
			}
			for ; more && kept.Key <= group.DisplayNameKey; kept, more = next() {
				if !yield(kept) {
					return
				}
			}
			if !yield(ofGroup(o, group, id)) {
				return
			}
		}
		for ; more; kept, more = next() {
			if !yield(kept) {
				return
			}
		}
	}
}

// keptOnly iterates over the kept teams that no group makes.
func keptOnly(o *state.Organization, key string) iter.Seq[Team] {
	return collections.MapSeq(collections.Filter(o.KeptTeamsFromName(key), func(kept *directory.Team) bool {
		_, made := makerOf(o, kept.ID)
		return !made
	}), ofKept)
}

// makerOf finds the group that makes a team now.
func makerOf(o *state.Organization, id directory.TeamID) (group *directory.Group, made bool) {
	if group, made = o.GroupOfTeam(id); made {
		_, made = o.Rules().TeamOf(group)
	}
	return group, made
}
