package pages

import (
	"fmt"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// merging puts what others have changed into a draft that was begun before. What both changed stays as the draft has it, and is a clash.
type merging struct{ clashes []error }

// mergeRules returns a draft with what was changed since in the rules that it was made from. Without these, because they are not kept any more, no rule
// is taken away.
func (m *merging) mergeRules(from, mine, now *api.AccessFields) api.AccessFields {
	if from == nil {
		from = &api.AccessFields{Waiting: mine.Waiting, OwnerByGroup: mine.OwnerByGroup}
	}
	return api.AccessFields{
		Mode:         one(m, "mode", from.Mode, mine.Mode, now.Mode),
		Waiting:      one(m, "waiting", from.Waiting, mine.Waiting, now.Waiting),
		OwnerByGroup: one(m, "owner_by_group", from.OwnerByGroup, mine.OwnerByGroup, now.OwnerByGroup),
		Auto: api.AutoAccess{
			DefaultRole: one(m, "auto.default_role", from.Auto.DefaultRole, mine.Auto.DefaultRole, now.Auto.DefaultRole),
			TeamRole:    one(m, "auto.team_role", from.Auto.TeamRole, mine.Auto.TeamRole, now.Auto.TeamRole),
			Filter:      several(from.Auto.Filter, mine.Auto.Filter, now.Auto.Filter),
			Roles:       several(bare(from.Auto.Roles), bare(mine.Auto.Roles), bare(now.Auto.Roles)),
		},
		Manual: api.ManualAccess{
			DefaultRole: one(m, "manual.default_role", from.Manual.DefaultRole, mine.Manual.DefaultRole, now.Manual.DefaultRole),
			Roles:       several(bare(from.Manual.Roles), bare(mine.Manual.Roles), bare(now.Manual.Roles)),
			Teams:       several(bareTeams(from.Manual.Teams), bareTeams(mine.Manual.Teams), bareTeams(now.Manual.Teams)),
		},
		Guard: api.Guard{
			People:  one(m, "guard.people", from.Guard.People, mine.Guard.People, now.Guard.People),
			Percent: one(m, "guard.percent", from.Guard.Percent, mine.Guard.Percent, now.Guard.Percent),
			Window:  one(m, "guard.window", from.Guard.Window, mine.Guard.Window, now.Guard.Window),
		},
	}
}

func one[T comparable](m *merging, field string, from, mine, now T) T {
	if mine == from {
		return now
	}
	if now != from && now != mine {
		m.clashes = append(m.clashes, directory.Errorf(directory.KindConflict, field, "somebody has changed this to “%s” in the meantime: submit the form again to replace it", fmt.Sprint(now)))
	}
	return mine
}

// several merges lists whose order says nothing.
func several[T comparable](from, mine, now []T) []T {
	merged := slices.DeleteFunc(slices.Clone(mine), func(row T) bool { return slices.Contains(from, row) && !slices.Contains(now, row) })
	for _, row := range now {
		if !slices.Contains(from, row) && !slices.Contains(merged, row) {
			merged = append(merged, row)
		}
	}
	return merged
}

// bare and bareTeams leave out what answers say besides.
func bare(rules []api.GroupRole) []api.GroupRole {
	return collections.Map(rules, func(r api.GroupRole) api.GroupRole { return api.GroupRole{Group: r.Group, Role: r.Role} })
}

func bareTeams(rules []api.GroupTeam) []api.GroupTeam {
	return collections.Map(rules, func(r api.GroupTeam) api.GroupTeam { return api.GroupTeam{Group: r.Group, Team: r.Team, Role: r.Role} })
}
