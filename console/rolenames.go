package console

import (
	"cmp"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// customRoleNames is the list of custom roles as a request has read it. A copy of the request may be for another organization.
type customRoleNames struct {
	organization string
	byID         map[string]string // nil until the roles have been read
}

// CustomRoleNames returns the names of the custom roles by ID, or none if the caller may not list them.
func (req *Request) CustomRoleNames() map[string]string {
	if req.roleNames.byID != nil && req.roleNames.organization == req.Organization.ID {
		return req.roleNames.byID
	}
	list := api.Do.ListRolesToGive
	if req.Organization.ID == "" {
		list = api.Do.ListRoles
	}
	custom, _ := runOpIfAllowed(req, list, api.None{})
	names := make(map[string]string, len(custom.Roles))
	for _, role := range custom.Roles {
		names[role.ID] = role.Name
	}
	req.roleNames = customRoleNames{req.Organization.ID, names}
	return names
}

// formatRole returns the name of a built-in or custom role, or else its ID.
func (req *Request) formatRole(id string) string {
	if id == "" || directory.RoleID(id).Rank() > 0 {
		return req.Language.FormatRole(id)
	}
	return cmp.Or(req.CustomRoleNames()[id], id)
}
