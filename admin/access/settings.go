package access

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// GetSettings returns how groups lead to teams and roles. Errors: KindNotFound.
func (s *Service) GetSettings(_ context.Context, _ api.At, o *state.Organization, _ api.None) (api.Access, error) {
	return showAccess(o, o.Rules().Settings()), nil
}

// ListVersions returns the earlier rules, newest first. Errors: KindNotFound.
func (s *Service) ListVersions(_ context.Context, _ api.At, o *state.Organization, _ api.None) (api.AccessVersions, error) {
	before := slices.Clone(o.AccessBefore())
	slices.Reverse(before)
	return api.AccessVersions{Versions: collections.Map(before, func(settings *directory.AccessSettings) api.Access { return showAccess(o, settings) })}, nil
}

// PutSettings puts other rules in force, as far as they change what their preview said. Errors: as for PreviewSettings, and KindConflict, an
// *api.Outdated, where they would change something else by now; KindStale where the version that was read is not the present one.
func (s *Service) PutSettings(ctx context.Context, at api.At, in api.AccessChange) (shown api.Access, err error) {
	var outdated error
	err = ledger.RetryIfStale(func() error {
		c, err := s.chosenAccess(ctx, at, &in.AccessFields, in.Convert)
		if err != nil {
			return err
		}
		present, next := c.o.Rules().Settings(), &c.change.Settings
		if in.Version != 0 && in.Version != present.Version {
			outdated = directory.Errorf(directory.KindStale, "version", "somebody has changed the mappings in the meantime: review them again")
			return nil
		}
		now, err := s.preview(at, c, api.Paging{})
		if err != nil {
			return err
		}
		if err := confirmed(present, next, in.Confirm); err != nil {
			return err
		}
		if now.Digest != in.Preview {
			return &api.Outdated{Preview: now, Err: directory.Errorf(directory.KindConflict, "preview",
				"groups or mappings have changed since the preview: now %d people would gain access and %d would lose access", now.Gain, now.Lose)}
		}
		if c.changesNothing() {
			shown = showAccess(c.o, present)
			return nil
		}
		result, err := s.Propose(ctx, at, c.change)
		if err != nil {
			return err
		}
		next.Actor, next.Modified, next.Version = at.Actor, result.Modified, result.Version
		shown = showAccess(c.o, next)
		return nil
	})
	return shown, cmp.Or(err, outdated)
}

// confirmed wants the new default role in words where everybody would be more than before.
func confirmed(present, next *directory.AccessSettings, said string) error {
	role := next.InForce().DefaultRole
	if role.Rank() <= max(present.InForce().DefaultRole.Rank(), directory.RoleMember.Rank()) || said == string(role) {
		return nil
	}
	return directory.Errorf(directory.KindInvalid, "confirm", "everybody would be an %s: if that is meant, confirm must be %q", role, role)
}

// choice is a change of rules, and what it was chosen about.
type choice struct {
	view   *state.View
	o      *state.Organization
	change *command.PutAccess
}

func (c *choice) changesNothing() bool {
	return len(c.change.Convert) == 0 && c.change.Settings.Same(c.o.Rules().Settings())
}

// chosenAccess reads rules that a person wrote, in which groups and teams may be named.
func (s *Service) chosenAccess(ctx context.Context, at api.At, in *api.AccessFields, convert []string) (*choice, error) {
	view, o, err := s.Read(ctx, at)
	if err != nil {
		return nil, err
	}
	settings := directory.AccessSettings{Waiting: in.Waiting, OwnerByGroup: in.OwnerByGroup}
	if in.Mode != "" {
		if settings.Mode, err = directory.ParseAccessMode(in.Mode); err != nil {
			return nil, err
		}
	}
	names := naming{view: view, o: o, present: o.Rules().Settings(), groups: &groupNames{o: o}}
	settings.Auto = directory.AccessRules{
		DefaultRole: directory.RoleID(in.Auto.DefaultRole), Filter: names.filter("auto.filter", in.Auto.Filter), TeamRole: directory.RoleID(in.Auto.TeamRole),
		Roles: names.roles("auto.roles", in.Auto.Roles),
	}
	settings.Manual = directory.AccessRules{
		DefaultRole: directory.RoleID(in.Manual.DefaultRole), Roles: names.roles("manual.roles", in.Manual.Roles),
		Teams: names.teams("manual.teams", in.Manual.Teams),
	}
	settings.Guard = directory.Guard{People: in.Guard.People, Percent: in.Guard.Percent, Window: directory.Time(in.Guard.Window) * 1_000_000}
	if err := cmp.Or(names.err, settings.Validate()); err != nil {
		return nil, err
	}
	return &choice{view, o, &command.PutAccess{
		ExpectVersion: names.present.Version, Settings: settings,
		Convert: collections.Map(convert, func(id string) directory.ResourceID { return directory.ResourceID(id) }),
	}}, nil
}

// naming finds what people call groups and teams. The first that it does not find is its error.
type naming struct {
	view    *state.View
	o       *state.Organization
	present *directory.AccessSettings
	groups  *groupNames
	err     error
}

func (n *naming) fail(field, format string, args ...any) {
	if n.err == nil {
		n.err = directory.Errorf(directory.KindInvalid, field, format, args...)
	}
}

// unclear refuses a name that nothing has, or more than one.
func (n *naming) unclear(field, name string, found int, missing, ambiguous string) {
	const most = 128 // bytes that are repeated
	if found == 0 {
		n.fail(field, missing, directory.Cut(name, most))
	} else {
		n.fail(field, ambiguous, directory.Cut(name, most))
	}
}

