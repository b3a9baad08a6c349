package access

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
	"domicile/text"
)

// GetGroupMappings returns an organization's group mappings.
func (s *Service) GetGroupMappings(_ context.Context, _ api.Call, o *state.Organization, _ api.None) (api.Access, error) {
	return toAPIAccessSettings(o, o.Rules().Settings()), nil
}

// readSettings returns the settings from a new view, so that they include the caller's own change.
func (s *Service) readSettings(ctx context.Context, call api.Call) (api.Access, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Access{}, err
	}
	return toAPIAccessSettings(o, o.Rules().Settings()), nil
}

// ListGroupMappingVersions returns the previous versions of the group mappings, newest first.
func (s *Service) ListGroupMappingVersions(
	_ context.Context, _ api.Call, o *state.Organization, _ api.None,
) (api.AccessVersions, error) {
	before := slices.Clone(o.AccessHistory())
	slices.Reverse(before)
	return api.AccessVersions{
		Versions: collections.Map(before, func(settings *directory.AccessSettings) api.Access {
			return toAPIAccessSettings(o, settings)
		}),
	}, nil
}

// PutGroupMappings applies new group mappings. If the result would differ from the preview, the error is an
// *api.StalePreviewError of kind KindConflict. The error is KindStale if the request specifies an outdated version.
func (s *Service) PutGroupMappings(ctx context.Context, call api.Call, in api.AccessChange) (out api.Access, err error) {
	var staleErr error
	err = ledger.RetryIfStale(func() error {
		c, err := s.parseMappingChange(ctx, call, &in.AccessFields, in.Convert, in.KeepTeams)
		if err != nil {
			return err
		}
		current, next := c.o.Rules().Settings(), &c.change.Settings
		if in.Version != 0 && in.Version != current.Version {
			staleErr = directory.Errorf(directory.KindStale, "version",
				"the group mappings have changed since you loaded them; reload them and try again")
			return nil
		}
		view, err := s.applyToCopy(call, c)
		if err != nil {
			return err
		}
		if err := checkDefaultRoleConfirmed(current, next, in.Confirm); err != nil {
			return err
		}
		changed, _ := view.Organization(c.o.Record().ID)
		if Compare(c.o, changed, CompareOptions{Now: s.now()}).Digest != in.Preview {
			preview, err := s.previewChange(call, c, api.Paging{}) // Only the error needs the page of users and their reasons.
			return cmp.Or(err, stalePreviewError(preview))
		}
		if c.isNoop() {
			out = toAPIAccessSettings(c.o, current)
			return nil
		}
		result, err := s.Propose(ctx, call, c.change)
		if err != nil {
			return err
		}
		if in.KeepTeams { // Only the ledger knows which mappings it has added.
			o, err := s.Organization(ctx, call)
			if err == nil {
				out = toAPIAccessSettings(o, o.Rules().Settings())
			}
			return err
		}
		next.Actor = call.Actor
		next.Modified = result.Modified
		next.Version = result.Version
		out = toAPIAccessSettings(c.o, next)
		return nil
	})
	return out, cmp.Or(err, staleErr)
}

func stalePreviewError(preview api.AccessPreview) error {
	return &api.StalePreviewError{Preview: preview, Err: directory.Errorf(directory.KindConflict, "preview",
		"groups or mappings have changed since the preview; %d users would now gain access and %d would lose it", preview.Gain, preview.Lose)}
}

// checkDefaultRoleConfirmed returns an error if a change raises the default role without the caller's confirmation. The
// default role applies to all users. To confirm, the caller passes the name of the new role.
func checkDefaultRoleConfirmed(current, next *directory.AccessSettings, confirm string) error {
	role := next.ActiveRules().DefaultRole
	if role.Rank() <= max(current.ActiveRules().DefaultRole.Rank(), directory.RoleMember.Rank()) || confirm == string(role) {
		return nil
	}
	return directory.Errorf(directory.KindInvalid, "confirm",
		"this change would make every user an %s; to continue, set confirm to %q", role, role)
}

// mappingChange is a requested change to the group mappings. It includes the view and organization that were used to
// resolve the request.
type mappingChange struct {
	view   *state.View
	o      *state.Organization
	change *command.PutAccess
}

