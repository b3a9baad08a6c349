package oauth

import (
	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// clientOf authenticates a client.
func clientOf(view *state.View, r *authserver.Request) (*directory.SCIMClient, error) {
	id, secret, err := r.Client()
	switch {
	case err != nil:
		return nil, err
	case id == "" || secret == "":
		return nil, authserver.Refuse(authserver.CodeInvalidClient, "send the client's id and secret, by HTTP Basic or as client_id and client_secret")
	}
	client, ok := view.SCIMClient(directory.SCIMClientID(id))
	if !ok || !seal.EqualHash(client.SecretHash, seal.HashToken(secret)) {
		return nil, authserver.ErrClient()
	}
	return client, nil
}

// served tells why no token of the organization would be of use, or nil. A paused organization gets tokens: its IdP is to
// come back later, not to fail.
func served(view *state.View, org directory.OrganizationID) *authserver.Error {
	d, ok := view.Organization(org)
	if !ok {
		return authserver.Refuse(authserver.CodeUnauthorizedClient, "the organization is gone")
	}
	o := d.Record()
	switch view.Settings().BarOf(o) { // a pause is no reason: tokens are good again after it
	case directory.BarState:
		return authserver.Refuse(authserver.CodeUnauthorizedClient, "SCIM is not active for this organization: it is %s", o.SCIM)
	case directory.BarPlan:
		return authserver.Refuse(authserver.CodeUnauthorizedClient, "the organization's plan does not include SCIM")
	}
	return nil
}
