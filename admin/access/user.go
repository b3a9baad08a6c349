package access

import (
	"context"
	"iter"
	"slices"
	"strconv"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
)

// GetUserAccess returns a user's roles and teams, with the reasons for each.
func (s *Service) GetUserAccess(ctx context.Context, call api.Call, _ api.None) (api.UserAccess, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.UserAccess{}, err
	}
	user, ok := o.User(directory.ResourceID(call.ID))
	if !ok {
		return api.UserAccess{}, ledger.NotFoundError("user", call.ID)
	}
	found := o.DeriveAccess(user, s.now())
	out := ToAPIUserAccess(o, user, &found)
	out.Dormant = findDormantOverrides(o, o, user, s.now())
	nameActors(view, o, call.Caller, &out)
	return out, nil
}

// ToAPIUserAccess converts a user's derived access to its API form.
func ToAPIUserAccess(o *state.Organization, user *directory.User, derived *directory.Access) api.UserAccess {
	out := newAccessRenderer(o).toAPIAccess(derived)
	out.WithoutTeam = findGroupsExcludedByFilter(o, o, user)
	return out
}

// StoredAccess returns the access that a user has, or would have after a restore and a reactivation.
func (s *Service) StoredAccess(view *state.View, o *state.Organization, caller api.Caller, user *directory.User) api.UserAccess {
	active := *user
	active.Active = true
	var facts directory.Facts = beforeReuse{o, user}
	if deleted, ok := o.DeletedUser(user.ID); ok && o.FormerPersonOf(user) == nil {
		facts = afterRestore{o, deleted}
	}
	found := directory.Derive(o.Rules(), facts, &active, s.now())
	out := newAccessRenderer(o).toAPIAccess(&found)
	out.WithoutTeam = findGroupsExcludedByFilter(o, facts, &active)
	out.Dormant = findDormantOverrides(o, facts, user, s.now())
	nameActors(view, o, caller, &out)
	return out
}

// beforeReuse leaves out the memberships that a user's record got after it may have passed to another person.
type beforeReuse struct {
	*state.Organization
	user *directory.User
}

func (f beforeReuse) MembershipsOf(user directory.Number) iter.Seq[directory.Membership] {
	all := f.Organization.MembershipsOf(user)
	if f.FormerPersonOf(f.user) == nil {
		return all
	}
	absence, _ := f.Absence(f.user.ID)
	return collections.Filter(all, func(m directory.Membership) bool { return int64(m.Since) < absence.Asked.UTC().Unix() })
}

// OwnGroups iterates over the groups that list a user, except those of the next person to get the user's record.
func OwnGroups(o *state.Organization, user *directory.User) iter.Seq[directory.Number] {
	var groups []directory.Number
	for m := range (beforeReuse{o, user}).MembershipsOf(user.Number) {
		if m.Restored == 0 {
			groups = append(groups, m.Group.Number)
		}
	}
	return slices.Values(groups)
}

// afterRestore adds the memberships that a deleted user would get back.
type afterRestore struct {
	*state.Organization
	deleted *directory.DeletedUser
}

func (f afterRestore) MembershipsOf(user directory.Number) iter.Seq[directory.Membership] {
	var all []directory.Membership
	for _, number := range f.deleted.Groups {
		if group, ok := f.GroupByNumber(number); ok && f.CanRejoin(group, user) {
			all = append(all, directory.Membership{Group: group})
		}
	}
	return slices.Values(slices.AppendSeq(all, f.Organization.MembershipsOf(user)))
}

// findDormantOverrides returns a user's overrides in teams that the user would not be in even if active.
func findDormantOverrides(
	o *state.Organization, facts directory.Facts, user *directory.User, now directory.Time,
) (dormant []api.DormantOverride) {
	if !o.HasOverrides() {
		return nil
	}
	active := *user
	active.Active = true
	teams := directory.Derive(o.Rules(), facts, &active, now).Teams
	for grant := range o.GrantsOf(user.Number) {
		isInTeam := slices.ContainsFunc(teams, func(t directory.TeamAccess) bool { return t.ID == grant.Team })
		if !grant.Override || grant.Expired(now) || isInTeam {
			continue
		}
		dormant = append(dormant, api.DormantOverride{
			Team: string(grant.Team), Name: findLastTeamName(o, grant.Team),
			Reason: api.Reason{
				Kind: string(directory.ReasonOverride), Role: string(grant.Role),
				Since: grant.Created.UTCOrNil(), Actor: grant.Actor, Expires: grant.Expires.UTCOrNil(),
			},
		})
	}
	return dormant
}

