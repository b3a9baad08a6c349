package admin

import (
	"context"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// ResolveSessionCaller returns the caller for a user who is signed in to the console. A break-glass or root session can
// remain active briefly after its email address is removed from the organization, so the method also checks that the
// email address is still configured.
func (s *Service) ResolveSessionCaller(
	ctx context.Context, user *directory.User, session *directory.Session,
) (api.Caller, error) {
	o, err := s.findSessionOrganization(ctx, session)
	if err != nil {
		return api.Caller{}, err
	}
	caller := api.Caller{Actor: "user:" + string(user.ID), User: string(user.ID), Organization: string(session.Organization)}
	switch {
	case session.Kind == directory.SessionBreakGlass:
		if o.Record().AccountKind(session.Email) == directory.AccountBreakGlass {
			caller.Actor = "break-glass:" + string(session.ID)
			caller.User = ""
			caller.Authority = api.BreakGlass
		}
	default:
		caller.Authority = deriveUserAuthority(o, user, directory.Time(s.deps.Now().UnixMicro()))
	}
	return caller, nil
}

// DeriveSessionAccess returns the roles and teams of a signed-in user.
func (s *Service) DeriveSessionAccess(
	ctx context.Context, user *directory.User, session *directory.Session,
) (directory.Access, error) {
	o, err := s.findSessionOrganization(ctx, session)
	if err != nil {
		return directory.Access{}, err
	}
	return o.DeriveAccess(user, directory.Time(s.deps.Now().UnixMicro())), nil
}

// ListAdministeredTeams returns the teams that a signed-in user administers.
func (s *Service) ListAdministeredTeams(
	ctx context.Context, user *directory.User, session *directory.Session,
) ([]directory.TeamAccess, error) {
	access, err := s.DeriveSessionAccess(ctx, user, session)
	return administeredTeams(access), err
}

func administeredTeams(access directory.Access) []directory.TeamAccess {
	return slices.DeleteFunc(access.Teams, func(t directory.TeamAccess) bool { return t.Role != directory.RoleAdministrator })
}

// findSessionOrganization looks up the organization of a session in this node's local view.
func (s *Service) findSessionOrganization(ctx context.Context, session *directory.Session) (*state.Organization, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	if o, ok := view.Organization(session.Organization); ok {
		return o, nil
	}
	return nil, ledger.OrganizationNotFoundError(session.Organization)
}

// deriveUserAuthority returns a user's access level in the console, or 0 if the user has no access.
func deriveUserAuthority(o *state.Organization, user *directory.User, now directory.Time) api.Authority {
	return authorities[o.ConsoleRole(user, now)]
}

// authorities maps each organization role to its access level in the console.
var authorities = map[directory.RoleID]api.Authority{
	directory.RoleMember: api.Person, directory.RoleAdministrator: api.Administrator, directory.RoleOwner: api.Owner,
}

// FindCallerOrganization returns the organization with the given slug, or the caller's own organization if slug is empty.
// The error is KindNotFound if the organization does not exist or the caller has no access to it.
func (s *Service) FindCallerOrganization(ctx context.Context, caller api.Caller, slug string) (*directory.Organization, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	o, ok := view.OrganizationBySlug(slug)
	if slug == "" {
		o, ok = view.Organization(directory.OrganizationID(caller.Organization))
	}
	if !ok || !caller.CanAccess(string(o.Record().ID)) {
		return nil, ledger.NotFoundError("organization", slug)
	}
	return o.Record(), nil
}
