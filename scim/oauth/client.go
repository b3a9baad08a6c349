package oauth

import (
	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// authenticateClient verifies the client ID and secret of a request, and returns the client.
func authenticateClient(view *state.View, r *authserver.Request, now directory.Time) (*directory.SCIMClient, error) {
	id, secret, err := r.ClientCredentials()
	switch {
	case err != nil:
		return nil, err
	case id == "" || secret == "":
		return nil, authserver.NewError(authserver.CodeInvalidClient,
			"send the client ID and secret either with HTTP Basic authentication or in the client_id and client_secret parameters")
	}
	client, ok := view.SCIMClient(directory.SCIMClientID(id))
	if !ok {
		return nil, authserver.NewInvalidClientError()
	}
	hash := seal.HashToken(secret)
	for _, known := range client.Secrets() {
		switch {
		case !seal.EqualHash(known.Hash, hash):
		case known.IsValid(now):
			return client, nil
		default:
			return nil, authserver.NewError(authserver.CodeInvalidClient, "the client secret has expired; rotate it in the console")
		}
	}
	return nil, authserver.NewInvalidClientError()
}

// recordRejectedClient records a token request whose client could not be authenticated.
func (s *Service) recordRejectedClient(view *state.View, r *authserver.Request) {
	id, secret, _ := r.ClientCredentials()
	hash := seal.HashToken(secret)
	var org directory.OrganizationID
	if client, ok := view.SCIMClient(directory.SCIMClientID(id)); ok {
		org = client.Organization
	}
	for retired := range view.RetiredCredentialsByHash(hash) {
		if retired.ID == id {
			org = retired.Organization
		}
	}
	s.Recorder.RecordRejection(view, org, hash)
}

// checkSCIMEnabled returns an error if the organization cannot use SCIM, because a token would then be useless. Tokens
// are still issued while SCIM is paused, so that the identity provider retries later instead of failing.
func checkSCIMEnabled(view *state.View, org directory.OrganizationID) *authserver.Error {
	d, ok := view.Organization(org)
	if !ok {
		return authserver.NewError(authserver.CodeUnauthorizedClient, "the organization no longer exists")
	}
	o := d.Record()
	switch view.Settings().SCIMBlockReasonFor(o) { // paused SCIM is not an error, because the tokens will work once it resumes
	case directory.SCIMBlockedByState:
		return authserver.NewError(authserver.CodeUnauthorizedClient,
			"SCIM is not active for this organization (status: %s)", o.SCIM)
	case directory.SCIMBlockedByPlan:
		return authserver.NewError(authserver.CodeUnauthorizedClient, "the organization's plan does not include SCIM")
	}
	return nil
}
