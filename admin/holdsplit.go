package admin

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// planSplit returns the command that gives the new person of a reused record a user of their own.
func (s *Service) planSplit(o *state.Organization, user *directory.User, keepGroups []string) (command.Payload, error) {
	split := &command.ConfirmUser{ID: user.ID, ExpectVersion: user.Version, NewID: directory.ResourceID(s.deps.NewID())}
	for _, id := range keepGroups {
		group, ok := o.Group(directory.ResourceID(id))
		if !ok || !o.IsMember(group.Number, user.Number) {
			return nil, directory.Errorf(directory.KindInvalid, "keep_groups", "the user is not a member of the group %q", id)
		}
		if group.IsFromSignIn() {
			return nil, directory.Errorf(directory.KindInvalid, "keep_groups", "the group %q comes from sign-ins, so the new user cannot keep it", id)
		}
		split.KeepGroups = append(split.KeepGroups, group.ID)
	}
	return split, nil
}

// listPrivilegedGroups returns the groups of a reused record that grant more than the default role, and whether a split keeps each.
func listPrivilegedGroups(before, after *state.Organization, split *command.ConfirmUser) (groups []api.PrivilegedGroup) {
	former, _ := before.User(split.ID)
	successor, _ := after.User(split.NewID)
	for _, number := range slices.Collect(before.GroupsOf(former.Number)) {
		group, _ := before.GroupByNumber(number)
		if roles, teams := before.Rules().RolesAboveDefault(group); len(roles)+len(teams) > 0 && !group.IsFromSignIn() {
			groups = append(groups, api.PrivilegedGroup{
				ID: string(group.ID), Name: group.DisplayName, Kept: after.IsMember(number, successor.Number),
				Roles: collections.Map(roles, func(role directory.RoleID) string { return string(role) }),
				Teams: collections.Map(teams, func(team directory.GroupTeam) string { return before.CurrentTeam(team.Team).Name }),
			})
		}
	}
	return groups
}
