package admin

import (
	"context"
	"slices"
	"strings"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

func showSettings(s *directory.Settings) api.Settings {
	return api.Settings{
		Plans: collections.Map(s.Plans, func(p directory.Plan) api.Plan { return api.Plan(p) }), DefaultPlan: s.DefaultPlan, NewSCIM: s.NewSCIM.String(),
		SCIMWithoutSignIn: s.SCIMWithoutSignIn, RequestRate: s.RequestRate, ProviderPorts: s.ProviderPorts,
		EventDays: s.EventDays, EventMegabytes: s.EventMegabytes, Version: s.Version,
	}
}

// getSettings returns what the operator decided for the region.
func (s *Service) getSettings(ctx context.Context, _ api.At, _ api.None) (api.Settings, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Settings{}, err
	}
	return showSettings(view.Settings()), nil
}

// putSettings changes the named settings of the region, and no others, also while others change those. Errors: KindInvalid
// with the field, KindStale when the version that was read is not the present one, KindConflict when a plan goes that
// organizations have.
func (s *Service) putSettings(ctx context.Context, at api.At, in api.Patch[api.Settings]) (put api.Settings, err error) {
	asked, err := ledger.ApplyPatch(in, api.Settings{})
	if err != nil {
		return put, err
	}
	err = ledger.RetryIfUnversioned(asked.Version, func() (err error) {
		put, err = s.putSettingsOnce(ctx, at, in, asked.Version)
		return err
	})
	return put, err
}

func (s *Service) putSettingsOnce(ctx context.Context, at api.At, in api.Patch[api.Settings], version uint64) (api.Settings, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Settings{}, err
	}
	old := view.Settings()
	if version != 0 && version != old.Version {
		return api.Settings{}, directory.Errorf(directory.KindStale, "", "the settings are at version %d, not %d", old.Version, version)
	}
	next, err := settingsWith(old, in)
	if err != nil {
		return api.Settings{}, err
	}
	if err := validateSettings(next); err != nil {
		return api.Settings{}, err
	}
	if err := plansFree(view, next); err != nil {
		return api.Settings{}, err
	}
	result, err := s.Propose(ctx, at, &command.PutSettings{ExpectVersion: old.Version, SettingsFields: command.SettingsFields(next.SettingsFields)})
	next.Version = result.Version
	return showSettings(next), err
}

// settingsWith returns the settings with what a patch names. Where it leaves no plan there is no default one either.
func settingsWith(old *directory.Settings, in api.Patch[api.Settings]) (*directory.Settings, error) {
	chosen, err := ledger.ApplyPatch(in, showSettings(old))
	if err != nil {
		return nil, err
	}
	if len(chosen.Plans) == 0 && !slices.Contains(in.Names(), "default_plan") {
		chosen.DefaultPlan = ""
	}
	scim, err := directory.ParseProvisioningState(chosen.NewSCIM)
	if err != nil {
		return nil, err
	}
	return &directory.Settings{SettingsFields: directory.SettingsFields{
		Plans: collections.Map(chosen.Plans, func(p api.Plan) directory.Plan { return directory.Plan(p) }), DefaultPlan: chosen.DefaultPlan, NewSCIM: scim,
		SCIMWithoutSignIn: chosen.SCIMWithoutSignIn, RequestRate: chosen.RequestRate, ProviderPorts: chosen.ProviderPorts,
		EventDays: chosen.EventDays, EventMegabytes: chosen.EventMegabytes,
	}}, nil
}

// plansFree refuses to drop a plan that an organization has: it would be shut out without anybody having meant it.
func plansFree(view *state.View, next *directory.Settings) error {
	gone := make(map[string]bool)
	for _, plan := range view.Settings().Plans {
		gone[plan.Name] = planExists(next, plan.Name) != nil
	}
	for o := range view.Organizations() {
		if org := o.Record(); gone[org.Plan] {
			return directory.Errorf(directory.KindConflict, "plans",
				"plan %q is the plan of organization %s (%s); change that first", org.Plan, org.Slug, org.ID)
		}
	}
	return nil
}

func validateSettings(in *directory.Settings) error {
	for _, plan := range in.Plans {
		if err := directory.ValidateText("plans", plan.Name); err != nil {
			return err
		}
		if plan.Name != strings.TrimSpace(plan.Name) {
			return directory.Errorf(directory.KindInvalid, "plans", "the name of a plan must not begin or end with a space")
		}
	}
	return in.Validate()
}
