package admin

import (
	"cmp"
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
)

// toAPIMachineClient converts a machine client to its API form, which omits the secret.
func (s *Service) toAPIMachineClient(c *directory.MachineClient) api.MachineClient {
	return api.MachineClient{
		ID:       string(c.ID),
		Name:     c.Name,
		API:      c.API,
		Scopes:   c.Scopes,
		TokenURL: s.deps.Region.Issuer() + "/token",
		Creator:  c.Actor,
		Created:  c.Created.UTC(),
	}
}

// createMachineClient creates a machine client. The secret is returned only once. The error is KindInvalid if the API does
// not allow a scope for machine clients, and KindTooLarge if there are too many clients.
func (s *Service) createMachineClient(
	ctx context.Context, call api.Call, in api.NewMachineClient,
) (api.CreatedMachineClient, error) {
	if err := directory.ValidateText("name", in.Name); err != nil {
		return api.CreatedMachineClient{}, err
	}
	secret, hash := seal.MintToken("dom_" + s.deps.Region.ID + "_machine_")
	create := &command.CreateMachineClient{
		ID:                  directory.MachineClientID(s.deps.NewID()),
		MachineClientFields: directory.MachineClientFields{Name: in.Name, API: in.API, Scopes: in.Scopes, SecretHash: hash},
	}
	result, err := s.Propose(ctx, call, create)
	if err != nil {
		return api.CreatedMachineClient{}, err
	}
	client := s.toAPIMachineClient(&directory.MachineClient{
		ID: create.ID, MachineClientFields: create.MachineClientFields, Actor: call.Actor, Created: result.Created,
	})
	return api.CreatedMachineClient{MachineClient: client, Secret: api.Secret(secret.Reveal())}, nil
}

// listMachineClients returns an organization's machine clients, oldest first.
func (s *Service) listMachineClients(
	_ context.Context, _ api.Call, o *state.Organization, _ api.None,
) (api.MachineClients, error) {
	all := slices.SortedStableFunc(o.MachineClients(), func(a, b *directory.MachineClient) int {
		return cmp.Compare(a.Created, b.Created)
	})
	return api.MachineClients{Clients: collections.Map(all, func(c *directory.MachineClient) api.MachineClient {
		out := s.toAPIMachineClient(c)
		out.CreatorLeft = o.HasLeft(directory.Time(s.deps.Now().UnixMicro()), c.Author)
		return out
	})}, nil
}

func (s *Service) revokeMachineClient(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteMachineClient{ID: directory.MachineClientID(call.ID)})
	return api.None{}, err
}

// listMachineAPIs returns the APIs that allow machine clients, oldest first. It reveals nothing about other APIs or scopes.
func (s *Service) listMachineAPIs(ctx context.Context, call api.Call, _ api.None) (api.MachineAPIs, error) {
	view, _, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.MachineAPIs{}, err
	}
	open := slices.DeleteFunc(sortAPIs(view), func(a *directory.API) bool { return len(a.MachineScopes) == 0 })
	return api.MachineAPIs{APIs: collections.Map(open, func(a *directory.API) api.MachineAPI {
		return api.MachineAPI{Identifier: a.Identifier, Name: a.Name, Scopes: a.MachineScopes}
	})}, nil
}
