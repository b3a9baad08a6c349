package httpapi

import (
	"context"

	"domicile/fsm/directory"
	"domicile/internal/ui"
	"domicile/oidc"
)

// buildProfile describes the signed-in user for the account page.
func (srv *server) buildProfile(ctx context.Context, principal oidc.Principal) (ui.Profile, error) {
	profile := ui.Profile{Organization: principal.Organization.Name}
	profile.Name, profile.Email = displayNameAndEmail(principal)
	if principal.Kind == directory.SessionBreakGlass { // the session acts as the root user, but does not have its access
		return profile, nil
	}
	var err error
	if profile.AccountReference, err = srv.SignIn.AccountReference(ctx, principal); err != nil {
		return profile, err
	}
	access, err := srv.Console.DeriveSessionAccess(ctx, principal.User, principal.Session)
	for _, role := range append([]directory.RoleID{access.Role}, access.Roles...) {
		profile.Roles = append(profile.Roles, string(role))
	}
	for _, team := range access.Teams {
		profile.Teams = append(profile.Teams, ui.ProfileTeam{
			Name: team.Name, IsAdministrator: team.Role == directory.RoleAdministrator,
		})
	}
	return profile, err
}
