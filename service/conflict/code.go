package conflict

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Code names the cause of a conflict. Programs depend on codes, so a released code keeps its meaning.
type Code string

// readers maps each code to the operation that reads the existing resource, or to nil if there is no such resource.
var readers = map[Code]*api.Spec{}

func define(code Code, reader *api.Spec) Code {
	readers[code] = reader
	return code
}

// The codes, which docs/reference/api.md explains.
var (
	SlugTaken                    = define("slug_taken", &api.Do.GetOrganization.Spec)
	OrganizationReferenceIDTaken = define("organization_reference_id_taken", &api.Do.GetOrganization.Spec)
	DomainTaken                  = define("domain_taken", &api.Do.GetOrganization.Spec)
	EmailTaken                   = define("email_taken", &api.Do.GetUser.Spec)
	EmailReserved                = define("email_reserved", &api.Do.GetUser.Spec)
	UserReferenceIDTaken         = define("user_reference_id_taken", &api.Do.GetUser.Spec)
	UserDeprovisioned            = define("user_deprovisioned", &api.Do.GetUser.Spec)
	UserRemoved                  = define("user_removed", &api.Do.GetUser.Spec)
	TeamNameTaken                = define("team_name_taken", &api.Do.GetTeam.Spec)
	ConnectionNameTaken          = define("connection_name_taken", &api.Do.GetConnection.Spec)
	ConnectionDomainTaken        = define("connection_domain_taken", &api.Do.GetConnection.Spec)
	ConnectionIDTaken            = define("connection_id_taken", &api.Do.GetConnection.Spec)
	AssertionIssuerTaken         = define("assertion_issuer_taken", &api.Do.GetConnection.Spec)
	AssertionIssuerUnproven      = define("assertion_issuer_unproven", nil)
	ClientTaken                  = define("client_taken", &api.Do.GetConnection.Spec)
	LegacyEntityIDTaken          = define("legacy_entity_id_taken", &api.Do.GetConnection.Spec)
	LegacyRedirectURITaken       = define("legacy_redirect_uri_taken", &api.Do.GetConnection.Spec)
	RequestInProgress            = define("request_in_progress", &api.Do.GetConnectionRequest.Spec)
	ConnectionChanged            = define("connection_changed", nil)
	DescendantsRemain            = define("descendants_remain", nil)
	SharedCallbackUntrusted      = define("shared_callback_untrusted", nil)
)

// Alone returns a conflict that names no existing resource.
func (c Code) Alone() directory.Conflict { return directory.Conflict{Code: string(c)} }

// With returns a conflict with a resource of an organization.
func (c Code) With(org directory.OrganizationID, id string) directory.Conflict {
	return directory.Conflict{Code: string(c), Organization: org, ID: id}
}

// Disclose returns what a caller may learn about a conflict. It names the existing resource only if the caller could
// read that resource (invariant 17).
func Disclose(c directory.Conflict, caller api.Caller) api.Conflict {
	out := api.Conflict{Code: c.Code}
	if reader := readers[Code(c.Code)]; reader != nil && reader.Allows(caller) && caller.CanAccess(string(c.Organization)) {
		out.ExistingID, out.ExistingOrganization = c.ID, string(c.Organization)
	}
	return out
}
