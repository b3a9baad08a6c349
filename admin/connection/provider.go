package connection

import (
	"context"
	"slices"

	"domicile/admin/paging"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// maxNamedConnections is how many of the connections to a provider are named.
const maxNamedConnections = 20

// listProviders returns a page of the identity providers of which the region keeps a document, by issuer. Errors: KindInvalid.
func (s *Service) listProviders(ctx context.Context, _ api.At, in api.ProviderQuery) (api.Providers, error) {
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
			return api.Providers{Providers: []api.Provider{showProvider(view, p)}}, nil
		}
		return api.Providers{}, nil
	}
	providers, next := paging.Take(view.ProvidersFrom(after), size, func(p *directory.Provider) string { return p.Issuer })
	return api.Providers{NextPage: next, Providers: collections.Map(providers, func(p *directory.Provider) api.Provider { return showProvider(view, p) })}, nil
}

// showProvider returns what the region keeps of a provider, but for the documents themselves, with who signs in there.
func showProvider(view *state.View, p *directory.Provider) api.Provider {
	shown := api.Provider{Issuer: p.Issuer, Fetched: p.Metadata.Fetched.UTCOrNil(), KeysFetched: p.Keys.Fetched.UTCOrNil()}
	for c := range view.ConnectionsTo(p.Issuer) {
		if shown.ConnectionCount++; shown.ConnectionCount <= maxNamedConnections {
			shown.Connections = append(shown.Connections, api.ProviderConnection{
				Organization: string(c.Organization), ID: string(c.ID), Enabled: c.Enabled,
			})
		}
	}
	for _, m := range slices.Backward(p.Moves) {
		shown.Moves = append(shown.Moves, api.Move{Endpoint: m.Endpoint, From: m.From, To: m.To, At: m.At.UTC()})
	}
	return shown
}
