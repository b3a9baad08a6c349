package admin

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"

	"domicile/admin/access"
	"domicile/admin/ledger"
	"domicile/admin/paging"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/text"
)

// sources names who owns a user.
var sources = [...]string{
	directory.SourceSCIM: "scim", directory.SourceInvited: "invited", directory.SourceRoot: "root", directory.SourceJIT: "jit",
}

// sourceOf reads a name of sources; 0 for none of them.
func sourceOf(name string) directory.Source {
	return directory.Source(max(0, slices.Index(sources[1:], name)+1))
}

// showUser returns a user with the attributes on the caller's list.
func showUser(at api.At, o *state.Organization, u *directory.User) api.User {
	shown := api.User{
		ID: string(u.ID), UserName: u.UserName, DisplayName: u.DisplayName, Emails: u.Emails, ExternalID: u.ExternalID, Active: u.Active,
		Source: sources[u.Source], Created: u.Created.UTC(), Modified: u.Modified.UTC(),
		ReferenceID: o.ReferenceID(directory.OfUser, string(u.ID)), Attributes: o.Record().Disclose(u, at.Attributes),
		EmailUnverified: u.EmailUnverified,
	}
	if imported, ok := o.Imported(u.ID); ok {
		shown.SCIMID = imported.SCIMID
	}
	if invitation, open := o.Invitation(u.ID); open {
		shown.Invitation = &api.Invitation{Sent: invitation.Sent.UTC(), Expires: invitation.Expires.UTCOrNil()}
	}
	return shown
}

// showWholeUser returns a user with those of these groups that are there.
func showWholeUser(at api.At, o *state.Organization, u *directory.User, groups iter.Seq[directory.Number]) api.UserWithGroups {
	phone := o.PhoneNumber(u)
	shown := api.UserWithGroups{User: showUser(at, o, u), Phone: phone.Number, Confirmed: phone.Confirmed}
	for number := range groups {
		if g, ok := o.GroupByNumber(number); ok {
			shown.Groups = append(shown.Groups, api.UserGroup{ID: string(g.ID), DisplayName: g.DisplayName})
		}
	}
	return shown
}

// listUsers returns a page of users of every source. Users made, renamed or deleted between two pages may be missing or,
// renamed, come twice. Errors: KindInvalid, KindNotFound.
func (s *Service) listUsers(ctx context.Context, at api.At, in api.UserQuery) (api.Users, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.Users{}, err
	}
	view, o, err := s.Read(ctx, at)
	if err != nil {
		return api.Users{}, err
	}
	asked, err := askedFor(view, o, &in)
	if err != nil {
		return api.Users{}, err
	}
	if in.Order != "" {
		return s.sortedUsers(at, o, &asked, size, after)
	}
	rows, position, err := s.usersAfter(o, &asked, after)
	if err != nil {
		return api.Users{}, err
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	users, next := paging.Take(collections.Filter(rows, func(u *directory.User) bool { return asked.passes(o, u, now) }), size, position)
	return api.Users{NextPage: next, Users: usersWithRoles(at, o, users, now)}, nil
}

func usersWithRoles(at api.At, o *state.Organization, users []*directory.User, now directory.Time) []api.User {
	return collections.Map(users, func(u *directory.User) api.User {
		shown, may := showUser(at, o, u), o.Access(u, now)
		shown.Role, shown.Roles = string(may.Role), collections.Map(may.Roles, func(r directory.RoleID) string { return string(r) })
		return shown
	})
}

// userQuery is an api.UserQuery that was read: texts are folded, and the team is found.
type userQuery struct {
	source                directory.Source // 0: whichever
	active                *bool
	prefix, named, search string
	reference             *string
	access.Filter
}

func askedFor(view *state.View, o *state.Organization, in *api.UserQuery) (userQuery, error) {
	q := userQuery{
		source: sourceOf(in.Source), active: in.Active, prefix: directory.Fold(in.Prefix), named: directory.Fold(in.Named),
		search: directory.Fold(strings.TrimSpace(in.Search)), Filter: access.Filter{Role: directory.RoleID(in.Role)}, reference: in.ReferenceID,
	}
	if q.Role != "" && !view.HasRole(q.Role) {
		return q, directory.Errorf(directory.KindInvalid, "role", "there is no role %q", q.Role)
	}
	if address, err := text.Email(in.Named); err == nil && address != "" && !anybody(usersNamed(o, q.named, "")) {
		q.named = directory.Fold(address) // as it is kept: bücher.example in its ASCII form
	}
	if in.Team != "" {
		team, err := access.Called(o, "team", in.Team)
		if err != nil {
			return q, err
		}
		q.Team = team.ID
	}
	return q, nil
}

func anybody(users iter.Seq[*directory.User]) bool {
	for range users {
		return true
	}
	return false
}

// passes asks what costs least first.
func (q *userQuery) passes(o *state.Organization, u *directory.User, now directory.Time) bool {
	return (q.source == 0 || u.Source == q.source) && (q.active == nil || u.Active == *q.active) &&
		(q.reference == nil || *q.reference != "" && o.ReferenceID(directory.OfUser, string(u.ID)) == *q.reference) &&
		(q.search == "" || u.Mentions(q.search)) && q.Passes(o, u, now)
}

