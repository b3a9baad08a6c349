package events

import (
	"context"

	"domicile/fsm/directory"
	"domicile/fsm/state"

	"domicile/internal/api"
)

// getFeedSource identifies the region, cluster and organization that a feed comes from.
//
// It succeeds even for a deleted organization, because a 404 would be ambiguous: it could also mean that the API key
// belongs to another organization. The client would then not know whether to delete its copy of the data.
func (s *Service) getFeedSource(ctx context.Context, call api.Call, _ api.None) (api.EventSource, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.EventSource{}, err
	}
	source := api.EventSource{
		Region:       view.Identity().Region,
		Cluster:      view.Identity().Cluster,
		Organization: call.Organization,
		Attributes:   call.Attributes,
	}
	id := directory.OrganizationID(call.Organization)
	if _, ok := view.Organization(id); !ok && id != "" {
		source.Missing = true
		if move := view.LatestMove(id); move.State == directory.MoveLeft {
			source.MovedTo = move.FinalEvent().Name
		}
	}
	return source, nil
}
