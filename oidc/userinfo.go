package oidc

import (
	"context"
	"errors"

	"domicile/fsm/directory"
	"domicile/oidc/provider"
)

// userinfoRequest holds the parameters of a UserInfo request.
type userinfoRequest struct {
	meta        *provider.Metadata
	accessToken string
	connection  *directory.Connection
}

// isComplete reports whether the identity has a profile and any groups that the connection expects,
// so that no UserInfo request is needed.
func (id *identity) isComplete() bool {
	return id.hasProfile() && !id.groups.needsUserinfo()
}

// fetchUserinfo calls the UserInfo endpoint (OpenID Connect Core §5.3) to fill in claims that are missing from the ID
// token. It runs at most once per identity. The response must have the same subject as the ID token, and never
// overrides existing values.
func (s *Service) fetchUserinfo(ctx context.Context, id *identity) *Refusal {
	req := id.userinfo
	id.userinfo = nil
	release, ok := s.providers.Provider(id.issuer).TryAcquire()
	if !ok {
		return newRefusal(ReasonProviderBusy, nil)
	}
	defer release()
	body, err := s.providers.FetchUserInfo(ctx, req.meta, req.accessToken)
	if err != nil {
		return newRefusal(ReasonUserinfo, err)
	}
	claims, err := parseClaims(body)
	if err != nil {
		return newRefusal(ReasonUserinfo, &tokenError{size: len(body), cause: err})
	}
	if subject, ok := claims.stringClaim("sub"); !ok || subject != id.subject {
		return newRefusal(ReasonUserinfoSubject, errors.New("the UserInfo subject does not match the ID token's subject"))
	}
	s.test.recordClaims(claims)
	id.readProfile(claims, providerProfile(req.connection))
	id.groups = id.groups.withUserinfo(readGroupClaim(req.connection, claims))
	return nil
}
