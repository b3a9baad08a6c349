package events

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"

	"domicile/internal/api"
)

// getSource identifies the region, cluster and organization that a feed comes from. It also succeeds for a deleted
// organization, because with a 404 a client could not tell whether to delete its copy or whether its API key is for
// another organization. It returns KindUnavailable during an upgrade, while older nodes would still omit fields from
// events.
func (s *Service) getSource(ctx context.Context, call api.Call, _ api.None) (api.EventSource, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.EventSource{}, err
	}
	if view.Level() < command.EighthLevel {
		return api.EventSource{}, directory.Errorf(directory.KindUnavailable, "",
			"some nodes in the region are not running this release yet")
	}
	source := api.EventSource{
		Region:       view.Identity().Region,
		Cluster:      view.Identity().Cluster,
		Organization: call.Organization,
		Attributes:   call.Attributes,
	}
	id := directory.OrganizationID(call.Organization)
	if _, ok := view.Organization(id); !ok && id != "" {
		source.Gone = true
		if move := view.Move(id); move.State == directory.MoveLeft {
			source.MovedTo = move.Event().Name
		}
	}
	return source, nil
}
