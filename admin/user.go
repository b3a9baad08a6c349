package admin

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"

	"domicile/admin/access"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
	"domicile/service/paging"
	"domicile/text"
)

// parseSource returns the source with the given API name, or 0 if the name is unknown.
func parseSource(name string) directory.Source {
	return directory.Source(max(0, slices.Index(access.SourceNames[1:], name)+1))
}

// toAPIUser converts a user to its API form, with the attributes that the caller is allowed to read.
func (s *Service) toAPIUser(call api.Call, o *state.Organization, u *directory.User) api.User {
	out := api.User{
		ID:              string(u.ID),
		UserName:        u.UserName,
		DisplayName:     u.DisplayName,
		Emails:          u.Emails,
		ExternalID:      u.ExternalID,
		Active:          u.Active,
		Source:          access.SourceNames[u.Source],
		Created:         u.Created.UTC(),
		Modified:        u.Modified.UTC(),
		ReferenceID:     o.ReferenceID(directory.ReferenceUser, string(u.ID)),
		Attributes:      o.Record().DisclosedAttributes(u, call.Attributes),
		EmailUnverified: u.EmailUnverified,
		Blocked:         u.Is(directory.Blocked),
		Unconfirmed:     u.Is(directory.Unconfirmed),
	}
	if profile := o.ProfileOf(u); profile.IsEmailDerived {
		out.DerivedEmail = new(toAPIDerivedEmail(profile))
	}
	if u.Restrictions != 0 {
		out.ActiveAtSource = new(u.IsActiveAtSource())
	}
	if imported, ok := o.ImportRecord(u.ID); ok {
		out.SCIMID = imported.SCIMID
	}
	if invitation, open := o.Invitation(u.ID); open {
		out.Invitation = s.toAPIInvitation(o, u.UserNameKey, invitation)
		out.Invitation.Stopped = u.Active && o.IsInvitationStopped(u, directory.Time(s.deps.Now().UnixMicro()))
	}
	return out
}

// toAPIUserWithGroups is like toAPIUser, but adds the user's phone number and the given groups. It skips groups that no
// longer exist.
func (s *Service) toAPIUserWithGroups(
	call api.Call, o *state.Organization, u *directory.User, groups iter.Seq[directory.Number],
) api.UserWithGroups {
	phone := o.PhoneNumber(u)
	out := api.UserWithGroups{User: s.toAPIUser(call, o, u), Phone: phone.Number, Confirmed: phone.Confirmed}
	for number := range groups {
		if g, ok := o.GroupByNumber(number); ok {
			out.Groups = append(out.Groups, api.UserGroup{ID: string(g.ID), DisplayName: g.DisplayName})
		}
	}
	return out
}

// listUsers returns a page of users from all sources. Users that are created, renamed or deleted between two page
// requests may be skipped, and renamed users may be listed twice.
func (s *Service) listUsers(ctx context.Context, call api.Call, in api.UserQuery) (api.Users, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.Users{}, err
	}
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.Users{}, err
	}
	query, err := parseUserQuery(call, view, o, &in)
	if err != nil {
		return api.Users{}, err
	}
	if isOrderedByLastSignIn(in.Order) {
		return s.listUsersByLastSignIn(call, o, &query, in.Order, size, after)
	}
	if in.Order != "" {
		return s.listUsersByName(call, o, &query, in.Order, size, after)
	}
	rows, position, err := s.findCandidateUsers(o, &query, after)
	if err != nil {
		return api.Users{}, err
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	users, next := paging.TakePage(collections.Filter(rows, func(u *directory.User) bool {
		return query.matches(o, u, now)
	}), size, position)
	return api.Users{NextPage: next, Users: s.toAPIUsersWithRoles(call, o, &query, users, now)}, nil
}

// checkUserQueryPermissions checks the parameters that reveal more than the users themselves.
func checkUserQueryPermissions(call api.Call, in *api.UserQuery) (err error) {
	if in.LastSignIn || isOrderedByLastSignIn(in.Order) {
		err = CheckPermission(call, api.Do.ListSignIns.Spec.Permission)
	}
	if err == nil && in.ExplainRoles {
		err = CheckPermission(call, api.Do.GetUserAccess.Spec.Permission)
	}
	if err == nil && in.Group != "" {
		err = CheckPermission(call, api.Do.GetGroup.Spec.Permission)
	}
	return err
}

