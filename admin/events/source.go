package events

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"

	"domicile/internal/api"
)

// getSource also answers for a deleted organization: with a 404, a client could not tell whether to delete its copy or whether its key is
// for another organization. Errors: KindUnavailable, also while some nodes would omit fields of this release from events.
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
