package admin

import (
	"context"
	"slices"
	"strconv"

	"domicile/admin/paging"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// convertUsers hands users over to the organization's IdP or takes them from it, all or none. Errors: KindInvalid when one is
// unknown or the root user, KindTooLarge over directory.MaxConvert, KindNotFound without the organization.
func (s *Service) convertUsers(ctx context.Context, call api.Call, in api.UserConversion) (api.UserConversionResult, error) {
	if len(in.IDs) == 0 {
		return api.UserConversionResult{}, directory.Errorf(directory.KindInvalid, "ids", "select at least one person")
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
	_, err = s.ProposeWithSyncNote(ctx, call, directory.SyncConvert, &command.ConvertUsers{IDs: ids, To: to})
	return api.UserConversionResult{Converted: len(converted)}, err
}

// maxRenamesListed bounds the lists of a plan of new names; its counts are whole.
const maxRenamesListed = 1000

// renameUsers calls every user but the root user by the primary e-mail address, all or none, and returns what was planned the
// moment before; a dry run writes nothing, and lists collisions instead of failing. Errors: KindConflict when names collide, KindForbidden
// for an owner, KindNotFound.
func (s *Service) renameUsers(ctx context.Context, call api.Call, in api.UserRenaming) (api.UserRenamingResult, error) {
	view, o, err := s.Read(ctx, call)
	if err != nil {
		return api.UserRenamingResult{}, err
	}
	renames, collisions := o.RenamePlan()
	plan := api.UserRenamingResult{
		DryRun: in.DryRun, Count: len(renames), CollisionCount: len(collisions),
		Renames: collections.Map(renames[:min(len(renames), maxRenamesListed)], func(r directory.Rename) api.Renaming {
			return api.Renaming{ID: string(r.User.ID), From: r.User.UserName, To: r.To}
		}),
		Collisions: collections.Map(collisions[:min(len(collisions), maxRenamesListed)], func(c directory.RenameCollision) api.RenamingCollision {
			return api.RenamingCollision{ID: string(c.User.ID), Address: c.Address, With: string(c.With.ID)}
		}),
	}
	if !in.DryRun {
		_, err = s.ProposeWithSyncNote(ctx, call, directory.SyncRename, &command.RenameUsers{})
	} else if len(collisions) == 0 {
		_, err = s.Preview(view, call, &command.RenameUsers{})
	}
	return plan, err
}

// listDeletedUsers returns a page of users that may be restored, the last deleted first. Errors: KindInvalid, KindNotFound.
func (s *Service) listDeletedUsers(ctx context.Context, call api.Call, in api.Paging) (api.DeletedUsers, error) {
	size, after, err := paging.Parse(in)
	if err != nil {
		return api.DeletedUsers{}, err
	}
	before := ^uint64(0)
	if after != "" {
		if before, err = strconv.ParseUint(after, 10, 64); err != nil {
			return api.DeletedUsers{}, paging.InvalidToken()
		}
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.DeletedUsers{}, err
	}
	rest := collections.Filter(o.DeletedUsers(), func(u *directory.DeletedUser) bool { return u.Seq < before })
	rows, next := paging.Take(rest, size, func(u *directory.DeletedUser) string { return strconv.FormatUint(u.Seq, 10) })
	return api.DeletedUsers{NextPage: next, Users: collections.Map(rows, func(u *directory.DeletedUser) api.UserWithGroups { return toAPIDeletedUser(call, o, u) })}, nil
}

func toAPIDeletedUser(call api.Call, o *state.Organization, u *directory.DeletedUser) api.UserWithGroups {
	out := toAPIUserWithGroups(call, o, u.User, slices.Values(u.Groups))
	out.Deleted = &api.Deletion{At: u.Deleted.UTC(), Expires: u.Expires.UTCOrNil(), Actor: u.Actor}
	return out
}

// restoreUser brings a deleted user back as it was, with its memberships in groups that are still there. Errors:
// KindNotFound, KindConflict when the userName is somebody else's by now.
func (s *Service) restoreUser(ctx context.Context, call api.Call, _ api.None) (api.UserWithGroups, error) {
	if _, err := s.ProposeWithSyncNote(ctx, call, directory.SyncRestore, &command.RestoreUser{ID: directory.ResourceID(call.ID)}); err != nil {
		return api.UserWithGroups{}, err
	}
	return s.getUser(ctx, call, api.None{})
}

// eraseUser removes a deleted user for good. Errors: KindNotFound.
func (s *Service) eraseUser(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.ProposeWithSyncNote(ctx, call, directory.SyncErase, &command.EraseUser{ID: directory.ResourceID(call.ID)})
	return api.None{}, err
}