func (s *Service) toAPIUsersWithRoles(
	call api.Call, o *state.Organization, q *userQuery, users []*directory.User, now directory.Time,
) []api.User {
	return collections.Map(users, func(u *directory.User) api.User {
		out, userAccess := s.toAPIUser(call, o, u), o.DeriveAccess(u, now)
		out.Role, out.Roles = string(userAccess.Role), collections.Map(userAccess.Roles,
			func(r directory.RoleID) string { return string(r) })
		if q.explainRoles && (userAccess.Role.Rank() > directory.RoleMember.Rank() || len(userAccess.Roles) > 0) {
			out.Access = new(access.ToAPIUserAccess(o, u, &userAccess))
		}
		if q.lastSignIns != nil {
			out.LastSignIn = q.lastSignIns.OfUser(u).UTCOrNil()
		}
		return out
	})
}

// userQuery is a parsed api.UserQuery, with its strings case-folded and its team resolved.
type userQuery struct {
	source                    directory.Source // 0 matches any source
	active, blocked           *bool
	prefix, exactName, search string
	reference                 *string
	pending                   *bool
	group                     directory.Number   // 0 matches any user
	referenced                *directory.User    // the user whose reference ID is the search text, if any
	lastSignIns               *state.LastSignIns // nil unless the query asks for them, or sorts by them
	explainRoles              bool
	access.Filter
}

func parseUserQuery(call api.Call, view *state.View, o *state.Organization, in *api.UserQuery) (userQuery, error) {
	if err := checkUserQueryPermissions(call, in); err != nil {
		return userQuery{}, err
	}
	q := userQuery{
		source:    parseSource(in.Source),
		active:    in.Active,
		blocked:   in.Blocked,
		prefix:    directory.Fold(in.Prefix),
		exactName: directory.Fold(in.Named),
		search:    directory.Fold(strings.TrimSpace(in.Search)),
		Filter:    access.Filter{Role: directory.RoleID(in.Role)},
		reference: in.ReferenceID,
		pending:   in.Pending,

		explainRoles: in.ExplainRoles,
	}
	if in.LastSignIn || isOrderedByLastSignIn(in.Order) {
		q.lastSignIns = o.LastSignIns()
	}
	if q.search != "" {
		id, _ := o.ResolveReferenceID(directory.ReferenceUser, strings.TrimSpace(in.Search))
		q.referenced, _ = o.User(directory.ResourceID(id))
	}
	if in.Group != "" {
		group, ok := o.Group(directory.ResourceID(in.Group))
		if !ok {
			return q, directory.Errorf(directory.KindInvalid, "group", "%s %q not found", "group", in.Group)
		}
		q.group = group.Number
	}
	if q.Role != "" && !view.HasRole(q.Role) {
		return q, directory.Errorf(directory.KindInvalid, "role", "role %q not found", q.Role)
	}
	if address, err := text.ParseEmail(in.Named); err == nil && address != "" &&
		!hasAnyUser(findUsersByNameOrEmail(o, q.exactName, "")) {
		q.exactName = directory.Fold(address) // domains such as bücher.example are stored in their ASCII form
	}
	if in.Team != "" {
		team, err := access.ResolveTeam(o, "team", in.Team)
		if err != nil {
			return q, err
		}
		q.Team = team.ID
	}
	return q, nil
}

func hasAnyUser(users iter.Seq[*directory.User]) bool {
	for range users {
		return true
	}
	return false
}

// matches reports whether a user matches the query. It evaluates the cheapest conditions first.
func (q *userQuery) matches(o *state.Organization, u *directory.User, now directory.Time) bool {
	switch {
	case q.source != 0 && u.Source != q.source:
		return false
	case q.active != nil && u.Active != *q.active:
		return false
	case q.blocked != nil && u.Is(directory.Blocked) != *q.blocked:
		return false
	case q.reference != nil && !hasReferenceID(o, u, *q.reference):
		return false
	case q.pending != nil && *q.pending != hasPendingInvitation(o, u):
		return false
	case q.group != 0 && !o.IsMember(q.group, u.Number):
		return false
	case q.search != "" && u != q.referenced && !u.MatchesSearch(q.search):
		return false
	}
	return q.Matches(o, u, now)
}

