package admin

import (
	"domicile/admin/ledger"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Bound implements api.Runner. Every caller's permission is checked here, whether it is the API, a page or a background job. Errors:
// KindForbidden, and KindNotFound for organizations that are not the caller's.
func (s *Service) Bound(operation api.Row, at api.At) (api.Bound, error) {
	if err := Allow(at, operation.Need); err != nil {
		return api.Bound{}, err
	}
	return s.operations[operation.ID], nil
}

// Allow refuses callers that may not do what has this need. Operations ask it themselves; somebody who has a request to read first may
// ask it before.
func Allow(at api.At, need api.Need) error {
	region := at.Organization == ""
	listsOrganizations := region && need.Right == "organizations:read" // and leaves out what a key is not for
	switch {
	case region && at.Caller.Organization != "":
		return onlyOperator()
	case region && len(at.Organizations) > 0 && !listsOrganizations:
		return directory.Errorf(directory.KindForbidden, "", "this key is limited to some organizations, and this is about the region")
	case !region && !at.ActsIn(at.Organization), region && at.Authority != api.Operator:
		return ledger.OrganizationNotFound(directory.OrganizationID(at.Organization))
	case at.May(need):
		return nil
	case at.Authority.May(need.Least) && at.Guest:
		return directory.Errorf(directory.KindForbidden, "", "you cannot do this with a setup link: ask an owner of the organization")
	case at.Authority.May(need.Least):
		return directory.Errorf(directory.KindForbidden, "", "this key has not the right %s", need.Right)
	case at.Authority == api.BreakGlass && api.Owner.May(need.Least):
		return directory.Errorf(directory.KindForbidden, "", "a break-glass session may change the settings of sign-in only")
	case need.Least == api.Administrator:
		return directory.Errorf(directory.KindForbidden, "", "only the organization's owners and administrators may do this")
	case api.Owner.May(need.Least):
		return directory.Errorf(directory.KindForbidden, "", "only the organization's owners may do this")
	default:
		return onlyOperator()
	}
}

func onlyOperator() error {
	return directory.Errorf(directory.KindForbidden, "", "only the operator of the service may do this")
}
