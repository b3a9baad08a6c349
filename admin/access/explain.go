package access

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"domicile/admin/ledger"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/text"
)

// Explain says why somebody has one role or team, or why not. Errors: KindNotFound; KindInvalid for a name that several teams have.
func (s *Service) Explain(ctx context.Context, at api.At, in api.AccessQuestion) (api.AccessExplanation, error) {
	view, o, err := s.Read(ctx, at)
	if err != nil {
		return api.AccessExplanation{}, err
	}
	user, ok := o.User(directory.ResourceID(at.ID))
	if !ok {
		return api.AccessExplanation{}, ledger.NotFound("user", at.ID)
	}
	teams := teamsCalled(o, in.Of)
	var shown api.AccessExplanation
	switch role, has := directory.RoleID(in.Of), o.Access(user, s.now()); {
	case view.HasRole(role):
		shown = explainRole(o, &has, role)
	case len(teams) == 1:
		shown = explainTeam(o, &has, &teams[0])
	case len(teams) == 0:
		return explainNoTeam(o, user, in.Of), nil
	default:
		ids := collections.Map(teams, func(t Team) string { return string(t.ID) + " (" + nameTeam(o, &t).Source + ")" })
		return shown, directory.Errorf(directory.KindInvalid, "of", "%s could be each of %d; say which by its id: %s", in.Of, len(ids), strings.Join(ids, ", "))
	}
	shown.UserName, shown.Outcome = user.UserName, outcome(o, user, &shown)
	return shown, nil
}

func outcome(o *state.Organization, user *directory.User, e *api.AccessExplanation) string {
	switch {
	case len(e.Access.Why)+len(e.Access.Teams) > 0:
		return "has"
	case !user.Active:
		return "deactivated"
	case len(e.Groups) == 0:
		return "unmapped"
	case o.Rules().Settings().Waiting:
		return "waiting"
	case user.Source != directory.SourceSCIM:
		return "not_provisioned"
	}
	return "not_in_group"
}

func explainRole(o *state.Organization, has *directory.Access, role directory.RoleID) api.AccessExplanation {
	why := slices.DeleteFunc(slices.Clone(has.Why), func(r directory.Reason) bool { // an owner is an administrator, too
		return r.Role != role && (role.Rank() == 0 || r.Role.Rank() < role.Rank())
	})
	shown := api.AccessExplanation{Role: string(role), Access: tell(o).access(&directory.Access{Role: has.Role, Roles: has.Roles, Why: why})}
	names := groupNames{o: o}
	for _, m := range o.Rules().Settings().InForce().Roles {
		if m.Role == role {
			shown.Groups = append(shown.Groups, cmp.Or(names.of(m.Group).name, string(m.Group)))
		}
	}
	return shown
}

func explainTeam(o *state.Organization, has *directory.Access, team *Team) api.AccessExplanation {
	in := slices.DeleteFunc(slices.Clone(has.Teams), func(t directory.TeamAccess) bool { return t.ID != team.ID })
	shown := api.AccessExplanation{TeamName: team.Name, Access: tell(o).access(&directory.Access{Teams: in})}
	if team.Group != nil {
		shown.Groups = []string{team.Group.DisplayName}
	}
	names := groupNames{o: o}
	for _, m := range o.Rules().Settings().InForce().Teams {
		if m.Team == team.ID {
			shown.Groups = append(shown.Groups, cmp.Or(names.of(m.Group).name, string(m.Group)))
		}
	}
	return shown
}

// explainNoTeam looks for a group of the user that would make a team of this name, but for the filter.
func explainNoTeam(o *state.Organization, user *directory.User, name string) api.AccessExplanation {
	shown := api.AccessExplanation{Outcome: "unknown", UserName: user.UserName}
	for _, group := range withoutTeam(o, user) {
		if key := directory.Fold(name); key == directory.Fold(group.DisplayName) || key == directory.Fold(group.Formerly) {
			shown.Outcome, shown.Access.WithoutTeam = "filtered", []api.GroupWithoutTeam{group}
			break
		}
	}
	return shown
}

// teamsCalled finds the team with an id, or else those with a name. Letter case and spaces at its end do not count.
func teamsCalled(o *state.Organization, name string) (found []Team) {
	if team, ok := Find(o, directory.TeamID(name)); ok {
		return []Team{team}
	}
	key := directory.Fold(name)
	for team := range Teams(o, key) {
		if !strings.HasPrefix(team.Key, key) {
			break
		}
		if plain, _ := text.Name(team.Name); directory.Fold(plain) == key {
			found = append(found, team)
		}
	}
	return found
}
