package console

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/apischema"
)

var planPages = []Page{
	{
		Path: "/plans", Title: "Plans", Section: sectionOrganizations, File: "plans", Requires: api.Do.GetSettings.Spec,
		Guide: "docs/operate/plans.md",
		Show:  showRegionSettings, Actions: map[string]Button{
			"create":  {api.Do.PutSettings.Spec, createPlan},
			"save":    {api.Do.PutSettings.Spec, savePlan},
			"default": {api.Do.PutSettings.Spec, makeDefaultPlan},
			"delete":  {api.Do.PutSettings.Spec, withConfirmation(confirmDeletePlan, deletePlan)},
		},
	},
}

var confirmDeletePlan = confirmPrompt{
	Title: "Delete the plan %s?", Button: "Delete",
	Text: "If it is the last plan, every organization can use all features again.",
}

var confirmLostFeatures = confirmPrompt{
	Title: "Turn off features?", Button: "Turn off",
	Text: "The affected organizations immediately lose the features that the plan does not include. Without single sign-on, their users cannot sign in through their identity provider.",
}

// fullPlan has the features of an organization in a region without plans.
var fullPlan = api.Plan{SignIn: true, SCIM: true}

// findEffectivePlan returns the features of an organization that has the named plan. An empty name selects the default.
func findEffectivePlan(settings *api.Settings, name string) api.Plan {
	if name == "" {
		name = settings.DefaultPlan
	}
	if i := findPlanIndex(settings, name); i >= 0 {
		return settings.Plans[i]
	}
	if len(settings.Plans) == 0 {
		return fullPlan
	}
	return api.Plan{}
}

func findPlanIndex(settings *api.Settings, name string) int {
	return slices.IndexFunc(settings.Plans, func(p api.Plan) bool { return p.Name == name })
}

func losesFeature(before, after api.Plan) bool {
	return before.SignIn && !after.SignIn || before.SCIM && !after.SCIM
}

// confirmIfFeaturesLost runs an action, but asks first if organizations would lose a feature.
func confirmIfFeaturesLost(req *Request, before, after api.Plan, action Action) (Result, error) {
	if losesFeature(before, after) {
		action = withImpact(countLostFeatures, withConfirmation(confirmLostFeatures, action))
	}
	return action(req)
}

// newSavePlansAction returns an action that saves changed plans. The API replaces the whole list, so the action fails if
// the settings have changed since they were read.
func newSavePlansAction(settings *api.Settings, message string) Action {
	return func(req *Request) (Result, error) {
		patch, err := api.NewPatch[api.Settings](map[string]any{
			"plans": settings.Plans, "default_plan": settings.DefaultPlan, "version": settings.Version,
		})
		if err == nil {
			_, err = runOp(req, api.Do.PutSettings, patch)
		}
		return Result{Text: message}, err
	}
}

// loadFormPlan returns the region's settings, and the index of the plan that the form names.
func loadFormPlan(req *Request) (*api.Settings, int, error) {
	settings, err := runOp(req, api.Do.GetSettings, api.None{})
	i := findPlanIndex(&settings, strings.TrimSpace(req.Form.Get("name")))
	if err == nil && i < 0 {
		err = directory.Errorf(directory.KindNotFound, "", "this plan no longer exists")
	}
	return &settings, i, err
}

// createPlan adds a plan. The first plan becomes the default, because an organization without any plan would lose all
// features.
func createPlan(req *Request) (Result, error) {
	plan, err := apischema.ReadForm[api.Plan](req.Form)
	if err != nil {
		return Result{}, err
	}
	settings, err := runOp(req, api.Do.GetSettings, api.None{})
	if err != nil {
		return Result{}, err
	}
	if findPlanIndex(&settings, plan.Name) >= 0 {
		return Result{}, directory.Errorf(directory.KindConflict, "name", "another plan already has this name")
	}
	before := findEffectivePlan(&settings, "")
	if settings.Plans = append(settings.Plans, plan); len(settings.Plans) == 1 {
		settings.DefaultPlan = plan.Name
	}
	return confirmIfFeaturesLost(req, before, findEffectivePlan(&settings, ""),
		newSavePlansAction(&settings, "The plan was created."))
}

func savePlan(req *Request) (Result, error) {
	plan, err := apischema.ReadForm[api.Plan](req.Form)
	if err != nil {
		return Result{}, err
	}
	settings, i, err := loadFormPlan(req)
	if err != nil {
		return Result{}, err
	}
	before := settings.Plans[i]
	settings.Plans[i] = plan
	return confirmIfFeaturesLost(req, before, plan, newSavePlansAction(settings, "The plan was saved."))
}

func makeDefaultPlan(req *Request) (Result, error) {
	settings, i, err := loadFormPlan(req)
	if err != nil {
		return Result{}, err
	}
	before := findEffectivePlan(settings, "")
	settings.DefaultPlan = settings.Plans[i].Name
	return confirmIfFeaturesLost(req, before, settings.Plans[i], newSavePlansAction(settings, "The default plan was changed."))
}

func deletePlan(req *Request) (Result, error) {
	settings, i, err := loadFormPlan(req)
	if err != nil {
		return Result{}, err
	}
	if len(settings.Plans) == 1 {
		settings.DefaultPlan = ""
	} else if settings.Plans[i].Name == settings.DefaultPlan {
		return Result{}, directory.Errorf(directory.KindConflict, "", "make another plan the default first")
	}
	settings.Plans = slices.Delete(settings.Plans, i, i+1)
	return newSavePlansAction(settings, "The plan was deleted.")(req)
}

// assignPlan changes the plan of the organization in the form's "id" field.
func assignPlan(req *Request) (Result, error) {
	settings, err := runOp(req, api.Do.GetSettings, api.None{})
	if err != nil {
		return Result{}, err
	}
	name := req.Form.Get("plan")
	organization, err := runOp(scopeToFormOrganization(req), api.Do.GetOrganization, api.None{})
	if err != nil {
		return Result{}, err
	}
	result, err := confirmIfFeaturesLost(req, findEffectivePlan(&settings, organization.Plan), findEffectivePlan(&settings, name),
		func(req *Request) (Result, error) {
			patch, err := api.NewPatch[api.OrganizationChange](map[string]string{"plan": name})
			if err == nil {
				_, err = runOp(scopeToFormOrganization(req), api.Do.UpdateOrganization, patch)
			}
			return Result{Text: "The plan of %s was changed.", Args: []any{organization.Name}}, err
		})
	if prompt, ok := result.Data.(confirmPrompt); ok {
		prompt.Title, prompt.TitleArg = "Turn off features for %s?", organization.Name
		result.Data = prompt
	}
	result.Redirect = strings.TrimSuffix("/organizations?"+req.Query.Encode(), "?")
	return result, err
}

// planGaps records the features that an organization's plan does not include.
type planGaps struct{ SignIn, SCIM bool }

// loadPlanGaps reports no gaps if the caller may not read the organization.
func loadPlanGaps(req *Request) (planGaps, error) {
	if !api.Do.GetOrganization.Allows(req.Caller) {
		return planGaps{}, nil
	}
	plan, err := req.Console.FindPlan(req, req.NewCall())
	return planGaps{SignIn: !plan.SignIn, SCIM: !plan.SCIM}, err
}
