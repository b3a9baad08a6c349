package access

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
	"domicile/text"
)

// Explain returns the reasons why a user has or lacks a role or team membership. The error is KindInvalid if several
// teams have the requested name.
func (s *Service) Explain(ctx context.Context, call api.Call, in api.ExplanationQuery) (api.AccessExplanation, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.AccessExplanation{}, err
	}
	user, ok := o.User(directory.ResourceID(call.ID))
	if !ok {
		return api.AccessExplanation{}, ledger.NotFoundError("user", call.ID)
	}
	teams := findTeamsByIDOrName(o, in.Target)
	var out api.AccessExplanation
	var groups []directory.ResourceID // origins of the groups that grant the role or team
	switch role, access := directory.RoleID(in.Target), o.DeriveAccess(user, s.now()); {
	case view.HasRole(role):
		out, groups = explainRole(o, &access, role)
	case len(teams) == 1:
		out, groups = explainTeam(o, &access, &teams[0])
	case len(teams) == 0:
		out = explainUnknownTeam(o, user, in.Target)
		addUnusedSources(o, user, &out, nil)
		return out, nil
	default:
		ids := collections.Map(teams, func(t Team) string { return string(t.ID) + " (" + toAPITeamSummary(o, &t).Source + ")" })
		return out, directory.Errorf(directory.KindInvalid, "of", "%s matches %d teams; specify one by ID: %s", in.Target,
			len(ids), strings.Join(ids, ", "))
	}
	nameActors(view, o, call.Caller, &out.Access)
	names := groupNames{o: o}
	for _, origin := range groups {
		out.Groups = append(out.Groups, cmp.Or(names.lookup(origin).name, string(origin)))
	}
	out.UserName, out.Outcome = user.UserName, determineAccessOutcome(o, user, &out, groups)
	addUnusedSources(o, user, &out, groups)
	return out, nil
}

// addUnusedSources notes what the identity provider has said about a SCIM user that looks as if it should grant the missing access.
func addUnusedSources(o *state.Organization, user *directory.User, e *api.AccessExplanation, groups []directory.ResourceID) {
	if e.Outcome == "has" || !user.Active || user.Source != directory.SourceSCIM {
		return
	}
	e.HasSCIMRoles = user.HasSCIMRoles()
	indirect := o.IndirectGroups(slices.Collect(o.GroupsOf(user.Number)))
	for _, origin := range groups {
		if group, ok := o.GroupByOrigin(origin); ok {
			e.InNestedGroup = e.InNestedGroup || slices.Contains(indirect, group.Number)
			e.InChangedGroup = e.InChangedGroup || o.IsMember(group.Number, user.Number) && o.IsWithheld(group, user.Number)
			e.GroupsIgnored = e.GroupsIgnored || group.IsFromSignIn() && !o.GetsGroupsFrom(group.Connection, user)
		}
	}
	if len(groups) > 0 {
		return
	}
	for link := range o.LinksOf(user.ID) { // An ignored claim creates no group that could be mapped.
		if connection, ok := o.Connection(link.Connection); ok && connection.GroupHistory.HasIgnored {
			e.GroupsIgnored = true
		}
	}
}

func determineAccessOutcome(
	o *state.Organization, user *directory.User, e *api.AccessExplanation, groups []directory.ResourceID,
) string {
	canJoinAtSignIn := func(origin directory.ResourceID) bool {
		group, ok := o.GroupByOrigin(origin)
		return ok && group.IsFromSignIn() && o.GetsGroupsFrom(group.Connection, user)
	}
	switch {
	case len(e.Access.Reasons)+len(e.Access.Teams) > 0:
		return "has"
	case !user.Active:
		return "deactivated"
	case len(e.Groups) == 0:
		return "unmapped"
	case o.Rules().Settings().Waiting:
		return "waiting"
	case user.Source != directory.SourceSCIM && !slices.ContainsFunc(groups, canJoinAtSignIn):
		return "not_provisioned"
	}
	return "not_in_group"
}

func explainRole(
	o *state.Organization, access *directory.Access, role directory.RoleID,
) (out api.AccessExplanation, groups []directory.ResourceID) {
	reasons := slices.DeleteFunc(slices.Clone(access.Reasons), func(r directory.Reason) bool {
		// Keep the reasons for higher roles too. For example, an owner is also an administrator.
		return r.Role != role && (role.Rank() == 0 || r.Role.Rank() < role.Rank())
	})
	out = api.AccessExplanation{
		Role:   string(role),
		Access: newAccessRenderer(o).toAPIAccess(&directory.Access{Role: access.Role, Roles: access.Roles, Reasons: reasons}),
	}
	for _, m := range o.Rules().Settings().ActiveRules().Roles {
		if m.Role == role {
			groups = append(groups, m.Group)
		}
	}
	return out, groups
}

func explainTeam(
	o *state.Organization, access *directory.Access, team *Team,
) (out api.AccessExplanation, groups []directory.ResourceID) {
	memberships := slices.DeleteFunc(slices.Clone(access.Teams), func(t directory.TeamAccess) bool { return t.ID != team.ID })
	out = api.AccessExplanation{
		TeamName: team.Name, Access: newAccessRenderer(o).toAPIAccess(&directory.Access{Teams: memberships}),
	}
	if team.Group != nil {
		groups = append(groups, team.Group.Origin())
	}
	for _, m := range o.Rules().Settings().ActiveRules().Teams {
		if m.Team == team.ID {
			groups = append(groups, m.Group)
		}
	}
	return out, groups
}

// explainUnknownTeam explains why no team has the given name. One of the user's groups may have that name but be
// excluded by the group filter.
func explainUnknownTeam(o *state.Organization, user *directory.User, name string) api.AccessExplanation {
	out := api.AccessExplanation{Outcome: "unknown", UserName: user.UserName}
	for _, group := range findGroupsExcludedByFilter(o, o, user) {
		if key := directory.Fold(name); key == directory.Fold(group.DisplayName) || key == directory.Fold(group.Formerly) {
			out.Outcome = "filtered"
			out.Access.WithoutTeam = []api.GroupWithoutTeam{group}
			break
		}
	}
	return out
}

// findTeamsByIDOrName returns the team with the given ID or, if there is none, all teams with the given name. Team
// names are compared ignoring case and trailing spaces.
func findTeamsByIDOrName(o *state.Organization, name string) (found []Team) {
	if team, ok := FindTeam(o, directory.TeamID(name)); ok {
		return []Team{team}
	}
	key := directory.Fold(name)
	for team := range IterateTeams(o, key) {
		if !strings.HasPrefix(team.Key, key) {
			break
		}
		if plain, _ := text.ParseName(team.Name); directory.Fold(plain) == key {
			found = append(found, team)
		}
	}
	return found
}
