package console

import (
	"slices"

	"domicile/internal/api"
)

var applicationPages = []Page{
	{
		Path: "/applications", Title: "Applications", Section: sectionApplications, File: "applications", Requires: api.Do.ListApplications.Spec,
		Guide: "docs/apps/applications.md",
		Show:  showApplications, Actions: map[string]Button{
			"create": {api.Do.CreateApplication.Spec, withAllErrors(createApplication)},
		},
	},
	{
		Path: "/applications/:id", Title: "Application", Parent: "/applications", File: "application",
		Guide:    "docs/apps/applications.md",
		Requires: api.Do.GetApplication.Spec, Show: showApplication, Actions: map[string]Button{
			"save": {api.Do.UpdateApplication.Spec, withConfirmationIfAgentsEnd(withAllErrors(
				newFormAction(api.Do.UpdateApplication, Result{Text: "The application was updated."})))},
			"rotate": {api.Do.RotateApplicationSecret.Spec, rotateApplicationSecret},
			"finish": newButton(api.Do.FinishApplicationRotation,
				Result{Text: "The previous secret is no longer valid."}),
			"delete": {api.Do.DeleteApplication.Spec, withImpact(countLosingApplication, withConfirmation(deleteApplicationPrompt,
				newButtonAction(api.Do.DeleteApplication, Result{Text: "The application was deleted.", Redirect: "/applications"})))},
		},
		Name: nameFrom(api.Do.GetApplication, func(_ *Request, a api.Application) string { return a.Name }),
	},
}

// applicationList is the data for the applications page.
type applicationList struct {
	Applications []api.Application
	Kinds        []applicationKind
}

func showApplications(req *Request) (any, error) {
	all, err := runOp(req, api.Do.ListApplications, api.None{})
	return applicationList{all.Applications, applicationKinds}, err
}

// clientSecretData is the data for the page that shows an OAuth client's new secret. The secret is shown only once.
type clientSecretData struct {
	Name   string
	Values []Value
	Secret string // empty for a public application
	Next   string // URL of the next page

	NeedsAPI bool // the client is a new application for agents, which can do nothing until an API lists it
}

func newApplicationSecretData(created api.CreatedApplication) clientSecretData {
	return clientSecretData{
		Name: created.Name, Next: "/region/applications/" + created.ID, Secret: string(created.Secret),
		Values: listApplicationValues(created.Application),
	}
}

// listApplicationValues returns what a developer pastes into an OpenID Connect library, apart from the secret.
func listApplicationValues(a api.Application) []Value {
	return []Value{{"Issuer", a.Issuer}, {"Discovery URL", a.Issuer + "/.well-known/openid-configuration"}, {"Client ID", a.ID}}
}

func createApplication(req *Request) (Result, error) {
	form, err := applyApplicationKind(req.Form)
	if err != nil {
		return Result{}, err
	}
	created, err := runOpWithForm(req, api.Do.CreateApplication, form)
	data := newApplicationSecretData(created)
	data.NeedsAPI = created.AgentGrants
	return Result{File: "client-secret", Created: true, Data: data}, err
}

// applicationData is the data for an application's page.
type applicationData struct{ api.Application }

// Values returns the values to paste.
func (a applicationData) Values() []Value { return listApplicationValues(a.Application) }

// AgentDurations returns the choices for a lifetime or timeout, in seconds. They include the current value, which the API may have set.
func (applicationData) AgentDurations(current int64) []int64 {
	const hour, day = 3600, 24 * 3600
	choices := []int64{0, hour, 8 * hour, day, 7 * day, 30 * day, 90 * day, 180 * day, 365 * day, current}
	slices.Sort(choices)
	return slices.Compact(choices)
}

func showApplication(req *Request) (any, error) {
	a, err := runOp(req, api.Do.GetApplication, api.None{}, req.ID)
	return applicationData{a}, err
}

func rotateApplicationSecret(req *Request) (Result, error) {
	rotated, err := runOp(req, api.Do.RotateApplicationSecret, api.None{}, req.ID)
	return Result{File: "client-secret", Created: true, Data: newApplicationSecretData(rotated)}, err
}

var deleteApplicationPrompt = confirmPrompt{
	Title:  "Delete the application?",
	Text:   "Users will no longer be able to sign in to this application, and its tokens will stop working immediately.",
	Button: "Delete application",
}
