package admin

import (
	"context"
	"slices"

	"domicile/admin/ledger"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// CallerBySession returns the authority of a signed-in person in the console. A break-glass address, and the root user's, must still be one: its
// session may be there a moment longer. Errors: KindUnavailable.
func (s *Service) CallerBySession(ctx context.Context, user *directory.User, session *directory.Session) (api.Caller, error) {
	o, err := s.sessionOrganization(ctx, session)
	if err != nil {
		return api.Caller{}, err
	}
	caller := api.Caller{Actor: "user:" + string(user.ID), User: string(user.ID), Organization: string(session.Organization)}
	switch {
	case session.Kind == directory.SessionBreakGlass:
		if o.Record().AccountKind(session.Email) == directory.AccountBreakGlass {
			caller.Actor, caller.User, caller.Authority = "break-glass:"+string(session.ID), "", api.BreakGlass
		}
	default:
		caller.Authority = userAuthority(o, user, directory.Time(s.deps.Now().UnixMicro()))
	}
	return caller, nil
}

// AdministeredTeams lists the teams that somebody who is signed in administers. Errors: KindUnavailable.
func (s *Service) AdministeredTeams(ctx context.Context, user *directory.User, session *directory.Session) ([]directory.TeamAccess, error) {
	o, err := s.sessionOrganization(ctx, session)
	if err != nil {
		return nil, err
	}
	teams := o.Access(user, directory.Time(s.deps.Now().UnixMicro())).Teams
	return slices.DeleteFunc(teams, func(t directory.TeamAccess) bool { return t.Role != directory.RoleAdministrator }), nil
}

// sessionOrganization finds the organization of a session in this node's memory.
func (s *Service) sessionOrganization(ctx context.Context, session *directory.Session) (*state.Organization, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	if o, ok := view.Organization(session.Organization); ok {
		return o, nil
	}
	return nil, ledger.OrganizationNotFound(session.Organization)
}

// userAuthority says as what a person of an organization uses the console.
func userAuthority(o *state.Organization, user *directory.User, now directory.Time) api.Authority {
	if user.Source == directory.SourceRoot && o.Record().AccountKind(user.Email()) != directory.AccountRoot || o.IsLockedOut(user, now) {
		return 0
	}
	return authorities[o.Access(user, now).Role]
}

// authorities says as what people use the console by their role in the organization.
var authorities = map[directory.RoleID]api.Authority{
	directory.RoleMember: api.Person, directory.RoleAdministrator: api.Administrator, directory.RoleOwner: api.Owner,
}

// CallerOrganization finds the organization of a slug, if the caller acts there; without a slug the only one where the caller does. Errors: KindNotFound,
// KindUnavailable.
func (s *Service) CallerOrganization(ctx context.Context, caller api.Caller, slug string) (*directory.Organization, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	o, ok := view.OrganizationBySlug(slug)
	if slug == "" {
		o, ok = view.Organization(directory.OrganizationID(caller.Organization))
	}
	if !ok || !caller.CanAccess(string(o.Record().ID)) {
		return nil, ledger.NotFound("organization", slug)
	}
	return o.Record(), nil
}
