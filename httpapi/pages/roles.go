package pages

import (
	"domicile/internal/api"
)

var rolePages = []Page{
	{Path: "/roles", Title: "Roles", File: "roles", For: api.Do.ListRoles, Show: regionRoles, Acts: map[string]Act{
		"create": createRole,
		"save":   submit(api.Do.UpdateRole, Done{Text: "The role was updated."}, "id"),
		"delete": press(api.Do.DeleteRole, Done{Text: "The role was deleted."}, "id"),
	}},
}

func regionRoles(v *Visit) (any, error) { return ask(v, api.Do.ListRoles, api.None{}) }

func createRole(v *Visit) (Done, error) {
	made, err := askWith(v, api.Do.CreateRole, v.Form)
	return Done{Text: "The role %s was created.", About: []any{made.Name}}, err
}