func (c *mappingChange) isNoop() bool {
	return len(c.change.Convert)+len(c.change.MoveTeams) == 0 && c.change.Settings.Equivalent(c.o.Rules().Settings())
}

// keepUnsetDefaults leaves a field unset if the request only repeats its default. Clients read the mappings with the defaults
// filled in and send them back, which the audit log would otherwise record as changes.
func keepUnsetDefaults(next, current *directory.AccessSettings) {
	keepUnset(&next.Guard.People, current.Guard.People, directory.DefaultGuard.People)
	keepUnset(&next.Guard.Percent, current.Guard.Percent, directory.DefaultGuard.Percent)
	keepUnset(&next.Guard.Window, current.Guard.Window, directory.DefaultGuard.Window)
	keepUnset(&next.Auto.DefaultRole, current.Auto.DefaultRole, directory.RoleMember)
	keepUnset(&next.Auto.TeamRole, current.Auto.TeamRole, directory.RoleMember)
	keepUnset(&next.Manual.DefaultRole, current.Manual.DefaultRole, directory.RoleMember)
}

func keepUnset[T comparable](next *T, current, defaultValue T) {
	var unset T
	if current == unset && *next == defaultValue {
		*next = unset
	}
}

// parseMappingChange validates the requested group mappings and resolves their group and team names to IDs.
func (s *Service) parseMappingChange(
	ctx context.Context, call api.Call, in *api.AccessFields, convert []string, keepTeams bool,
) (*mappingChange, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return nil, err
	}
	settings := directory.AccessSettings{Waiting: in.OnHold, OwnerByGroup: in.OwnerByGroup}
	if in.Mode != "" {
		if settings.Mode, err = directory.ParseAccessMode(in.Mode); err != nil {
			return nil, err
		}
	}
	names := nameResolver{view: view, o: o, current: o.Rules().Settings(), groups: &groupNames{o: o}, keepTeams: keepTeams}
	if keepTeams && (settings.Mode != directory.AccessManual || names.current.Mode != directory.AccessAuto || names.current.Waiting) {
		// If this were ignored, repeating a request would remove the mappings that the first one added.
		return nil, directory.Errorf(directory.KindInvalid, "keep_teams",
			"teams can be kept only in a switch from auto mode to manual mode, while the mappings are not on hold")
	}
	settings.Auto = directory.AccessRules{
		DefaultRole: directory.RoleID(in.Auto.DefaultRole),
		Filter:      names.resolveGroupFilter("auto.filter", in.Auto.Filter),
		TeamRole:    directory.RoleID(in.Auto.TeamRole),
		Roles:       names.resolveRoleMappings("auto.roles", in.Auto.Roles),
	}
	settings.Manual = directory.AccessRules{
		DefaultRole: directory.RoleID(in.Manual.DefaultRole), Roles: names.resolveRoleMappings("manual.roles", in.Manual.Roles),
		Teams: names.resolveTeamMappings("manual.teams", in.Manual.Teams),
	}
	settings.Guard = directory.LossThresholds{
		People: in.Guard.People, Percent: in.Guard.Percent, Window: directory.Time(in.Guard.Window) * 1_000_000,
	}
	keepUnsetDefaults(&settings, names.current)
	if err := cmp.Or(names.err, settings.Validate()); err != nil {
		return nil, err
	}
	return &mappingChange{view, o, &command.PutAccess{
		ExpectVersion: names.current.Version, Settings: settings, KeepTeams: keepTeams,
		Convert: collections.Map(convert, func(id string) directory.ResourceID { return directory.ResourceID(id) }),
	}}, nil
}

// nameResolver resolves the group and team names in a request. It stores the first error in err.
type nameResolver struct {
	view    *state.View
	o       *state.Organization
	current *directory.AccessSettings
	groups  *groupNames
	err     error

	keepTeams bool // teams that are derived from groups can be specified by name
}

func (n *nameResolver) recordError(field, format string, args ...any) {
	if n.err == nil {
		n.err = directory.Errorf(directory.KindInvalid, field, format, args...)
	}
}

