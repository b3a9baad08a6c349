package access

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// groupTarget is a role that a group grants in a team, or in the organization if team is empty.
type groupTarget struct {
	group *directory.Group
	team  directory.TeamID
	role  directory.RoleID
}

func (ar accessRenderer) mappingStart(target groupTarget) directory.Time {
	start, ok := ar.starts[target]
	if !ok {
		start = findMappingStart(ar.o, target)
		ar.starts[target] = start
	}
	return start
}

// findMappingStart returns the time since which the mappings have granted a target without interruption. It returns 0 if they do
// not grant it now, or if it is older than the group or than all stored versions.
func findMappingStart(o *state.Organization, target groupTarget) directory.Time {
	return findSettingsStart(o, target.group.Created, func(s *directory.AccessSettings) bool {
		return s.GrantsToGroup(target.group, target.team, target.role)
	})
}

// findSettingsStart is like findMappingStart, for anything that the settings grant to a group or user with the given creation time.
func findSettingsStart(o *state.Organization, created directory.Time, grants func(*directory.AccessSettings) bool) directory.Time {
	newer := o.Rules().Settings()
	if newer.Modified <= created || !grants(newer) {
		return 0
	}
	for _, older := range slices.Backward(o.AccessHistory()) {
		if !grants(older) {
			return newer.Modified
		}
		if newer = older; newer.Modified <= created {
			break
		}
	}
	return 0
}
