package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
	"domicile/service/ledger"
)

// toAPISCIMClient converts a client to its API form, which omits the secret. The client's access tokens are listed
// first, followed by its refresh tokens. Within each kind, the oldest token comes first.
func (s *Service) toAPISCIMClient(o *state.Organization, scimclient *directory.SCIMClient) api.ScimClient {
	tokens := slices.Collect(o.TokensOf(directory.TokenAccess, scimclient.ID))
	tokens = slices.AppendSeq(tokens, o.TokensOf(directory.TokenRefresh, scimclient.ID))
	now := directory.Time(s.deps.Now().UnixMicro())
	out := api.ScimClient{
		ID:            string(scimclient.ID),
		Name:          scimclient.Name,
		RedirectURIs:  scimclient.RedirectURIs,
		Created:       scimclient.Created.UTC(),
		Creator:       scimclient.Creator,
		CreatorLeft:   o.HasLeft(now, scimclient.Author),
		Tokens:        collections.Map(tokens, toAPISCIMToken),
		AuthorizeURL:  s.deps.Region.URL + "/oauth/authorize",
		TokenURL:      s.deps.Region.URL + "/oauth/token",
		SecretExpires: scimclient.SecretExpires.UTCOrNil(),
		Rotating:      scimclient.Previous.IsValid(now),
	}
	if out.Rotating {
		out.PreviousSecretExpires = scimclient.Previous.Expires.UTCOrNil()
		out.CreatorLeft = o.HasLeft(now, scimclient.Author, scimclient.PreviousAuthor)
	}
	return out
}

// createSCIMClient creates an OAuth 2.0 client for an organization's IdP. The secret is returned only once. The error
// is KindForbidden if the plan does not include SCIM, and KindTooLarge if there are too many clients.
func (s *Service) createSCIMClient(ctx context.Context, call api.Call, in api.NewScimClient) (api.CreatedScimClient, error) {
	client := &directory.SCIMClient{
		ID:           directory.SCIMClientID(s.deps.NewID()),
		Organization: directory.OrganizationID(call.Organization),
		Name:         strings.TrimSpace(in.Name),
		RedirectURIs: in.RedirectURIs,
	}
	if err := directory.ValidateText("name", client.Name); err != nil {
		return api.CreatedScimClient{}, err
	}
	if err := client.Validate(); err != nil {
		return api.CreatedScimClient{}, err
	}
	o, err := s.findOrganizationWithSCIM(ctx, call)
	if err != nil {
		return api.CreatedScimClient{}, err
	}
	text, secret, err := s.mintSCIMSecret(ctx, in.NewScimSecret)
	if err != nil {
		return api.CreatedScimClient{}, err
	}
	result, err := s.Propose(ctx, call, &command.CreateSCIMClient{
		ID: client.ID, Name: client.Name, SecretHash: secret.Hash, SecretExpires: secret.Expires, RedirectURIs: client.RedirectURIs,
	})
	if err != nil {
		return api.CreatedScimClient{}, err
	}
	client.Created, client.SecretExpires = result.Created, secret.Expires
	return api.CreatedScimClient{ScimClient: s.toAPISCIMClient(o, client), Secret: text, Warnings: warnAboutSharedDirectory(o, 0)}, nil
}

// mintSCIMSecret is the only source of new client secrets, so it applies the region's limit on their lifetime.
func (s *Service) mintSCIMSecret(ctx context.Context, in api.NewScimSecret) (api.Secret, directory.SCIMSecret, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return "", directory.SCIMSecret{}, err
	}
	expires, err := chooseSecretExpiry(in.SecretExpires, s.deps.Now(), view.Settings().SCIMSecretDays)
	if err != nil {
		return "", directory.SCIMSecret{}, err
	}
	text, hash := seal.MintToken("dom_" + s.deps.Region.ID + "_client_")
	return api.Secret(text.Reveal()), directory.SCIMSecret{Hash: hash, Expires: expires}, nil
}

