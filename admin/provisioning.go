package admin

import (
	"context"

	"domicile/admin/input"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// initPlanAndSCIMState validates a new organization's plan and sets its initial SCIM state. If the request specifies a
// state, the plan must allow it. Otherwise, the region's default state is used, provided that the plan includes SCIM.
func initPlanAndSCIMState(settings *directory.Settings, org *directory.Organization, specified bool) error {
	if err := checkPlanExists(settings, org.Plan); err != nil {
		return err
	}
	if specified {
		return checkPlanAllowsSCIM(settings, org)
	}
	if settings.EffectivePlan(org.Plan).SCIM {
		org.SCIM = settings.NewSCIM
	}
	return nil
}

// validateProvisioningChange validates a change to an organization's plan or SCIM state. Unchanged values are accepted
// even if the plan or the settings no longer allow them. This is safe because the services check the plan and the state
// on every request.
func validateProvisioningChange(settings *directory.Settings, o *state.Organization, next *directory.Organization) error {
	old := o.Record()
	if next.Plan != old.Plan {
		if err := checkPlanExists(settings, next.Plan); err != nil {
			return err
		}
	}
	if next.SCIM == old.SCIM {
		return nil
	}
	if !old.SCIM.CanTransitionTo(next.SCIM) {
		return directory.Errorf(directory.KindConflict, "scim", "cannot change the SCIM state from %s to %s", old.SCIM,
			next.SCIM)
	}
	if err := checkPlanAllowsSCIM(settings, next); err != nil {
		return err
	}
	enabling := next.SCIM == directory.SCIMApproved || next.SCIM == directory.SCIMActive
	if enabling && !settings.SCIMWithoutSignIn && settings.EffectivePlan(next.Plan).SignIn && !o.HasEnabledConnection() {
		return directory.Errorf(directory.KindConflict, "scim",
			"cannot set directory sync to %s until single sign-on is set up. Enable a connection first, or ask the operator to set scim_without_sign_in", next.SCIM)
	}
	return nil
}

// findOrganizationWithSCIM returns the organization that the call refers to. The error is KindForbidden if the
// organization's plan does not include SCIM.
func (s *Service) findOrganizationWithSCIM(ctx context.Context, call api.Call) (*state.Organization, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return nil, err
	}
	if allowed := view.Settings().EffectivePlan(o.Record().Plan); !allowed.SCIM {
		return nil, input.FeatureNotInPlanError("", "SCIM", allowed.Name)
	}
	return o, nil
}

func checkPlanExists(settings *directory.Settings, plan string) error {
	if settings.HasPlan(plan) {
		return nil
	}
	return directory.Errorf(directory.KindInvalid, "plan", "plan %q is not defined in the region's settings",
		directory.Truncate(plan, 100))
}

// checkPlanAllowsSCIM returns an error if an organization's SCIM state is "requested", "approved" or "active" but its
// plan does not include SCIM.
func checkPlanAllowsSCIM(settings *directory.Settings, org *directory.Organization) error {
	if allowed := settings.EffectivePlan(org.Plan); org.SCIM != directory.SCIMOff && !allowed.SCIM {
		return input.FeatureNotInPlanError("scim", "SCIM", allowed.Name)
	}
	return nil
}
