package api

import "time"

// RoleOperations are the operations on the region's custom roles.
type RoleOperations struct {
	CreateRole Operation[NewRole, Role]           `call:"POST /roles" may:"operator teams:write" doc:"Add a role that counts in your applications" is:"made refuses=409" more:"People have it beside owner, administrator or member."`
	ListRoles  Operation[None, Roles]             `call:"GET /roles" may:"operator teams:read" doc:"List the roles that were added"`
	GetRole    Operation[None, Role]              `call:"GET /roles/:role" may:"operator teams:read" doc:"Get a role"`
	UpdateRole Operation[Patch[RoleFields], Role] `call:"PATCH /roles/:role" may:"operator teams:write" doc:"Change a role"`
	DeleteRole Operation[None, None]              `call:"DELETE /roles/:role" may:"operator teams:write" doc:"Delete a role that nobody has" is:"refuses=409" more:"Refused while somebody has it, or a group leads to it."`
}

// RoleFields holds the editable fields of a custom role.
type RoleFields struct {
	Name        string `json:"name" is:"required length=200 text=name" flag:"name" usage:"what to call it"`
	Description string `json:"description" is:"length=300 text=prose" flag:"description" usage:"what somebody with this role may do"`
}

// NewRole is a request to add a custom role to the region.
type NewRole struct {
	ID string `json:"id" is:"required length=63 text=word" flag:"id" usage:"what applications call it" doc:"What applications call it: lower-case letters, digits, inner hyphens. It never changes."`
	RoleFields
}

// Role is a custom role that users can have in addition to owner, administrator or member.
type Role struct {
	ID string `json:"id"`
	RoleFields
	Created  time.Time `json:"created_at"`
	Modified time.Time `json:"updated_at"`
}

// Roles lists the region's roles.
type Roles struct {
	Roles []Role `json:"roles"`
}