// findLastTeamName also knows the team of a deleted group, which returns if the identity provider recreates the group.
func findLastTeamName(o *state.Organization, id directory.TeamID) string {
	name := o.TeamName(id)
	if name != "" {
		return name
	}
	for former := range o.FormerGroups() {
		if former.Group.Team == id {
			name = former.Group.DisplayName
		}
	}
	return name
}

// findGroupsExcludedByFilter returns the user's groups that would be teams if the group filter did not exclude them.
func findGroupsExcludedByFilter(o *state.Organization, facts directory.Facts, user *directory.User) (groups []api.GroupWithoutTeam) {
	rules, settings := o.Rules(), o.Rules().Settings()
	if settings.Mode != directory.AccessAuto || settings.Waiting || !user.Active {
		return nil
	}
	for m := range facts.MembershipsOf(user.Number) {
		if m.Group.IsFromProvider() && !m.Group.HasCededTeam && rules.GroupAppliesTo(m.Group, user) && !rules.MatchesFilter(m.Group.DisplayNameKey) {
			groups = append(groups, api.GroupWithoutTeam{
				UserGroup: api.UserGroup{ID: string(m.Group.ID), DisplayName: m.Group.DisplayName},
				Filter:    settings.Auto.FilterSummary(),
				Formerly:  findFormerGroupName(o, user, m.Group),
			})
		}
	}
	return groups
}

// findFormerGroupName returns a group's previous name if the user lost a team membership when the group was renamed. It
// returns "" if no such loss is recorded.
func findFormerGroupName(o *state.Organization, user *directory.User, group *directory.Group) string {
	for loss := range o.Losses() {
		for fact := range o.LossFactsOf(loss.Seq, user.Number) {
			if step, ok := o.LossStep(loss.Seq, fact.Step); ok && step.Cause == directory.LossRenamed &&
				step.Group == group.Number {
				return step.GroupName
			}
		}
	}
	return ""
}

// accessRenderer converts derived access and its reasons to their API form.
type accessRenderer struct {
	o *state.Organization
	// These cache findMappingStart and FindSyncRowForChange, because the users on a page share their groups.
	starts   map[groupTarget]directory.Time
	syncRows map[groupChange]*directory.SyncRow
}

// groupChange is a second in which users joined a group.
type groupChange struct {
	group  directory.ResourceID
	second uint32
}

// findSyncRow returns the SCIM request that made a change, or nil.
func (ar accessRenderer) findSyncRow(change groupChange) *directory.SyncRow {
	row, ok := ar.syncRows[change]
	if !ok {
		row, _ = ar.o.FindSyncRowForChange(change.group, change.second)
		ar.syncRows[change] = row
	}
	return row
}

func newAccessRenderer(o *state.Organization) accessRenderer {
	return accessRenderer{o, make(map[groupTarget]directory.Time), make(map[groupChange]*directory.SyncRow)}
}

func (ar accessRenderer) toAPIAccess(a *directory.Access) api.UserAccess {
	return api.UserAccess{
		Role:    string(a.Role),
		Roles:   collections.Map(a.Roles, func(r directory.RoleID) string { return string(r) }),
		Reasons: ar.toAPIReasons("", a.Reasons),
		Teams: collections.Map(a.Teams, func(in directory.TeamAccess) api.UserInTeam {
			return api.UserInTeam{ID: string(in.ID), Name: in.Name, Role: string(in.Role), Reasons: ar.toAPIReasons(in.ID, in.Reasons)}
		}),
	}
}

