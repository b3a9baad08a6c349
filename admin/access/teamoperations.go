package access

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
	"domicile/service/paging"
)

func (s *Service) toAPITeam(o *state.Organization, team *Team) api.Team {
	out := toAPITeamSummary(o, team)
	out.Members = s.memberCounts.get(o, team.ID, s.now())
	return out
}

// toAPITeamSummary is like toAPITeam, but does not count the members.
func toAPITeamSummary(o *state.Organization, team *Team) api.Team {
	out := api.Team{
		ID: string(team.ID), TeamFields: api.TeamFields(team.TeamFields), Source: "hand", DuplicateName: team.HasDuplicateName,
	}
	out.ReferenceID = o.ReferenceID(directory.ReferenceTeam, string(team.ID))
	if team.Group != nil {
		out.Source, out.Group = "group", &api.UserGroup{ID: string(team.Group.ID), DisplayName: team.Group.DisplayName}
		out.CanBeNamed = team.Group.HasNameableTeam()
	}
	return out
}

// ListTeams returns a page of teams, sorted by name.
func (s *Service) ListTeams(ctx context.Context, call api.Call, in api.TeamQuery) (api.Teams, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.Teams{}, err
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Teams{}, err
	}
	prefix := directory.Fold(in.Prefix)
	search := directory.Fold(strings.TrimSpace(in.Search))
	referenced, _ := o.ResolveReferenceID(directory.ReferenceTeam, strings.TrimSpace(in.Search))
	all := func(yield func(Team) bool) {
		for team := range findCandidateTeams(o, prefix, in.ReferenceID) {
			if !strings.HasPrefix(team.Key, prefix) {
				return
			}
			if (in.Source == "" || (in.Source == "group") == (team.Group != nil)) &&
				(string(team.ID) == referenced || directory.ContainsWords(search, team.Key)) && !yield(team) {
				return
			}
		}
	}
	page, err := takeTeamPage(all, in.Order, size, after)
	return api.Teams{NextPage: page.Next, Total: page.Total, Teams: collections.Map(page.Rows, func(t Team) api.Team {
		if in.Names {
			return toAPITeamSummary(o, &t)
		}
		return s.toAPITeam(o, &t)
	})}, err
}

// takeTeamPage returns a page in the given order. The default order is that of IterateTeams, which all must have.
func takeTeamPage(all iter.Seq[Team], order string, size int, after string) (page paging.SortedPage[Team], err error) {
	if order != "" {
		return paging.Sort[Team]{Order: order, Key: func(t Team) paging.SortKey {
			return paging.SortKey{Name: directory.StripDiacritics(t.Key), ID: string(t.ID)}
		}}.TakePage(all, size, after)
	}
	if paging.IsSortedByName(after) {
		return page, paging.InvalidTokenError()
	}
	key, id, _ := strings.Cut(after, "\x00")
	rows := collections.Filter(all, func(team Team) bool { return team.Key > key || team.Key == key && string(team.ID) > id })
	page.Rows, page.Next = paging.TakePage(rows, size, func(t Team) string { return t.Key + "\x00" + string(t.ID) })
	page.Total = collections.Count(all)
	return page, nil
}

// findCandidateTeams returns the team with the given reference ID. If no reference ID is given, it returns all teams,
// starting at the given case-folded name.
func findCandidateTeams(o *state.Organization, from string, reference *string) iter.Seq[Team] {
	if reference == nil {
		return IterateTeams(o, from)
	}
	return func(yield func(Team) bool) {
		id, _ := o.ResolveReferenceID(directory.ReferenceTeam, *reference)
		if team, ok := FindTeam(o, directory.TeamID(id)); ok {
			yield(team)
		}
	}
}

// findOrganizationForTeam returns the organization of a call that refers to a team. The error is KindForbidden unless
// the caller is an administrator of the organization or of that team.
func (s *Service) findOrganizationForTeam(ctx context.Context, call api.Call) (*state.Organization, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return nil, err
	}
	if !call.Authority.AtLeast(api.Administrator) && !s.isTeamAdministrator(o, call.User, directory.TeamID(call.ID)) {
		return nil, directory.Errorf(directory.KindForbidden, "",
			"only organization administrators and team administrators can do this")
	}
	return o, nil
}

// findTeamForAdministrator is like findOrganizationForTeam, but also returns the team.
func (s *Service) findTeamForAdministrator(ctx context.Context, call api.Call) (*state.Organization, Team, error) {
	o, err := s.findOrganizationForTeam(ctx, call)
	if err != nil {
		return nil, Team{}, err
	}
	team, ok := FindTeam(o, directory.TeamID(call.ID))
	if !ok {
		return nil, Team{}, ledger.NotFoundError("team", call.ID)
	}
	return o, team, nil
}