// hasReferenceID reports whether a user has the reference ID. An empty ID matches nobody.
func hasReferenceID(o *state.Organization, u *directory.User, id string) bool {
	return id != "" && o.ReferenceID(directory.ReferenceUser, string(u.ID)) == id
}

func hasPendingInvitation(o *state.Organization, u *directory.User) bool {
	if u.Source == directory.SourceSCIM { // skip the lookup for most users of a large organization
		return false
	}
	_, ok := o.Invitation(u.ID)
	return ok
}

// findCandidateUsers returns the users that might match a query, starting after the cursor. The caller must still
// filter them. Because the sort order depends on the query, findCandidateUsers also returns a function that formats
// cursors.
func (s *Service) findCandidateUsers(
	o *state.Organization, q *userQuery, after string,
) (iter.Seq[*directory.User], func(*directory.User) string, error) {
	if q.prefix != "" || q.exactName != "" {
		rows := o.UsersByNamePrefix(q.prefix)
		if q.exactName != "" {
			rows = findUsersByNameOrEmail(o, q.exactName, q.prefix)
		}
		return collections.Filter(rows, func(u *directory.User) bool { return u.UserNameKey > after }),
			func(u *directory.User) string { return u.UserNameKey }, nil
	}
	source, number := uint64(directory.SourceSCIM), uint32(0)
	if after != "" {
		var ok bool
		source, number, ok = directory.ParsePair(after)
		if !ok || source > uint64(directory.SourceJIT) || !directory.Source(source).Valid() {
			return nil, nil, paging.InvalidTokenError()
		}
	}
	position := func(u *directory.User) string { return directory.FormatPair(uint64(u.Source), uint32(u.Number)) }
	switch {
	case q.reference != nil:
		return findUsersByReferenceID(o, *q.reference), position, nil
	case q.group != 0:
		return iterateGroupMembers(o, q.group, directory.Number(number)), position, nil
	case q.Filter != access.Filter{}:
		return q.FindCandidates(o, directory.Number(number), directory.Time(s.deps.Now().UnixMicro())), position, nil
	case q.search != "":
		return q.searchUsers(o, directory.Number(number)), position, nil
	}
	return q.iterateBySource(o, directory.Source(source), directory.Number(number)), position, nil
}

// searchUsers returns the users that match the search text by name or by reference ID, sorted by number.
func (q *userQuery) searchUsers(o *state.Organization, after directory.Number) iter.Seq[*directory.User] {
	if q.referenced == nil || q.referenced.Number <= after || q.referenced.MatchesSearch(q.search) {
		return o.SearchUsers(q.search, after)
	}
	return func(yield func(*directory.User) bool) {
		pending := true
		for u := range o.SearchUsers(q.search, after) {
			if pending && u.Number > q.referenced.Number {
				if pending = false; !yield(q.referenced) {
					return
				}
			}
			if !yield(u) {
				return
			}
		}
		if pending {
			yield(q.referenced)
		}
	}
}

// iterateGroupMembers returns the users who are direct members of a group, sorted by number.
func iterateGroupMembers(o *state.Organization, group, after directory.Number) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for number := range o.MembersAfter(group, after) {
			if u, ok := o.UserByNumber(number); ok && !yield(u) {
				return
			}
		}
	}
}

// findUsersByNameOrEmail returns the users whose case-folded userName or email address equals the given name, sorted by
// userName. It skips users whose userName does not start with the given prefix.
func findUsersByNameOrEmail(o *state.Organization, name, prefix string) iter.Seq[*directory.User] {
	users := slices.Collect(o.UsersByEmail(name))
	if u, ok := o.UserByName(name); ok && !slices.Contains(users, u) {
		users = append(users, u)
	}
	slices.SortFunc(users, func(a, b *directory.User) int { return cmp.Compare(a.UserNameKey, b.UserNameKey) })
	return collections.Filter(slices.Values(users), func(u *directory.User) bool {
		return strings.HasPrefix(u.UserNameKey, prefix)
	})
}

func findUsersByReferenceID(o *state.Organization, reference string) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		id, _ := o.ResolveReferenceID(directory.ReferenceUser, reference)
		if u, ok := o.User(directory.ResourceID(id)); ok {
			yield(u)
		}
	}
}