// chooseSecretExpiry returns when a new secret expires, or 0 for never. If maxDays is 0, there is no limit.
func chooseSecretExpiry(requested *time.Time, now time.Time, maxDays int) (directory.Time, error) {
	const field = "secret_expires_at"
	latest := now.UTC().AddDate(0, 0, maxDays)
	switch {
	case requested == nil && maxDays == 0:
		return 0, nil
	case requested == nil:
		return directory.Time(latest.UnixMicro()), nil
	case !requested.After(now):
		return 0, directory.Errorf(directory.KindInvalid, field, "%s must be in the future", field)
	case maxDays == 0:
		return directory.Time(requested.UnixMicro()), nil
	case requested.After(latest.AddDate(0, 0, 1)): // The last day is allowed in any time zone, and with a clock that is ahead.
		return 0, directory.Errorf(directory.KindInvalid, field, "%s must be within %d days", field, maxDays)
	}
	return directory.Time(min(requested.UnixMicro(), latest.UnixMicro())), nil
}

// rotateSCIMSecret gives a client a new secret. Once that is stored, nothing may fail, because the secret is returned only once.
func (s *Service) rotateSCIMSecret(ctx context.Context, call api.Call, in api.ScimSecretRotation) (api.CreatedScimClient, error) {
	o, err := s.findOrganizationWithSCIM(ctx, call)
	if err != nil {
		return api.CreatedScimClient{}, err
	}
	client, err := findSCIMClient(o, call.ID)
	if err != nil {
		return api.CreatedScimClient{}, err
	}
	text, secret, err := s.mintSCIMSecret(ctx, in.NewScimSecret)
	if err != nil {
		return api.CreatedScimClient{}, err
	}
	if _, err := s.Propose(ctx, call, &command.RotateSCIMSecret{ID: client.ID, Secret: secret, ReplaceNewest: in.ReplaceNewest}); err != nil {
		return api.CreatedScimClient{}, err
	}
	client = client.WithSecret(secret, directory.Time(s.deps.Now().UnixMicro()))
	return api.CreatedScimClient{ScimClient: s.toAPISCIMClient(o, client), Secret: text}, nil
}

func (s *Service) finishSCIMRotation(ctx context.Context, call api.Call, in api.None) (api.ScimClient, error) {
	if _, err := s.Propose(ctx, call, &command.FinishSCIMRotation{ID: directory.SCIMClientID(call.ID)}); err != nil {
		return api.ScimClient{}, err
	}
	return ledger.WithOrganization(s.Ledger, s.getSCIMClient)(ctx, call, in)
}

func findSCIMClient(o *state.Organization, id string) (*directory.SCIMClient, error) {
	client, ok := o.SCIMClient(directory.SCIMClientID(id))
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "OAuth client %q not found", id)
	}
	return client, nil
}

func (s *Service) getSCIMClient(_ context.Context, call api.Call, o *state.Organization, _ api.None) (api.ScimClient, error) {
	client, err := findSCIMClient(o, call.ID)
	if err != nil {
		return api.ScimClient{}, err
	}
	return s.toAPISCIMClient(o, client), nil
}

// listSCIMClients returns an organization's OAuth 2.0 clients, oldest first.
func (s *Service) listSCIMClients(ctx context.Context, _ api.Call, o *state.Organization, _ api.None) (api.ScimClients, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return api.ScimClients{}, err
	}
	all := slices.SortedStableFunc(o.SCIMClients(), func(a, b *directory.SCIMClient) int {
		return cmp.Compare(a.Created, b.Created)
	})
	return api.ScimClients{
		Clients: collections.Map(all, func(scimclient *directory.SCIMClient) api.ScimClient {
			return s.toAPISCIMClient(o, scimclient)
		}),
		MaxSecretDays: view.Settings().SCIMSecretDays,
	}, nil
}

// deleteSCIMClient deletes an OAuth 2.0 client, which immediately invalidates its tokens.
func (s *Service) deleteSCIMClient(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteSCIMClient{ID: directory.SCIMClientID(call.ID)})
	return api.None{}, err
}
