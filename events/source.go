package events

import (
	"context"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"

	"domicile/internal/api"
)

// getFeedSource identifies the region, cluster and organization that a feed comes from.
//
// It succeeds even for a deleted organization, because a 404 would be ambiguous: it could also mean that the API key
// belongs to another organization. The client would then not know whether to delete its copy of the data.
//
// Older nodes omit some fields from events, so getFeedSource returns KindUnavailable until all nodes have been upgraded.
func (s *Service) getFeedSource(ctx context.Context, call api.Call, _ api.None) (api.EventSource, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.EventSource{}, err
	}
	if view.Level() < levels.V0_11 {
		return api.EventSource{}, directory.Errorf(directory.KindUnavailable, "",
			"some nodes in the region have not been upgraded to this release yet")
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
