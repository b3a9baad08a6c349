package events

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"

	"domicile/internal/api"
)

// getSource also answers for an organization that is gone: a 404 would not tell a copy that has to be deleted from a key for another one.
// Errors: KindUnavailable, also while some nodes would leave out of events what this release tells.
func (s *Service) getSource(ctx context.Context, at api.At, _ api.None) (api.EventSource, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.EventSource{}, err
	}
	if view.Level() < command.EighthLevel {
		return api.EventSource{}, directory.Errorf(directory.KindUnavailable, "", "not all nodes of the region run this release yet")
	}
	source := api.EventSource{Region: view.Identity().Region, Cluster: view.Identity().Cluster, Organization: at.Organization, Attributes: at.Attributes}
	id := directory.OrganizationID(at.Organization)
	if _, here := view.Organization(id); !here && id != "" {
		source.Gone = true
		if move := view.Move(id); move.State == directory.MoveLeft {
			source.MovedTo = move.Event().Name
		}
	}
	return source, nil
}
