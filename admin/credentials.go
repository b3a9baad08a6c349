package admin

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// listCredentials returns a page of an organization's local credentials (passkeys and recovery codes), sorted by email
// address.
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
	rows, next := paging.TakePage(rest, size, func(c *directory.Credentials) string { return c.Email })
	return api.CredentialsList{
		NextPage: next,
		Credentials: collections.Map(rows, func(c *directory.Credentials) api.Credentials {
			kind, _ := o.AccountKind(c.Email)
			return toAPICredentials(c, kind)
		}),
	}, nil
}

// toAPICredentials converts local credentials to their API form. The result also reports which kind of account
// currently uses the credentials' email address.
func toAPICredentials(c *directory.Credentials, kind directory.AccountKind) api.Credentials {
	return api.Credentials{
		ID:          c.Handle,
		Email:       c.Email,
		AccountKind: kind.String(),
		Recovery:    len(c.Recovery),
		LinkExpires: c.LatestLinkExpiry().UTCOrNil(),
		Created:     c.Created.UTC(),
		Modified:    c.Modified.UTC(),
		Passkeys: collections.Map(c.Passkeys, func(p directory.Passkey) api.Passkey {
			return api.Passkey{Name: p.Name, Created: p.Created.UTC(), LastUsed: p.LastUsed.UTCOrNil()}
		}),
	}
}

// deleteCredentials deletes an account's passkeys and recovery codes, and ends the sessions that were opened with them.
func (s *Service) deleteCredentials(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.None{}, err
	}
	credentials, ok := view.CredentialsByHandle(call.ID)
	if !ok || credentials.Organization != directory.OrganizationID(call.Organization) {
		return api.None{}, directory.Errorf(directory.KindNotFound, "", "credentials %q not found", call.ID)
	}
	_, err = s.Propose(ctx, call, &command.DeleteCredentials{Email: credentials.Email})
	return api.None{}, err
}
