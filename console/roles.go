package console

import (
	"domicile/internal/api"
)

var rolePages = []Page{{
	Path: "/roles", Title: "Roles", Section: sectionApplications, File: "roles", Requires: api.Do.ListRoles.Spec,
	Guide: "docs/reference/teams.md#assignments-and-roles",
	Show:  showRoles, Actions: map[string]Button{
		"create": {api.Do.CreateRole.Spec, createRole},
		"save":   newFormButton(api.Do.UpdateRole, Result{Text: "The role was updated."}, "id"),
		"delete": {api.Do.DeleteRole.Spec, deleteRole},
	},
}}

func showRoles(req *Request) (any, error) { return runOp(req, api.Do.ListRoles, api.None{}) }

func createRole(req *Request) (Result, error) {
	role, err := runOpWithForm(req, api.Do.CreateRole, req.Form)
	return Result{Text: "The role %s was created.", Args: []any{role.Name}}, err
}

var deleteRole = withConfirmation(confirmPrompt{
	Title: "Delete the role “%s”?", Text: "A role can be deleted only if no organization uses it.", Button: "Delete",
}, newButtonAction(api.Do.DeleteRole, Result{Text: "The role was deleted."}, "id"))
