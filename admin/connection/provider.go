package connection

import (
	"context"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// maxListedConnections limits how many connections are listed for each identity provider.
const maxListedConnections = 20

// listProviders returns a page of the identity providers whose discovery documents are stored in the region, sorted by
// issuer.
func (s *Service) listProviders(ctx context.Context, _ api.Call, in api.ProviderQuery) (api.Providers, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.Providers{}, err
	}
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Providers{}, err
	}
	if in.Issuer != "" {
		if p, ok := view.Provider(in.Issuer); ok {
			return api.Providers{Providers: []api.Provider{toAPIProvider(view, p)}}, nil
		}
		return api.Providers{}, nil
	}
	providers, next := paging.TakePage(view.ProvidersAfter(after), size, func(p *directory.Provider) string { return p.Issuer })
	return api.Providers{
		NextPage:  next,
		Providers: collections.Map(providers, func(p *directory.Provider) api.Provider { return toAPIProvider(view, p) }),
	}, nil
}

// toAPIProvider converts a stored identity provider to its API form. The result lists the connections that use the
// provider, but omits the documents fetched from it.
func toAPIProvider(view *state.View, p *directory.Provider) api.Provider {
	resp := api.Provider{Issuer: p.Issuer, Fetched: p.Metadata.Fetched.UTCOrNil(), KeysFetched: p.Keys.Fetched.UTCOrNil()}
	for c := range view.ConnectionsByIssuer(p.Issuer) {
		if resp.ConnectionCount++; resp.ConnectionCount <= maxListedConnections {
			resp.Connections = append(resp.Connections, api.ProviderConnection{
				Organization: string(c.Organization), ID: string(c.ID), Enabled: c.Enabled,
			})
		}
	}
	for _, m := range slices.Backward(p.Moves) {
		resp.Moves = append(resp.Moves, api.Move{Endpoint: m.Endpoint, From: m.From, To: m.To, At: m.At.UTC()})
	}
	return resp
}