// iterateBySource returns the users whose source and status may match, sorted by source and then by age, oldest first. It starts after
// the user with the given source and user number.
func (q *userQuery) iterateBySource(o *state.Organization, source directory.Source, number directory.Number) iter.Seq[*directory.User] {
	only, active := q.source, q.active
	if q.pending != nil && *q.pending {
		only = directory.SourceInvited // An invitation ends when its user gets another source.
	}
	if q.blocked != nil && *q.blocked {
		active = new(false)
	}
	return func(yield func(*directory.User) bool) {
		for ; source.Valid(); source, number = source+1, 0 {
			if only != 0 && source != only {
				continue
			}
			users := o.UsersAfter(source, number)
			if active != nil {
				users = o.UsersWithStatus(source, number, *active)
			}
			for u := range users {
				if !yield(u) {
					return
				}
			}
		}
	}
}

// getUser returns a user, even if the user is deleted but can still be restored.
func (s *Service) getUser(ctx context.Context, call api.Call, _ api.None) (api.UserWithGroups, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.UserWithGroups{}, err
	}
	id := directory.ResourceID(call.ID)
	if u, ok := o.User(id); ok {
		return s.toAPIUserWithGroups(call, o, u, o.GroupsOf(u.Number)), nil
	}
	if deleted, ok := o.DeletedUser(id); ok {
		return s.toAPIDeletedUser(call, o, deleted), nil
	}
	return api.UserWithGroups{}, userNotFoundError(id)
}

// deleteUser deletes a manually managed user. Unless the request also asks for erasure, the user can be restored for as
// long as the organization's policy allows. The error is KindConflict for the root user and for users that the IdP
// manages.
func (s *Service) deleteUser(ctx context.Context, call api.Call, in api.UserDeletion) (api.None, error) {
	method := directory.SyncDelete
	if in.Erase {
		if err := CheckPermission(call, api.Do.EraseUser.Spec.Permission); err != nil {
			return api.None{}, err
		}
		method = directory.SyncErase
	}
	id := directory.ResourceID(call.ID)
	return api.None{}, s.ReadModifyWrite(ctx, call, func(_ *state.View, o *state.Organization) error {
		u, ok := o.User(id)
		switch {
		case !ok:
			return userNotFoundError(id)
		case u.Source == directory.SourceRoot:
			return directory.Errorf(directory.KindConflict, "", "the root user cannot be deleted")
		case isManagedByIdP(o, u):
			return directory.Errorf(directory.KindConflict, "",
				"cannot delete a user who is managed by the organization's identity provider. Delete the user at the identity provider, or convert the account to an invited user first")
		}
		if err := s.access.CheckNotLastOwner(o, call, id); err != nil {
			return err
		}
		_, err := s.ProposeWithSyncNote(ctx, call, method,
			&command.DeleteUser{ID: id, ExpectVersion: u.Version, Erase: in.Erase})
		return err
	})
}

// isManagedByIdP reports whether a user can be changed only by the identity provider. While SCIM is off, provisioned users can be
// changed manually. So can those that a sync with Google has not taken over, because nothing else could.
func isManagedByIdP(o *state.Organization, user *directory.User) bool {
	return o.Record().SCIM != directory.SCIMOff && o.IsManagedByProvider(user)
}

// isGroupManagedByIdP is isManagedByIdP for a group.
func isGroupManagedByIdP(o *state.Organization, group *directory.Group) bool {
	_, readsGoogle := o.GoogleSync()
	return group.Source == directory.SourceSCIM && o.Record().SCIM != directory.SCIMOff && (!readsGoogle || o.IsSyncedFromGoogle(group.ExternalID))
}

// deleteGroup deletes a provisioned group after SCIM has been turned off. The error is KindConflict if SCIM is not off.
func (s *Service) deleteGroup(ctx context.Context, call api.Call, o *state.Organization, _ api.None) (api.None, error) {
	group, ok := o.Group(directory.ResourceID(call.ID))
	switch {
	case !ok:
		return api.None{}, ledger.NotFoundError("group", call.ID)
	case isGroupManagedByIdP(o, group):
		return api.None{}, directory.Errorf(directory.KindConflict, "",
			"this group is managed by %s; delete it at the identity provider, or remove it from the group mappings",
			o.Record().PrincipalName())
	}
	_, err := s.ProposeWithSyncNote(ctx, call, directory.SyncDelete, &command.DeleteGroup{ID: group.ID})
	return api.None{}, err
}

func userNotFoundError(id directory.ResourceID) error {
	return directory.Errorf(directory.KindNotFound, "", "user %q not found", id)
}