// recordLookupError records an error for a name that has no match or several matches. The caller provides a format
// string for each case.
func (n *nameResolver) recordLookupError(field, name string, found int, missing, ambiguous string) {
	const maxNameLength = 128 // longer names are truncated in the error message
	if found == 0 {
		n.recordError(field, missing, directory.Truncate(name, maxNameLength))
	} else {
		n.recordError(field, ambiguous, directory.Truncate(name, maxNameLength))
	}
}

func (n *nameResolver) resolveRoleMappings(field string, list []api.GroupRole) []directory.GroupRole {
	mappings := make([]directory.GroupRole, len(list))
	for i, m := range list {
		mappings[i] = directory.GroupRole{Group: n.resolveGroup(field, m.Group, m.Name), Role: directory.RoleID(m.Role)}
		if m.Role == "" {
			n.recordError(field, "choose a role first")
		} else if !n.view.HasRole(mappings[i].Role) {
			n.recordError(field, "role %q not found", m.Role)
		} else if n.mapsUnknownGroupToOwner(mappings[i]) {
			n.recordError(field, "group %q not found", mappings[i].Group)
		}
	}
	return removeDuplicates(mappings)
}

// mapsUnknownGroupToOwner reports whether a new mapping gives the owner role to a deleted group of which no record is left.
// Only a sign-in can bring such a group back, and the ledger would then reject all settings that still have the mapping.
func (n *nameResolver) mapsUnknownGroupToOwner(m directory.GroupRole) bool {
	return m.Role == directory.RoleOwner && n.groups.lookup(m.Group).name == "" &&
		!slices.Contains(n.current.Auto.Roles, m) && !slices.Contains(n.current.Manual.Roles, m)
}

func (n *nameResolver) resolveTeamMappings(field string, list []api.GroupTeam) []directory.GroupTeam {
	mappings := make([]directory.GroupTeam, len(list))
	for i, m := range list {
		mappings[i] = directory.GroupTeam{
			Group: n.resolveGroup(field, m.Group, m.Name),
			Team:  n.resolveTeam(field, m.Team, m.TeamName),
			Role:  directory.RoleID(cmp.Or(m.Role, string(directory.RoleMember))),
		}
	}
	return removeDuplicates(mappings)
}

// removeDuplicates removes duplicates from a list in place, preserving the order.
func removeDuplicates[T comparable](list []T) []T {
	seen := make(map[T]bool, len(list))
	return slices.DeleteFunc(list, func(item T) bool {
		duplicate := seen[item]
		seen[item] = true
		return duplicate
	})
}

// checkNameMatches records an error if the name in a mapping is not the name of the group or team with the mapping's
// ID. The ID takes precedence, so without this check, editing only the name would silently have no effect.
func (n *nameResolver) checkNameMatches(field, kind, id, givenName, name string) {
	if given := toComparableName(givenName); name != "" && given != "" && given != toComparableName(name) {
		n.recordError(field, "%s %s is named %q, not %q; correct the name, or specify only the name", kind,
			directory.Truncate(id, 128), name, directory.Truncate(givenName, 128))
	}
}

// toComparableName cleans up a name as if it had been typed. An identity provider may send names that no one could type.
func toComparableName(name string) string {
	typed, _ := text.ParseName(name) // ParseName never fails.
	return directory.Fold(strings.TrimSpace(typed))
}

// resolveGroup returns the group that a mapping refers to. If givenName is set, it must match the group's name.
func (n *nameResolver) resolveGroup(field, name, givenName string) directory.ResourceID {
	origin := n.lookupGroup(field, name)
	if origin != "" {
		n.checkNameMatches(field, "group", name, givenName, n.groups.lookup(origin).name)
	}
	return origin
}

// lookupGroup finds a group by ID or unique name and returns its original ID, which is the ID that mappings use; see
// directory.Group.Origin. The input may also be an original ID, or the ID of a deleted group that the current mappings
// still use.
func (n *nameResolver) lookupGroup(field, name string) directory.ResourceID {
	id := directory.ResourceID(name)
	if group, ok := n.o.Group(id); ok {
		return group.Origin()
	}
	if _, ok := n.o.GroupByOrigin(id); ok || n.isMapped(id) {
		return id
	}
	found := slices.Collect(findGroupsByName(n.o, name))
	if len(found) == 1 {
		return found[0].Origin()
	}
	n.recordLookupError(field, name, len(found), "group %q not found",
		"more than one group is named %q; specify the group by ID")
	return ""
}

