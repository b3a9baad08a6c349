package admin

import (
	"context"

	"domicile/admin/ledger"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// FindPlan returns the plan that applies to an organization. The caller must be allowed to read the organization.
func (s *Service) FindPlan(ctx context.Context, call api.Call) (directory.Plan, error) {
	if _, err := s.Authorize(api.Do.GetOrganization.Spec, call); err != nil {
		return directory.Plan{}, err
	}
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return directory.Plan{}, err
	}
	o, ok := view.Organization(directory.OrganizationID(call.Organization))
	if !ok {
		return directory.Plan{}, ledger.NotFoundError("organization", call.Organization)
	}
	return view.Settings().EffectivePlan(o.Record().Plan), nil
}
