package oidc

import (
	"context"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Global Token Revocation (draft-parecki-oauth-global-token-revocation), as Okta's Universal Logout sends it.
//
// What Okta documents: the caller authenticates with a JWT of type global-token-revocation+jwt, signed with the key of its
// ID tokens, with jti, iss (that of ID tokens), sub (our client id), aud (the address of this endpoint), exp (5 minutes
// ahead), nbf (5 minutes ago) and iat; subjects come in the formats email (the default) and iss_sub. The name of the
// subject's member differs: sub_id in the draft, subject in the draft's first versions and in Okta's own examples, so both
// are read. What is not documented: whether a retry carries a new JWT (we insist on it), and which issuer iss_sub names
// where the application is provisioned by SCIM (we know the connection's only). Nothing of it was seen from a live tenant.
// Of what others send we know the draft alone, which leaves authentication open; sub is compared where it is there.
const (
	revocationType          = "global-token-revocation+jwt"
	revocationTokenLifetime = 10 * time.Minute // of the caller's JWT, in both directions
)

// subjectID names a person (RFC 9493 §3.2).
type subjectID struct {
	format        string
	issuer, value string
}

// The formats that we know, and how long their values may be.
const (
	formatIssuerSubject = "iss_sub"
	formatEmail         = "email"
	formatOpaque        = "opaque"
)

// RevokeUser ends all sessions of a user of the connection's organization, at its provider's request. The token authenticates the caller, and the
// body is the JSON request. The error is a *Refusal: ReasonRequest for a malformed request; ReasonTokenIssuer and ReasonTokenAudience for a valid
// token with another purpose; ReasonSubjectUnknown; ReasonSubjectProtected; one of ClassUnavailable, ReasonProviderDown or ReasonProviderUnreadable
// if the request can be retried; and any other for an invalid token.
func (s *Service) RevokeUser(ctx context.Context, id directory.ConnectionID, token string, body []byte) error {
	return s.reportLogout(ctx, logoutRevocation, id, s.revokeUser(ctx, id, token, body))
}

func (s *Service) revokeUser(ctx context.Context, id directory.ConnectionID, token string, body []byte) *Refusal {
	o, connection, refusal := s.enabledConnection(ctx, id)
	if refusal != nil {
		return refusal
	}
	claims, _, refusal := s.verifyProviderJWT(ctx, connection, token, revocationType)
	if refusal != nil {
		return refusal
	}
	tokenID, expires, reason := validateRevocationClaims(claims, s.deps.Now(), connection, s.deps.Region.RevocationURI(connection.ID))
	if reason != "" {
		return refuse(reason, nil)
	}
	subject, ok := parseSubject(body)
	if !ok {
		return refuse(ReasonRequest, nil)
	}
	user, reason := subject.findUser(o, connection)
	if reason != "" {
		return refuse(reason, nil)
	}
	refusal = s.endSessions(ctx, connection, &command.EndSessions{
		User: user.ID, Cause: "provider revocation",
		Once:       replayKey(revocationType, connection.ID, tokenID),
		OnceExpiry: replayKeyExpiry(expires),
	})
	return s.allowRetry(ctx, id, refusal, func(o *state.Organization) bool {
		for range o.SessionsOf(user.Number) {
			return false
		}
		return true
	})
}

// validateRevocationClaims returns the token's id and end, and the reason why its claims are not acceptable, empty if they are.
func validateRevocationClaims(claims claimSet, now time.Time, connection *directory.Connection, audience string) (id string, expires time.Time, reason Reason) {
	for _, forbidden := range []string{"nonce", "at_hash", "c_hash", "events"} {
		if claims.has(forbidden) {
			return "", expires, ReasonTokenType // an ID token or a logout token
		}
	}
	if _, ok := issuedWithin(claims, now, revocationTokenLifetime+clockDrift); !ok || !isUnexpired(claims, now) {
		return "", expires, ReasonTokenTime
	}
	seconds, _ := claims.numericDate("exp")
	if expires = time.Unix(seconds, 0); expires.After(now.Add(revocationTokenLifetime + clockDrift)) {
		return "", expires, ReasonTokenTime
	}
	id, ok := identifierClaim(claims, "jti", maxTokenID)
	if !ok {
		return "", expires, ReasonTokenClaims
	}
	if !issuedBy(claims, connection.Issuer) {
		return "", expires, ReasonTokenIssuer
	}
	if client, _ := claims.stringClaim("sub"); !hasOnlyAudience(claims, audience) || claims.has("sub") && client != connection.ClientID {
		return "", expires, ReasonTokenAudience
	}
	return id, expires, ""
}

// parseSubject reads the request: one subject identifier with the members of its format and no others.
func parseSubject(body []byte) (subjectID, bool) {
	request, err := parseClaims(body)
	if err != nil || request.has("sub_id") == request.has("subject") {
		return subjectID{}, false
	}
	raw := request["sub_id"]
	if raw == nil {
		raw = request["subject"]
	}
	members, err := parseClaims(raw)
	if err != nil {
		return subjectID{}, false
	}
	format, _ := members.stringClaim("format")
	subject := subjectID{format: format}
	wantMembers := 2
	var ok bool
	switch format {
	case formatIssuerSubject:
		wantMembers = 3
		subject.issuer, ok = identifierClaim(members, "iss", directory.MaxIssuer)
		if ok {
			subject.value, ok = identifierClaim(members, "sub", maxSubject)
		}
	case formatEmail:
		subject.value, ok = identifierClaim(members, "email", maxHint)
	case formatOpaque:
		subject.value, ok = identifierClaim(members, "id", maxSubject)
	}
	return subject, ok && len(members) == wantMembers
}

// findUser looks for the person in the connection's organization, only among the users that its provider is responsible for.
func (s *subjectID) findUser(o *state.Organization, connection *directory.Connection) (*directory.User, Reason) {
	if s.format == formatEmail {
		return findSubjectByEmail(o, connection, directory.Fold(strings.TrimSpace(s.value)))
	}
	if s.format == formatIssuerSubject && s.issuer != connection.Issuer {
		return nil, ReasonSubjectUnknown
	}
	if link, ok := o.Link(connection.ID, connection.Issuer, s.value); ok {
		if user, ok := o.User(link.User); ok {
			return user, ""
		}
	}
	if s.format == formatOpaque {
		if user, ok := findByExternalID(o, s.value); ok {
			return user, ""
		}
	}
	return nil, ReasonSubjectUnknown
}

// findSubjectByEmail finds the one user with an address as userName or primary e-mail. Several matches are ambiguous.
func findSubjectByEmail(o *state.Organization, connection *directory.Connection, address string) (*directory.User, Reason) {
	isManaged := func(user *directory.User) bool {
		return user.Source == directory.SourceSCIM && !belongsToOtherConnection(o, connection, address) || hasLinkOnConnection(o, connection, user)
	}
	if user, ok := o.UserByName(address); ok && isManaged(user) {
		return user, ""
	}
	var found *directory.User
	for user := range o.UsersByEmail(address) {
		if directory.Fold(user.Email()) != address || !isManaged(user) {
			continue
		}
		if found != nil {
			return nil, ReasonSubjectProtected
		}
		found = user
	}
	switch {
	case found != nil:
		return found, ""
	case address == o.Record().RootEmail:
		return nil, ReasonSubjectProtected // signs in without the provider, which has no say
	default:
		return nil, ReasonSubjectUnknown
	}
}
