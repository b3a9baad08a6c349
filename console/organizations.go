package console

import (
	"maps"
	"strconv"

	"domicile/internal/api"
)

var organizationListPages = []Page{
	{
		Path: "/organizations", Title: "Organizations", Section: sectionOrganizations, File: "organizations",
		Guide:    "docs/operate/support.md",
		Requires: api.Do.ListOrganizations.Spec, Show: showOrganizations, Actions: map[string]Button{
			"create":  {api.Do.CreateOrganization.Spec, createOrganization},
			"suspend": suspendButton,
			"resume":  resumeButton,
			"plan":    {api.Do.UpdateOrganization.Spec, assignPlan},
		},
	},
}

// organizationList is the data for the list of organizations.
type organizationList struct {
	api.Organizations
	Search, NeedsAttention string
	Connection             string
	Sort                   listSort
	Next                   string
	Plans                  []api.Plan // the plans that the caller can assign
	DefaultPlan            string
	HasStatus              bool // whether the caller may see the organizations' users, providers and health
}

func showOrganizations(req *Request) (any, error) {
	req = req.withDefaultOrder(orderByName)
	query := maps.Clone(req.Query)
	hasStatus := req.mayRunAll(api.Do.GetCounts.Spec, api.Do.ListConnections.Spec, api.Do.GetHealth.Spec)
	query.Set("status", strconv.FormatBool(hasStatus))
	page, err := runOpWithForm(req, api.Do.ListOrganizations, query)
	list := organizationList{
		Organizations: page, Search: req.Query.Get("search"), NeedsAttention: req.Query.Get("needs_attention"), Sort: req.listSort(),
		Connection: req.Query.Get("connection"), Next: req.nextPageURL("/organizations", page.NextPage), HasStatus: hasStatus,
	}
	if err != nil || !api.Do.GetSettings.Allows(req.Caller) {
		return list, err
	}
	settings, err := runOp(req, api.Do.GetSettings, api.None{})
	list.Plans, list.DefaultPlan = settings.Plans, settings.DefaultPlan
	return list, err
}

func createOrganization(req *Request) (Result, error) {
	created, err := runOpWithForm(req, api.Do.CreateOrganization, req.Form)
	if created.Root != nil { // A mistyped address would make a stranger an owner.
		return Result{
			Text: "%s was created. Its root user has the address %s.", Args: []any{created.Name, created.Root.Email}, Redirect: "/organizations",
		}, err
	}
	return Result{Text: "%s was created.", Args: []any{created.Name}, Redirect: "/organizations"}, err
}

// scopeToFormOrganization returns a copy of the request that is scoped to the organization in the form's "id" field.
func scopeToFormOrganization(req *Request) *Request {
	scoped := *req
	scoped.Organization = Organization{ID: req.Form.Get("id")}
	return &scoped
}
