package pages

import (
	"domicile/internal/api"
)

var applicationPages = []Page{
	{
		Path: "/applications", Title: "Applications", File: "applications", Requires: api.Do.ListApplications,
		Show: showApplications, Actions: map[string]Action{
			"create": createApplication,
		},
	},
	{
		Path: "/applications/:id", Title: "Application", File: "application", Group: noMenu,
		Requires: api.Do.GetApplication, Show: showApplication, Actions: map[string]Action{
			"save":   formAction(api.Do.UpdateApplication, Result{Text: "The application was updated."}),
			"rotate": rotateApplication,
			"finish": buttonAction(api.Do.FinishApplicationRotation, Result{Text: "The previous secret is no longer valid."}),
			"delete": withConfirmation(deleteApplicationPrompt, buttonAction(api.Do.DeleteApplication, Result{
				Text: "The application was deleted.", Redirect: "/applications",
			})),
		},
	},
}

// applicationList is the data for the application list, with empty fields for the form that creates an application.
type applicationList struct {
	api.Applications
	api.ApplicationFields
}

func showApplications(v *Request) (any, error) {
	all, err := runOp(v, api.Do.ListApplications, api.None{})
	return applicationList{Applications: all}, err
}

// applicationSecret is the data for the application-secret template, which is shown only once.
type applicationSecret struct {
	api.Application
	Secret string // empty for a public application
}

func showApplicationSecret(created api.CreatedApplication, err error) (Result, error) {
	return Result{
		Data: applicationSecret{created.Application, string(created.Secret)}, File: "application-secret", Created: true,
	}, err
}

func createApplication(v *Request) (Result, error) {
	return showApplicationSecret(runForm(v, api.Do.CreateApplication, v.Form))
}

func showApplication(v *Request) (any, error) {
	return runOp(v, api.Do.GetApplication, api.None{}, v.ID)
}

func rotateApplication(v *Request) (Result, error) {
	return showApplicationSecret(runOp(v, api.Do.RotateApplicationSecret, api.None{}, v.ID))
}

var deleteApplicationPrompt = confirmPrompt{
	Title:  "Delete the application?",
	Text:   "Users will no longer be able to sign in to it, and its tokens will become invalid immediately.",
	Button: "Delete application",
}