// isTeamAdministrator reports whether a user is an administrator of a team.
func (s *Service) isTeamAdministrator(o *state.Organization, userID string, id directory.TeamID) bool {
	user, ok := o.User(directory.ResourceID(userID))
	return ok && slices.ContainsFunc(o.DeriveAccess(user, s.now()).Teams, func(t directory.TeamAccess) bool {
		return t.ID == id && t.Role == directory.RoleAdministrator
	})
}

// GetTeam returns a team. The caller must be an administrator of the organization or of the team.
func (s *Service) GetTeam(ctx context.Context, call api.Call, _ api.None) (api.Team, error) {
	o, team, err := s.findTeamForAdministrator(ctx, call)
	if err != nil {
		return api.Team{}, err
	}
	return s.toAPITeam(o, &team), nil
}

// CreateTeam creates a team manually. The error is KindConflict if another team has the same name, and KindTooLarge if
// there are too many teams.
func (s *Service) CreateTeam(ctx context.Context, call api.Call, in api.TeamFields) (api.Team, error) {
	id := directory.TeamID(strings.ReplaceAll(s.newID(), "-", ""))
	return s.putTeam(ctx, call, id, 0, &in)
}

// UpdateTeam renames a team. It returns the same errors as CreateTeam, and KindForbidden if the team takes its name
// from a SCIM group.
func (s *Service) UpdateTeam(ctx context.Context, call api.Call, in api.Patch[api.TeamFields]) (out api.Team, err error) {
	err = ledger.RetryIfStale(func() error {
		_, team, err := s.findTeamForAdministrator(ctx, call)
		if err != nil {
			return err
		}
		// The identity provider may make every member a team administrator, and applications may read the team's name.
		if team.Group != nil && team.Group.HasNameableTeam() && !call.Authority.AtLeast(api.Administrator) {
			return directory.Errorf(directory.KindForbidden, "name", "only an organization administrator can name the team of a group")
		}
		if team.Stored == nil {
			team.Stored = new(directory.Team)
		}
		fields, err := ledger.ApplyPatch(in, api.TeamFields(team.TeamFields))
		if err != nil {
			return err
		}
		out, err = s.putTeam(ctx, call, team.ID, team.Stored.Version, &fields)
		return err
	})
	return out, err
}

func (s *Service) putTeam(
	ctx context.Context, call api.Call, id directory.TeamID, version uint64, in *api.TeamFields,
) (api.Team, error) {
	next := directory.Team{ID: id, TeamFields: directory.TeamFields(*in)}
	next.Name = strings.TrimSpace(next.Name)
	next.NameKey = directory.Fold(next.Name)
	if err := cmp.Or(directory.ValidateText("name", next.Name), next.Validate()); err != nil {
		return api.Team{}, err
	}
	if _, err := s.Propose(ctx, call, &command.PutTeam{
		ID: id, ExpectVersion: version, TeamFields: next.TeamFields, NameKey: next.NameKey,
	}); err != nil {
		return api.Team{}, err
	}
	// skip GetTeam's permission check, because a caller who may modify the team may also read it
	call.ID, call.Authority = string(id), api.Operator
	return s.GetTeam(ctx, call, api.None{})
}

// DeleteTeam deletes a manually created team. The error is KindForbidden if the team is derived from a group, and
// KindConflict if a group mapping refers to it.
func (s *Service) DeleteTeam(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteTeam{ID: directory.TeamID(call.ID)})
	return api.None{}, err
}

// ListTeamMembers returns a page of a team's members, with the reasons for each membership.
func (s *Service) ListTeamMembers(ctx context.Context, call api.Call, in api.UserSearch) (api.TeamMembers, error) {
	size, number, err := paging.ParseNumber(in.Paging)
	if err != nil {
		return api.TeamMembers{}, err
	}
	o, team, err := s.findTeamForAdministrator(ctx, call)
	if err != nil {
		return api.TeamMembers{}, err
	}
	renderer := newAccessRenderer(o)
	members := searchTeamMembers(o, team.ID, directory.Fold(strings.TrimSpace(in.Search)), directory.Number(number), s.now())
	users, next := paging.TakePage(members, size, func(u *directory.User) string { return paging.FormatNumber(uint32(u.Number)) })
	return api.TeamMembers{NextPage: next, Members: collections.Map(users, func(u *directory.User) api.TeamMember {
		member := api.TeamMember{ID: string(u.ID), UserName: u.UserName, DisplayName: u.DisplayName}
		for _, t := range o.DeriveAccess(u, s.now()).Teams {
			if t.ID == team.ID {
				member.Role, member.Reasons = string(t.Role), renderer.toAPIReasons(t.ID, t.Reasons)
			}
		}
		return member
	})}, nil
}

