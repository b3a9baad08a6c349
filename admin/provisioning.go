package admin

import (
	"context"

	"domicile/admin/input"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// initProvisioning checks a new organization's plan and decides its SCIM state: its own, if that was asked for, else what the
// settings say for those that ask for none, as far as the plan includes SCIM.
func initProvisioning(settings *directory.Settings, org *directory.Organization, specified bool) error {
	if err := checkPlanExists(settings, org.Plan); err != nil {
		return err
	}
	if specified {
		return checkPlanAllowsSCIM(settings, org)
	}
	if settings.Allows(org.Plan).SCIM {
		org.SCIM = settings.NewSCIM
	}
	return nil
}

// validateProvisioningChange checks the step from the organization that is there to next. What stays as it is may stay, even where
// plan or settings would not allow it any more: the services check plan and state at each request.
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
		return directory.Errorf(directory.KindConflict, "scim", "SCIM is %s and cannot become %s", old.SCIM, next.SCIM)
	}
	if err := checkPlanAllowsSCIM(settings, next); err != nil {
		return err
	}
	enabling := next.SCIM == directory.SCIMApproved || next.SCIM == directory.SCIMActive
	if enabling && !settings.SCIMWithoutSignIn && settings.Allows(next.Plan).SignIn && !o.HasEnabledConnection() {
		return directory.Errorf(directory.KindConflict, "scim",
			"directory sync cannot become %s before single sign-on is set up: enable a connection first, or ask the operator to set scim_without_sign_in", next.SCIM)
	}
	return nil
}

// organizationWithSCIM returns the data of an organization whose plan includes SCIM. Errors: KindNotFound, KindForbidden.
func (s *Service) organizationWithSCIM(ctx context.Context, call api.Call) (*state.Organization, error) {
	view, o, err := s.Read(ctx, call)
	if err != nil {
		return nil, err
	}
	if allowed := view.Settings().Allows(o.Record().Plan); !allowed.SCIM {
		return nil, input.NotInPlan("", "SCIM", allowed.Name)
	}
	return o, nil
}

func checkPlanExists(settings *directory.Settings, plan string) error {
	if settings.HasPlan(plan) {
		return nil
	}
	return directory.Errorf(directory.KindInvalid, "plan", "the region's settings have no plan %q", directory.Truncate(plan, 100))
}

// checkPlanAllowsSCIM refuses SCIM, on its way or active, to an organization whose plan does not include it.
func checkPlanAllowsSCIM(settings *directory.Settings, org *directory.Organization) error {
	if allowed := settings.Allows(org.Plan); org.SCIM != directory.SCIMOff && !allowed.SCIM {
		return input.NotInPlan("scim", "SCIM", allowed.Name)
	}
	return nil
}