// usersAfter returns the users after a position in the order that the query asks for, and how a position in that order is written. Some of
// them may not pass.
func (s *Service) usersAfter(o *state.Organization, q *userQuery, after string) (iter.Seq[*directory.User], func(*directory.User) string, error) {
	if q.prefix != "" || q.named != "" {
		rows := o.UsersByNamePrefix(q.prefix)
		if q.named != "" {
			rows = usersNamed(o, q.named, q.prefix)
		}
		return collections.Filter(rows, func(u *directory.User) bool { return u.UserNameKey > after }),
			func(u *directory.User) string { return u.UserNameKey }, nil
	}
	source, number := uint64(directory.SourceSCIM), uint32(0)
	if after != "" {
		var ok bool
		source, number, ok = directory.ParsePair(after)
		if !ok || source > uint64(directory.SourceJIT) || !directory.Source(source).Valid() {
			return nil, nil, paging.InvalidToken()
		}
	}
	position := func(u *directory.User) string { return directory.Pair(uint64(u.Source), uint32(u.Number)) }
	switch {
	case q.reference != nil:
		return userByReference(o, *q.reference), position, nil
	case q.Filter != access.Filter{}:
		return q.Candidates(o, directory.Number(number), directory.Time(s.deps.Now().UnixMicro())), position, nil
	case q.search != "":
		return o.UsersMentioning(q.search, directory.Number(number)), position, nil
	}
	return usersBySource(o, directory.Source(source), directory.Number(number)), position, nil
}

// usersNamed returns, by userName, the users whose folded userName or address is name, as far as the userName begins with prefix.
func usersNamed(o *state.Organization, name, prefix string) iter.Seq[*directory.User] {
	users := slices.Collect(o.UsersByEmail(name))
	if u, ok := o.UserByName(name); ok && !slices.Contains(users, u) {
		users = append(users, u)
	}
	slices.SortFunc(users, func(a, b *directory.User) int { return cmp.Compare(a.UserNameKey, b.UserNameKey) })
	return collections.Filter(slices.Values(users), func(u *directory.User) bool { return strings.HasPrefix(u.UserNameKey, prefix) })
}

func userByReference(o *state.Organization, reference string) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		id, _ := o.ByReferenceID(directory.OfUser, reference)
		if u, ok := o.User(directory.ResourceID(id)); ok {
			yield(u)
		}
	}
}

// usersBySource iterates over the users by source and age, after a position.
func usersBySource(o *state.Organization, source directory.Source, number directory.Number) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		for ; source.Valid(); source, number = source+1, 0 {
			for u := range o.UsersAfter(source, number) {
				if !yield(u) {
					return
				}
			}
		}
	}
}

// getUser finds a user, also one that was deleted and may be restored. Errors: KindNotFound.
func (s *Service) getUser(ctx context.Context, at api.At, _ api.None) (api.UserWithGroups, error) {
	o, err := s.Organization(ctx, at)
	if err != nil {
		return api.UserWithGroups{}, err
	}
	id := directory.ResourceID(at.ID)
	if u, ok := o.User(id); ok {
		return showWholeUser(at, o, u, o.GroupsOf(u.Number)), nil
	}
	if deleted, ok := o.DeletedUser(id); ok {
		return showDeletedUser(at, o, deleted), nil
	}
	return api.UserWithGroups{}, noUser(id)
}

// deleteUser removes a user that was made by hand; it may be restored as long as the organization's policy says, unless it
// is erased at once. Errors: KindNotFound, and KindConflict for users that others own: the IdP's and the root user.
func (s *Service) deleteUser(ctx context.Context, at api.At, in api.UserDeletion) (api.None, error) {
	method := directory.SyncDelete
	if in.Erase {
		if err := Allow(at, api.Do.EraseUser.Need); err != nil {
			return api.None{}, err
		}
		method = directory.SyncErase
	}
	id := directory.ResourceID(at.ID)
	return api.None{}, s.Change(ctx, at, func(_ *state.View, o *state.Organization) error {
		u, ok := o.User(id)
		switch {
		case !ok:
			return noUser(id)
		case u.Source == directory.SourceRoot:
			return directory.Errorf(directory.KindConflict, "", "the root user cannot be deleted")
		case locked(o, u.Source):
			return directory.Errorf(directory.KindConflict, "",
				"the organization's identity provider provisions this user: delete it there, or convert it to an invited user first")
		}
		if err := s.access.StaysOwned(o, at, id); err != nil {
			return err
		}
		_, err := s.ProposeNoted(ctx, at, method, &command.DeleteUser{ID: id, ExpectVersion: u.Version, Erase: in.Erase})
		return err
	})
}

// locked reports whether only the identity provider may change what has a source. While SCIM is off, people may change it.
func locked(o *state.Organization, source directory.Source) bool {
	return source == directory.SourceSCIM && o.Record().SCIM != directory.SCIMOff
}

// deleteGroup removes a group that an identity provider left behind. Errors: KindNotFound; KindConflict while SCIM is on.
func (s *Service) deleteGroup(ctx context.Context, at api.At, o *state.Organization, _ api.None) (api.None, error) {
	group, ok := o.Group(directory.ResourceID(at.ID))
	switch {
	case !ok:
		return api.None{}, ledger.NotFound("group", at.ID)
	case locked(o, group.Source):
		return api.None{}, directory.Errorf(directory.KindConflict, "",
			"%s makes this group: delete it at the identity provider, or let the rules lead it nowhere", o.Record().PrincipalName())
	}
	_, err := s.ProposeNoted(ctx, at, directory.SyncDelete, &command.DeleteGroup{ID: group.ID})
	return api.None{}, err
}

func noUser(id directory.ResourceID) error {
	return directory.Errorf(directory.KindNotFound, "", "there is no user %q", id)
}
