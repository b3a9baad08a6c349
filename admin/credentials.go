package admin

import (
	"context"

	"domicile/admin/paging"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// listCredentials returns a page of what addresses of an organization sign in with here, by address. Errors: KindInvalid,
// KindNotFound.
func (s *Service) listCredentials(ctx context.Context, call api.Call, in api.Paging) (api.CredentialsList, error) {
	size, after, err := paging.Parse(in)
	if err != nil {
		return api.CredentialsList{}, err
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.CredentialsList{}, err
	}
	rest := collections.Filter(o.AllCredentials(), func(c *directory.Credentials) bool { return c.Email > after })
	rows, next := paging.Take(rest, size, func(c *directory.Credentials) string { return c.Email })
	return api.CredentialsList{NextPage: next, Credentials: collections.Map(rows, func(c *directory.Credentials) api.Credentials {
		kind, _ := o.AccountKind(c.Email)
		return toAPICredentials(c, kind)
	})}, nil
}

// toAPICredentials returns what an address signs in with, and what it is to its organization now.
func toAPICredentials(c *directory.Credentials, kind directory.AccountKind) api.Credentials {
	return api.Credentials{
		ID: c.Handle, Email: c.Email, AccountKind: kind.String(), Recovery: len(c.Recovery), Link: c.LatestLinkExpiry().UTCOrNil(),
		Created: c.Created.UTC(), Modified: c.Modified.UTC(), Passkeys: collections.Map(c.Passkeys, func(p directory.Passkey) api.Passkey {
			return api.Passkey{Name: p.Name, Created: p.Created.UTC(), LastUsed: p.LastUsed.UTCOrNil()}
		}),
	}
}

// deleteCredentials removes all that an address signs in with here, by the handle of its credentials, and ends the sessions
// that it opened. Errors: KindNotFound.
func (s *Service) deleteCredentials(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.None{}, err
	}
	credentials, ok := view.CredentialsByHandle(call.ID)
	if !ok || credentials.Organization != directory.OrganizationID(call.Organization) {
		return api.None{}, directory.Errorf(directory.KindNotFound, "", "the organization has no credentials %q", call.ID)
	}
	_, err = s.Propose(ctx, call, &command.DeleteCredentials{Email: credentials.Email})
	return api.None{}, err
}
