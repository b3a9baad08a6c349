package console

import (
	"cmp"
	"slices"

	"domicile/admin"
	"domicile/internal/api"
	"domicile/internal/collections"
)

var apiPages = []Page{
	{
		Path: "/apis", Title: "APIs", Section: sectionApplications, File: "apis", Requires: api.Do.ListAPIs.Spec,
		Guide: "docs/apps/apis.md",
		Show:  showAPIs, Actions: map[string]Button{"create": {api.Do.CreateAPI.Spec, createAPI}},
	},
	{
		Path: "/apis/:id", Title: "API", Parent: "/apis", File: "api",
		Guide:    "docs/apps/apis.md",
		Requires: api.Do.GetAPI.Spec, Show: showAPI, Actions: map[string]Button{
			"save":   {api.Do.UpdateAPI.Spec, saveAPI},
			"rotate": {api.Do.RotateAPISecret.Spec, rotateAPISecret},
			"finish": newButton(api.Do.FinishAPIRotation, Result{Text: "The previous secret is no longer valid."}),
			"delete": {api.Do.DeleteAPI.Spec, withImpact(countLosingAPI, withConfirmation(deleteAPIPrompt,
				newButtonAction(api.Do.DeleteAPI, Result{Text: "The API was deleted.", Redirect: "/apis"})))},
		},
		Name: nameFrom(api.Do.GetAPI, func(_ *Request, a api.API) string { return a.Name }),
	},
}

// apiData is the data for the pages that list and edit APIs.
type apiData struct {
	api.API                // the initial values of the form
	All          []api.API // only on the list page
	applications []api.Application
}

// applicationChoice is the checkbox for one application.
type applicationChoice struct {
	ID, Name string
	Checked  bool
}

// Choices returns a checkbox for each of the region's applications, given the IDs of the checked ones.
func (d apiData) Choices(checked []string) []applicationChoice {
	return collections.Map(d.applications, func(a api.Application) applicationChoice {
		return applicationChoice{a.ID, a.Name, slices.Contains(checked, a.ID)}
	})
}

func showAPIs(req *Request) (any, error) {
	all, err := runOp(req, api.Do.ListAPIs, api.None{})
	if err != nil {
		return nil, err
	}
	applications, err := runOp(req, api.Do.ListApplications, api.None{})
	return apiData{All: all.APIs, applications: applications.Applications}, err
}

func showAPI(req *Request) (any, error) {
	current, err := runOp(req, api.Do.GetAPI, api.None{}, req.ID)
	if err != nil {
		return nil, err
	}
	applications, err := runOp(req, api.Do.ListApplications, api.None{})
	return apiData{API: current, applications: applications.Applications}, err
}

func createAPI(req *Request) (Result, error) {
	return showAPISecret(runOpWithForm(req, api.Do.CreateAPI, req.Form))
}

var narrowAPIPrompt = confirmPrompt{
	Title: "Take access to the API away?", Button: "Save",
	Text: "Calls that depend on a removed application or scope will fail. They work again if you add it back.",
}

const agentsLoseAPI = "%d agents will no longer be able to call the API"

// saveAPI asks first if the form removes an application or a scope.
func saveAPI(req *Request) (Result, error) {
	save := newFormAction(api.Do.UpdateAPI, Result{Text: "The API was updated."})
	if req.Form.Has("sure") {
		return save(req)
	}
	var removed api.APIPreview
	counted, err := previewImpact(req, save, func(req *Request, p *admin.Preview) *impact {
		removed = p.CompareAPI(req.ID)
		return new(impact).addClauses(req,
			amount{"%d applications will lose access", len(removed.RemovedApplications)},
			amount{agentsLoseAPI, removed.AgentsLosingAccess},
			amount{"%d agents will lose a scope", removed.AgentsLosingScopes},
			amount{"%d machine clients will lose a scope", removed.MachineClientsLosingScopes})
	})
	if err != nil {
		return Result{}, err
	}
	prompt := narrowAPIPrompt
	if prompt.Basis = slices.Concat(removed.RemovedApplications, removed.RemovedScopes); len(prompt.Basis) == 0 {
		return save(req)
	}
	for _, id := range removed.RemovedApplications {
		application, _ := runOpIfAllowed(req, api.Do.GetApplication, api.None{}, id) // Without its name, the ID will do.
		prompt.Effects = append(prompt.Effects, req.Language.Text("The application %s is removed.", cmp.Or(application.Name, id)))
	}
	for _, scope := range removed.RemovedScopes {
		prompt.Effects = append(prompt.Effects, req.Language.Text("The scope %s is removed.", scope))
	}
	prompt.Impact, counted.IfNone = counted, "No agent or machine client is affected."
	return req.askToConfirm(prompt), nil
}

func rotateAPISecret(req *Request) (Result, error) {
	return showAPISecret(runOp(req, api.Do.RotateAPISecret, api.None{}, req.ID))
}

func showAPISecret(created api.CreatedAPI, err error) (Result, error) {
	return Result{File: "client-secret", Created: true, Data: clientSecretData{
		Name: created.Name, Next: "/region/apis/" + created.ID, Secret: string(created.Secret),
		Values: []Value{{"Identifier", created.Identifier}, {"Issuer", created.Issuer}, {"Client ID", created.ID}},
	}}, err
}

var deleteAPIPrompt = confirmPrompt{
	Title:  "Delete the API?",
	Text:   "Applications and machine clients will no longer get tokens for this API, and introspection will stop working.",
	Button: "Delete API",
}
