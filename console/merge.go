package console

import (
	"fmt"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// mappingMerger merges other users' concurrent changes into a draft of the group mappings. If the draft and another
// user both changed a field, the draft's value is kept and a conflict is recorded.
type mappingMerger struct{ conflicts []error }

// merge performs a three-way merge. It applies the differences between the base and current versions to the user's
// draft. If the base version is no longer stored, base is nil and no mappings are removed.
func (m *mappingMerger) merge(base, mine, current *api.AccessFields) api.AccessFields {
	if base == nil {
		base = &api.AccessFields{OnHold: mine.OnHold, OwnerByGroup: mine.OwnerByGroup}
	}
	return api.AccessFields{
		Mode:         mergeValue(m, "mode", base.Mode, mine.Mode, current.Mode),
		OnHold:       mergeValue(m, "waiting", base.OnHold, mine.OnHold, current.OnHold),
		OwnerByGroup: mergeValue(m, "owner_by_group", base.OwnerByGroup, mine.OwnerByGroup, current.OwnerByGroup),
		Auto: api.AutoAccess{
			DefaultRole: mergeValue(m, "auto.default_role", base.Auto.DefaultRole, mine.Auto.DefaultRole,
				current.Auto.DefaultRole),
			TeamRole: mergeValue(m, "auto.team_role", base.Auto.TeamRole, mine.Auto.TeamRole, current.Auto.TeamRole),
			Filter:   mergeSet(base.Auto.Filter, mine.Auto.Filter, current.Auto.Filter),
			Roles: mergeSet(normalizeRoleMappings(base.Auto.Roles), normalizeRoleMappings(mine.Auto.Roles),
				normalizeRoleMappings(current.Auto.Roles)),
		},
		Manual: api.ManualAccess{
			DefaultRole: mergeValue(m, "manual.default_role", base.Manual.DefaultRole, mine.Manual.DefaultRole,
				current.Manual.DefaultRole),
			Roles: mergeSet(normalizeRoleMappings(base.Manual.Roles), normalizeRoleMappings(mine.Manual.Roles),
				normalizeRoleMappings(current.Manual.Roles)),
			Teams: mergeSet(normalizeTeamMappings(base.Manual.Teams), normalizeTeamMappings(mine.Manual.Teams),
				normalizeTeamMappings(current.Manual.Teams)),
		},
		Guard: api.Guard{
			People:  mergeValue(m, "guard.people", base.Guard.People, mine.Guard.People, current.Guard.People),
			Percent: mergeValue(m, "guard.percent", base.Guard.Percent, mine.Guard.Percent, current.Guard.Percent),
			Window:  mergeValue(m, "guard.window", base.Guard.Window, mine.Guard.Window, current.Guard.Window),
		},
	}
}

func mergeValue[T comparable](m *mappingMerger, field string, base, mine, current T) T {
	if mine == base {
		return current
	}
	if current != base && current != mine {
		m.conflicts = append(m.conflicts,
			directory.Errorf(directory.KindConflict, field,
				"someone else changed this value to “%s” while you were editing. Submit the form again to overwrite their change",
				fmt.Sprint(current)))
	}
	return mine
}

// mergeSet performs a three-way merge of lists whose order does not matter.
func mergeSet[T comparable](base, mine, current []T) []T {
	merged := slices.DeleteFunc(slices.Clone(mine), func(row T) bool {
		return slices.Contains(base, row) && !slices.Contains(current, row)
	})
	for _, row := range current {
		if !slices.Contains(base, row) && !slices.Contains(merged, row) {
			merged = append(merged, row)
		}
	}
	return merged
}

// normalizeRoleMappings and normalizeTeamMappings remove the display-only fields that API responses include, so that mappings
// can be compared.
func normalizeRoleMappings(mappings []api.GroupRole) []api.GroupRole {
	return collections.Map(mappings, func(r api.GroupRole) api.GroupRole { return api.GroupRole{Group: r.Group, Role: r.Role} })
}

func normalizeTeamMappings(mappings []api.GroupTeam) []api.GroupTeam {
	return collections.Map(mappings, func(r api.GroupTeam) api.GroupTeam {
		return api.GroupTeam{Group: r.Group, Team: r.Team, Role: r.Role}
	})
}