// toAPIReasons converts the reasons for a role in a team, or in the organization if team is empty.
func (ar accessRenderer) toAPIReasons(team directory.TeamID, reasons []directory.Reason) []api.Reason {
	return collections.Map(reasons, func(r directory.Reason) api.Reason {
		out := api.Reason{Kind: string(r.Kind), Role: string(r.Role)}
		if group := r.Membership.Group; group != nil {
			out.Group = &api.UserGroup{ID: string(group.ID), DisplayName: group.DisplayName}
			out.Restored = r.Membership.Restored != 0
			if since := r.Membership.Since; since != 0 {
				at := time.Unix(int64(since), 0).UTC()
				out.Since = &at
				if mapped := ar.mappingStart(groupTarget{group, team, r.Role}).UTC(); mapped.After(at) {
					out.Mapped = &mapped
				}
				if loss, ok := ar.o.Loss(r.Membership.Restored); ok {
					out.Loss = strconv.FormatUint(loss.Seq, 10)
					out.Actor = loss.RestoredBy
					if term := r.Membership.Term; term != nil {
						out.Actor, out.Expires = term.Actor, term.Expires.UTCOrNil()
					}
				} else if row := ar.findSyncRow(groupChange{group.ID, since}); row != nil {
					out.Actor, out.Request = row.Actor, row.Request
				}
			}
		}
		if g := r.Grant; g != nil {
			out.Since, out.Actor, out.Expires = g.Created.UTCOrNil(), g.Actor, g.Expires.UTCOrNil()
			if out.Restored = g.Loss != 0; out.Restored {
				out.Loss = strconv.FormatUint(g.Loss, 10)
			}
		}
		return out
	})
}

// AssignRole manually assigns an organization role to a user. The error is KindForbidden if the caller may not assign
// that role.
func (s *Service) AssignRole(ctx context.Context, call api.Call, in api.RoleGiven) (api.UserAccess, error) {
	grant := command.Grant{
		User: directory.ResourceID(call.ID), Role: directory.RoleID(call.ChildID), Expires: toLedgerTime(in.Expires),
	}
	return s.changeGrants(ctx, call, call.ID, &command.ChangeGrants{Put: []command.Grant{grant}})
}

// RemoveRole removes a manually assigned role from a user. The error is KindForbidden if the caller may not remove that
// role, and KindConflict if the user is the last owner.
func (s *Service) RemoveRole(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	role := directory.RoleID(call.ChildID)
	if role == directory.RoleOwner {
		o, err := s.Organization(ctx, call)
		if err == nil {
			err = s.CheckNotLastOwner(o, call, directory.ResourceID(call.ID))
		}
		if err != nil {
			return api.None{}, err
		}
	}
	_, err := s.changeGrants(ctx, call, call.ID, &command.ChangeGrants{
		Drop: []command.Grant{{User: directory.ResourceID(call.ID), Role: role}},
	})
	return api.None{}, err
}

// CheckNotLastOwner returns an error if the given user is the organization's last owner and the organization has no
// root email address. The check is skipped for the operator, who can appoint another owner.
//
// It is also skipped for callers who may not change owners, because the ledger rejects their requests anyway.
func (s *Service) CheckNotLastOwner(o *state.Organization, call api.Call, leaving directory.ResourceID) error {
	owners, now := Filter{Role: directory.RoleOwner}, s.now()
	user, ok := o.User(leaving)
	isExempt := call.Authority == api.Operator || !call.CanChangeOwners() || o.Record().RootEmail != ""
	if isExempt || !ok || !owners.Matches(o, user, now) {
		return nil
	}
	for other := range owners.FindCandidates(o, 0, now) {
		if other.ID != leaving && owners.Matches(o, other, now) {
			return nil
		}
	}
	return directory.Errorf(directory.KindConflict, "", "this user is the last owner; assign another owner first")
}

// CheckCanChangeEmail returns an error if an administrator tries to change another administrator's email address. Such
// a change would let the caller sign in as the other administrator.
func (s *Service) CheckCanChangeEmail(o *state.Organization, call api.Call, user *directory.User) error {
	if !call.Authority.AtLeast(api.Owner) && call.User != string(user.ID) &&
		o.DeriveAccess(user, s.now()).Role == directory.RoleAdministrator {
		return directory.Errorf(directory.KindForbidden, "email",
			"only an owner can change another administrator's email address")
	}
	return nil
}

func toLedgerTime(t *time.Time) directory.Time {
	if t == nil {
		return 0
	}
	return directory.Time(t.UnixMicro())
}
