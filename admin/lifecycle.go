package admin

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// convertUsers atomically converts users from manually managed to IdP-managed, or the reverse. The error is KindInvalid
// if a user is unknown or is the root user, and KindTooLarge if there are more than directory.MaxConvert users.
func (s *Service) convertUsers(ctx context.Context, call api.Call, in api.UserConversion) (api.UserConversionResult, error) {
	if len(in.IDs) == 0 {
		return api.UserConversionResult{}, directory.Errorf(directory.KindInvalid, "ids", "select at least one user")
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.UserConversionResult{}, err
	}
	to := parseSource(in.To)
	ids := collections.Map(in.IDs, func(id string) directory.ResourceID { return directory.ResourceID(id) })
	converted := make(map[directory.ResourceID]bool, len(ids))
	for _, id := range ids {
		if u, ok := o.User(id); ok && u.Source != to {
			converted[id] = true
		}
	}
	transition := directory.SyncConvertedToManual
	if to == directory.SourceSCIM {
		transition = directory.SyncConvertedToSCIM
	}
	_, err = s.ProposeTransition(ctx, call, directory.SyncConvert, transition, &command.ConvertUsers{IDs: ids, To: to})
	return api.UserConversionResult{Converted: len(converted)}, err
}

// maxRenamesListed limits how many users are listed in the result of renameUsers. The totals still count every user.
const maxRenamesListed = 1000

// renameUsers atomically changes the userName of every user except the root user to that user's primary email address.
// It returns the list of renames, computed just before the change is applied.
//
// The error is KindConflict if names collide, and KindForbidden if the caller may not rename an affected owner. A dry
// run writes nothing and lists the collisions instead of failing.
func (s *Service) renameUsers(ctx context.Context, call api.Call, in api.UserRenaming) (api.UserRenamingResult, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.UserRenamingResult{}, err
	}
	renames, collisions := o.PlanRenames()
	plan := api.UserRenamingResult{
		DryRun: in.DryRun, Count: len(renames), CollisionCount: len(collisions),
		Renames: collections.Map(renames[:min(len(renames), maxRenamesListed)], func(r directory.UserRename) api.Renaming {
			return api.Renaming{ID: string(r.User.ID), From: r.User.UserName, To: r.To}
		}),
		Collisions: collections.Map(collisions[:min(len(collisions), maxRenamesListed)],
			func(c directory.RenameCollision) api.RenamingCollision {
				return api.RenamingCollision{ID: string(c.User.ID), Address: c.Address, OtherID: string(c.With.ID)}
			}),
	}
	if !in.DryRun {
		_, err = s.ProposeWithSyncNote(ctx, call, directory.SyncRename, &command.RenameUsers{})
	} else if len(collisions) == 0 {
		_, err = s.Preview(view, call, &command.RenameUsers{})
	}
	return plan, err
}

// listDeletedUsers returns a page of the deleted users that can still be restored, most recently deleted first.
func (s *Service) listDeletedUsers(ctx context.Context, call api.Call, in api.UserSearch) (api.DeletedUsers, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.DeletedUsers{}, err
	}
	before := ^uint64(0)
	if after != "" {
		if before, err = strconv.ParseUint(after, 10, 64); err != nil {
			return api.DeletedUsers{}, paging.InvalidTokenError()
		}
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.DeletedUsers{}, err
	}
	search := directory.Fold(strings.TrimSpace(in.Search))
	rest := collections.Filter(o.DeletedUsersBefore(before), func(u *directory.DeletedUser) bool {
		return search == "" || u.User.MatchesSearch(search)
	})
	rows, next := paging.TakePage(rest, size, func(u *directory.DeletedUser) string { return strconv.FormatUint(u.Seq, 10) })
	return api.DeletedUsers{
		NextPage: next,
		Users: collections.Map(rows, func(u *directory.DeletedUser) api.UserWithGroups {
			return s.toAPIDeletedUser(call, o, u)
		}),
	}, nil
}

func (s *Service) toAPIDeletedUser(call api.Call, o *state.Organization, u *directory.DeletedUser) api.UserWithGroups {
	out := s.toAPIUserWithGroups(call, o, u.User, slices.Values(u.Groups))
	if out.Invitation != nil {
		out.Invitation.URL = "" // a deleted user cannot sign in
	}
	out.Deleted = &api.Deletion{At: u.Deleted.UTC(), Expires: u.Expires.UTCOrNil(), Actor: u.Actor}
	return out
}

// restoreUser restores a deleted user, including the user's memberships in groups that still exist. The error is
// KindConflict if another user has taken the userName.
func (s *Service) restoreUser(ctx context.Context, call api.Call, _ api.None) (api.UserWithGroups, error) {
	if _, err := s.ProposeWithSyncNote(ctx, call, directory.SyncRestore,
		&command.RestoreUser{ID: directory.ResourceID(call.ID)}); err != nil {
		return api.UserWithGroups{}, err
	}
	return s.getUser(ctx, call, api.None{})
}

// eraseUser permanently removes a deleted user.
func (s *Service) eraseUser(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.ProposeWithSyncNote(ctx, call, directory.SyncErase, &command.EraseUser{ID: directory.ResourceID(call.ID)})
	return api.None{}, err
}