// PutTeamMember adds a user to a team or changes a member's role. The request may identify the user by email address,
// because team administrators cannot list users to find their IDs. The error is KindConflict if the request sets a role
// override for a user who is not in the team.
func (s *Service) PutTeamMember(ctx context.Context, call api.Call, in api.Given) (api.UserAccess, error) {
	o, _, err := s.findTeamForAdministrator(ctx, call)
	if err != nil {
		return api.UserAccess{}, err
	}
	call.ChildID = resolveUserID(o, call.ChildID)
	grant := command.Grant{
		User: directory.ResourceID(call.ChildID), Team: directory.TeamID(call.ID), Override: in.Override,
		Role: directory.RoleID(cmp.Or(in.Role, string(directory.RoleMember))), Expires: toLedgerTime(in.Expires),
	}
	// The ledger accepts a restriction without a membership, but a caller who sends one has the wrong user or team.
	if user, ok := o.User(grant.User); ok && in.Override && grant.Role == directory.RoleMember && !o.IsInTeam(user, grant.Team, s.now()) {
		return api.UserAccess{}, directory.NothingToOverrideError(user.ID, grant.Team)
	}
	return s.changeGrants(ctx, call, call.ChildID, &command.ChangeGrants{Put: []command.Grant{grant}})
}

// resolveUserID looks up a user by ID, userName or unique email address and returns the user's ID. If there is no such
// user, it returns the input unchanged.
func resolveUserID(o *state.Organization, name string) string {
	if _, ok := o.User(directory.ResourceID(name)); ok {
		return name
	}
	key := directory.Fold(strings.TrimSpace(name))
	if user, ok := o.UserByName(key); ok {
		return string(user.ID)
	}
	if users := slices.Collect(o.UsersByEmail(key)); len(users) == 1 {
		return string(users[0].ID)
	}
	return name
}

// RemoveTeamMember removes a user's manual membership and role override in a team. An override to member outlasts a manual
// membership, and takes a second call. The error is KindConflict if the user remains in the team through a group.
func (s *Service) RemoveTeamMember(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	o, err := s.findOrganizationForTeam(ctx, call)
	if err != nil {
		return api.None{}, err
	}
	membership := command.Grant{User: directory.ResourceID(call.ChildID), Team: directory.TeamID(call.ID)}
	override := membership
	override.Override = true
	stored := findGrant(o, override)
	if _, exists := FindTeam(o, membership.Team); !exists && stored == nil { // The team may have disappeared with its group.
		return api.None{}, ledger.NotFoundError("team", call.ID)
	}
	drop := []command.Grant{membership}
	if stored == nil || !stored.IsRestriction() || findGrant(o, membership) == nil {
		drop = append(drop, override)
	}
	after, err := s.changeGrants(ctx, call, call.ChildID, &command.ChangeGrants{Drop: drop})
	if err != nil {
		return api.None{}, err
	}
	for _, t := range after.Teams {
		if t.ID != call.ID {
			continue
		}
		for _, reason := range t.Reasons {
			if reason.Group != nil && reason.Restored {
				return api.None{}, directory.Errorf(directory.KindConflict, "",
					"the user still belongs to the team through a restored membership in group %q. Remove the access that was restored from loss %s",
					reason.Group.DisplayName, reason.Loss)
			}
			if reason.Group != nil {
				return api.None{}, directory.Errorf(directory.KindConflict, "",
					"the manual assignment was removed, but the user still belongs to the team through group %q. Remove the user from that group in %s",
					reason.Group.DisplayName, o.Record().PrincipalName())
			}
		}
	}
	return api.None{}, nil
}

// findGrant returns a user's stored membership or override in a team, or nil.
func findGrant(o *state.Organization, g command.Grant) (grant *directory.Grant) {
	if user, ok := o.User(g.User); ok {
		grant, _ = o.Grant(&directory.Grant{User: user.Number, Team: g.Team, Override: g.Override})
	}
	return grant
}

func (s *Service) changeGrants(
	ctx context.Context, call api.Call, user string, change *command.ChangeGrants,
) (api.UserAccess, error) {
	if _, err := s.Propose(ctx, call, change); err != nil {
		return api.UserAccess{}, err
	}
	call.ID = user
	return s.GetUserAccess(ctx, call, api.None{})
}
