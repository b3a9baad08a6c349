package admin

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
)

func toAPIRole(r *directory.Role) api.Role {
	return api.Role{
		ID: string(r.ID), RoleFields: api.RoleFields(r.RoleFields), Created: r.Created.UTC(), Modified: r.Modified.UTC(),
	}
}

// createRole creates a custom role for use by applications. The error is KindConflict if the role already exists.
func (s *Service) createRole(ctx context.Context, call api.Call, in api.NewRole) (api.Role, error) {
	return s.putRole(ctx, call, &directory.Role{ID: directory.RoleID(in.ID)}, &in.RoleFields)
}

// listRoles returns the region's roles, sorted by ID.
func (s *Service) listRoles(ctx context.Context, _ api.Call, _ api.None) (api.Roles, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Roles{}, err
	}
	return api.Roles{Roles: collections.Map(slices.Collect(view.Roles()), toAPIRole)}, nil
}

func (s *Service) getRole(ctx context.Context, call api.Call, _ api.None) (api.Role, error) {
	role, err := s.findRole(ctx, call)
	if err != nil {
		return api.Role{}, err
	}
	return toAPIRole(role), nil
}

func (s *Service) findRole(ctx context.Context, call api.Call) (*directory.Role, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	role, ok := view.Role(directory.RoleID(call.ID))
	if !ok {
		return nil, ledger.NotFoundError("role", call.ID)
	}
	return role, nil
}

// updateRole applies a patch to a role.
func (s *Service) updateRole(ctx context.Context, call api.Call, in api.Patch[api.RoleFields]) (role api.Role, err error) {
	err = ledger.RetryIfStale(func() error {
		current, err := s.findRole(ctx, call)
		if err != nil {
			return err
		}
		fields, err := ledger.ApplyPatch(in, api.RoleFields(current.RoleFields))
		if err != nil {
			return err
		}
		role, err = s.putRole(ctx, call, current, &fields)
		return err
	})
	return role, err
}

// putRole stores a role with the given fields if role.Version is still current.
func (s *Service) putRole(ctx context.Context, call api.Call, role *directory.Role, in *api.RoleFields) (api.Role, error) {
	next := *role
	next.RoleFields = directory.RoleFields{Name: strings.TrimSpace(in.Name), Description: strings.TrimSpace(in.Description)}
	if err := cmp.Or(directory.ValidateText("name", next.Name), directory.ValidateText("description", next.Description),
		next.Validate()); err != nil {
		return api.Role{}, err
	}
	result, err := s.Propose(ctx, call, &command.PutRole{ID: next.ID, ExpectVersion: role.Version, RoleFields: next.RoleFields})
	next.Created, next.Modified = result.Created, result.Modified
	return toAPIRole(&next), err
}

// deleteRole deletes a role. The error is KindConflict if the role is still assigned to a user or used in a group
// mapping.
func (s *Service) deleteRole(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteRole{ID: directory.RoleID(call.ID)})
	return api.None{}, err
}