func (n *naming) roles(field string, list []api.GroupRole) []directory.GroupRole {
	mappings := make([]directory.GroupRole, len(list))
	for i, m := range list {
		mappings[i] = directory.GroupRole{Group: n.group(field, m.Group, m.Name), Role: directory.RoleID(m.Role)}
		if m.Role == "" {
			n.fail(field, "choose a role first")
		} else if !n.view.HasRole(mappings[i].Role) {
			n.fail(field, "there is no role %q", m.Role)
		}
	}
	return once(mappings)
}

func (n *naming) teams(field string, list []api.GroupTeam) []directory.GroupTeam {
	mappings := make([]directory.GroupTeam, len(list))
	for i, m := range list {
		mappings[i] = directory.GroupTeam{
			Group: n.group(field, m.Group, m.Name), Team: n.team(field, m.Team, m.TeamName), Role: directory.RoleID(cmp.Or(m.Role, string(directory.RoleMember))),
		}
	}
	return once(mappings)
}

// once removes duplicates from a list.
func once[T comparable](list []T) []T {
	seen := make(map[T]bool, len(list))
	return slices.DeleteFunc(list, func(one T) bool {
		again := seen[one]
		seen[one] = true
		return again
	})
}

// agree refuses a name beside an id, or another name, that something does not have: people edit the name, and the id would count.
func (n *naming) agree(field, what, id, beside, name string) {
	if name != "" && beside != "" && directory.Fold(strings.TrimSpace(beside)) != directory.Fold(strings.TrimSpace(name)) {
		n.fail(field, "%s %s is called %q, and %q stands beside it: correct that name, or give it in place of the id", what, directory.Cut(id, 128), name, directory.Cut(beside, 128))
	}
}

// group finds the group that a rule means, and wants the name beside it to be the group's.
func (n *naming) group(field, name, beside string) directory.ResourceID {
	origin := n.groupCalled(field, name)
	if origin != "" {
		n.agree(field, "group", name, beside, n.groups.of(origin).name)
	}
	return origin
}

// groupCalled finds a group by id, by the id that mappings have, or by a name that only one has. One that mappings have stays while its group
// is gone.
func (n *naming) groupCalled(field, name string) directory.ResourceID {
	id := directory.ResourceID(name)
	if group, ok := n.o.Group(id); ok {
		return group.Origin()
	}
	if _, ok := n.o.GroupByOrigin(id); ok || n.mapped(id) {
		return id
	}
	found := slices.Collect(groupsCalled(n.o, name))
	if len(found) == 1 {
		return found[0].Origin()
	}
	n.unclear(field, name, len(found), "there is no group %q", "more than one group is called %q: say which by its id")
	return ""
}

func (n *naming) mapped(id directory.ResourceID) bool {
	return slices.ContainsFunc(slices.Concat(n.present.Auto.Roles, n.present.Manual.Roles), func(m directory.GroupRole) bool { return m.Group == id }) ||
		slices.ContainsFunc(n.present.Manual.Teams, func(m directory.GroupTeam) bool { return m.Group == id })
}

func (n *naming) team(field, name, beside string) directory.TeamID {
	id := n.teamCalled(field, name)
	if team, ok := Find(n.o, id); ok {
		n.agree(field, "team", name, beside, team.Name)
	}
	return id
}

func (n *naming) teamCalled(field, name string) directory.TeamID {
	if team, ok := n.o.KeptTeam(directory.TeamID(name)); ok {
		return team.ID
	}
	found := slices.Collect(n.o.KeptTeamsNamed(directory.Fold(strings.TrimSpace(name))))
	if len(found) == 1 {
		return found[0].ID
	}
	n.unclear(field, name, len(found), "there is no team that was made by hand %q",
		"more than one team that was made by hand is called %q: say which by its id")
	return ""
}

func showAccess(o *state.Organization, s *directory.AccessSettings) api.Access {
	guard, names := s.Guard.InForce(), &groupNames{o: o}
	return api.Access{
		AccessFields: api.AccessFields{
			Mode: s.Mode.String(), Waiting: s.Waiting, OwnerByGroup: s.OwnerByGroup,
			Auto: api.AutoAccess{
				DefaultRole: string(cmp.Or(s.Auto.DefaultRole, directory.RoleMember)), Filter: s.Auto.Filter,
				TeamRole: string(cmp.Or(s.Auto.TeamRole, directory.RoleMember)), Roles: showGroupRoles(names, s.Auto.Roles),
			},
			Manual: api.ManualAccess{
				DefaultRole: string(cmp.Or(s.Manual.DefaultRole, directory.RoleMember)), Roles: showGroupRoles(names, s.Manual.Roles),
				Teams: collections.Map(s.Manual.Teams, func(m directory.GroupTeam) api.GroupTeam {
					team, _ := Find(o, m.Team)
					group := names.of(m.Group)
					return api.GroupTeam{
						Group: string(m.Group), Name: group.name, Team: string(m.Team), TeamName: team.Name, Role: string(m.Role), GroupState: group.GroupState,
					}
				}),
			},
			Guard: api.Guard{People: guard.People, Percent: guard.Percent, Window: int64(guard.Window / 1_000_000)},
		},
		Version: s.Version, Actor: s.Actor, Modified: s.Modified.UTCOrNil(),
	}
}

func showGroupRoles(names *groupNames, list []directory.GroupRole) []api.GroupRole {
	return collections.Map(list, func(m directory.GroupRole) api.GroupRole {
		group := names.of(m.Group)
		return api.GroupRole{Group: string(m.Group), Name: group.name, Role: string(m.Role), GroupState: group.GroupState}
	})
}
