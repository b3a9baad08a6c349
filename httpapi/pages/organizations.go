package pages

import (
	"net/url"

	"domicile/internal/api"
)

var organizationListPages = []Page{
	{
		Path: "/organizations", Title: "Organizations", File: "organizations", Requires: api.Do.ListOrganizations,
		Show: showOrganizations, Actions: map[string]Action{
			"create": createOrganization, "suspend": confirmSuspend, "suspend-now": suspendOrganization,
			"resume": resumeOrganization,
		},
	},
}

// organizationList is the data for the list of organizations.
type organizationList struct {
	api.Organizations
	Search string
	Next   string
}

func showOrganizations(v *Request) (any, error) {
	page, err := runForm(v, api.Do.ListOrganizations, v.Query)
	return organizationList{page, v.Query.Get("search"), v.nextPageURL("/organizations", page.NextPage)}, err
}

func createOrganization(v *Request) (Result, error) {
	created, err := runForm(v, api.Do.CreateOrganization, v.Form)
	return Result{Text: "%s was created.", Args: []any{created.Name}, Redirect: "/organizations"}, err
}

// withFormOrganization returns a copy of the request that is scoped to the organization in the form's "id" field.
func withFormOrganization(v *Request) *Request {
	scoped := *v
	scoped.Organization = Organization{ID: v.Form.Get("id")}
	return &scoped
}

func confirmSuspend(v *Request) (Result, error) {
	preview, err := previewSignInChange(withFormOrganization(v), api.SignInTrial{Suspended: true})
	return Result{File: "question", Data: confirmPrompt{
		Title: "Suspend %s?", About: v.Form.Get("name"),
		Text:    "Everyone will be signed out of all applications. Only owners will be able to sign in, and only to the console. Directory sync continues. You can lift the suspension at any time.",
		Preview: preview, Do: "suspend-now", Hidden: []Value{{"id", v.Form.Get("id")}}, Button: "Suspend",
	}}, err
}

func suspendOrganization(v *Request) (Result, error) {
	return setSuspended(v, "true", "%s was suspended.")
}

func resumeOrganization(v *Request) (Result, error) {
	return setSuspended(v, "false", "%s is no longer suspended. Everyone can sign in again.")
}

func setSuspended(v *Request, value, message string) (Result, error) {
	updated, err := runForm(withFormOrganization(v), api.Do.UpdateOrganization, url.Values{"suspended": {value}})
	return Result{Text: message, Args: []any{updated.Name}}, err
}
