package pages

import (
	"domicile/internal/api"
)

var applicationPages = []Page{
	{Path: "/applications", Title: "Applications", File: "applications", For: api.Do.ListApplications, Show: applications, Acts: map[string]Act{
		"create": createApplication,
	}},
	{Path: "/applications/:id", Title: "Application", File: "application", Group: noMenu, For: api.Do.GetApplication, Show: application, Acts: map[string]Act{
		"save":   submit(api.Do.UpdateApplication, Done{Text: "The application was updated."}),
		"rotate": rotateApplication,
		"finish": press(api.Do.FinishApplicationRotation, Done{Text: "The previous secret is no longer valid."}),
		"delete": sure(lostApplication, press(api.Do.DeleteApplication, Done{Text: "The application was deleted.", To: "/applications"})),
	}},
}

// applicationList is what applications shows, with the fields of the next one.
type applicationList struct {
	api.Applications
	api.ApplicationFields
}

func applications(v *Visit) (any, error) {
	all, err := ask(v, api.Do.ListApplications, api.None{})
	return applicationList{Applications: all}, err
}

// applicationSecret is what application-secret shows, once.
type applicationSecret struct {
	api.Application
	Secret string // empty: a public application has none
}

func showSecret(made api.CreatedApplication, err error) (Done, error) {
	return Done{Once: applicationSecret{made.Application, string(made.Secret)}, File: "application-secret", Made: true}, err
}

func createApplication(v *Visit) (Done, error) {
	return showSecret(askWith(v, api.Do.CreateApplication, v.Form))
}

func application(v *Visit) (any, error) { return ask(v, api.Do.GetApplication, api.None{}, v.ID) }

func rotateApplication(v *Visit) (Done, error) {
	return showSecret(ask(v, api.Do.RotateApplicationSecret, api.None{}, v.ID))
}

var lostApplication = question{
	Title: "Delete the application?", Text: "Nobody will be able to sign in to it, and its tokens become invalid at once.", Button: "Delete application",
}