func (n *nameResolver) isMapped(id directory.ResourceID) bool {
	return slices.ContainsFunc(slices.Concat(n.current.Auto.Roles, n.current.Manual.Roles),
		func(m directory.GroupRole) bool { return m.Group == id }) ||
		slices.ContainsFunc(n.current.Manual.Teams, func(m directory.GroupTeam) bool { return m.Group == id })
}

func (n *nameResolver) resolveTeam(field, name, givenName string) directory.TeamID {
	id := n.lookupTeam(field, name)
	if team, ok := FindTeam(n.o, id); ok {
		n.checkNameMatches(field, "team", name, givenName, team.Name)
	}
	return id
}

// lookupTeam finds a team by ID or unique name. The ID of a derived team is always accepted, so that a version of the mappings
// that kept the teams can be restored.
func (n *nameResolver) lookupTeam(field, name string) directory.TeamID {
	if n.o.CurrentTeam(directory.TeamID(name)).Exists {
		return directory.TeamID(name)
	}
	key := directory.Fold(strings.TrimSpace(name))
	var found, derived []directory.TeamID
	for team := range n.o.StoredTeamsByName(key) {
		found = append(found, team.ID)
	}
	for group := range n.o.GroupsByName(key) {
		_, isNamed := directory.NamedTeamOf(n.o, group)
		if id, ok := n.o.Rules().AutoTeamOf(group); ok && !isNamed && !slices.Contains(found, id) {
			derived = append(derived, id)
		}
	}
	if n.keepTeams {
		found = append(found, derived...)
	}
	switch {
	case len(found) == 1:
		return found[0]
	case len(found) == 0 && len(derived) > 0:
		n.recordError(field,
			"team %q was created from a group; to use it in manual mode, switch with “Keep the current teams” (keep_teams)", name)
	case len(found) > 1 && len(derived) > 0:
		n.recordError(field, "more than one team is named %q; specify the team by ID", name)
	default:
		n.recordLookupError(field, name, len(found), "manually created team %q not found",
			"more than one manually created team is named %q; specify the team by ID")
	}
	return ""
}

func toAPIAccessSettings(o *state.Organization, s *directory.AccessSettings) api.Access {
	guard, names := s.Guard.WithDefaults(), &groupNames{o: o}
	return api.Access{
		AccessFields: api.AccessFields{
			Mode: s.Mode.String(), OnHold: s.Waiting, OwnerByGroup: s.OwnerByGroup,
			Auto: api.AutoAccess{
				DefaultRole: string(cmp.Or(s.Auto.DefaultRole, directory.RoleMember)), Filter: s.Auto.Filter,
				TeamRole: string(cmp.Or(s.Auto.TeamRole, directory.RoleMember)), Roles: toAPIGroupRoles(names, s.Auto.Roles),
			},
			Manual: api.ManualAccess{
				DefaultRole: string(cmp.Or(s.Manual.DefaultRole, directory.RoleMember)),
				Roles:       toAPIGroupRoles(names, s.Manual.Roles),
				Teams: collections.Map(s.Manual.Teams, func(m directory.GroupTeam) api.GroupTeam {
					team, _ := FindTeam(o, m.Team)
					group := names.lookup(m.Group)
					return api.GroupTeam{
						Group:      string(m.Group),
						Name:       group.name,
						Team:       string(m.Team),
						TeamName:   team.Name,
						Role:       string(m.Role),
						GroupState: group.GroupState,
					}
				}),
			},
			Guard: api.Guard{People: guard.People, Percent: guard.Percent, Window: int64(guard.Window / 1_000_000)},
		},
		Version: s.Version, Actor: s.Actor, Modified: s.Modified.UTCOrNil(),
	}
}

func toAPIGroupRoles(names *groupNames, list []directory.GroupRole) []api.GroupRole {
	return collections.Map(list, func(m directory.GroupRole) api.GroupRole {
		group := names.lookup(m.Group)
		return api.GroupRole{Group: string(m.Group), Name: group.name, Role: string(m.Role), GroupState: group.GroupState}
	})
}
