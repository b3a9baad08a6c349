package oidc

import (
	"context"
	"errors"
	"strings"

	"golang.org/x/text/unicode/norm"

	"domicile/fsm/directory"
	"domicile/internal/idp"
	"domicile/oidc/provider"
)

// identity is the person that a provider has authenticated.
type identity struct {
	issuer, subject string
	external        string // the provider's own immutable id, empty if there is none
	usernames       []string
	name            string // the person's name; empty if there is none
	email           string
	emailVerified   bool   // by what the provider says, or because it is authoritative for its people's addresses
	emailDenied     bool   // the provider says that the address is not verified
	domain          string // with shared providers: the organization's domain, else empty
	shared          bool   // every account in the world has this issuer
	token           string // the ID token, where the provider takes it as a hint when the person signs out; else empty
	signed          signingInfo
	measures        string           // see directory.SignIn
	userinfo        *userinfoRequest // source of further claims; nil: none, or already asked

	authentication
}

// userinfoRequest holds the parameters of a userinfo request.
type userinfoRequest struct {
	meta        *provider.Metadata
	accessToken string
	profile     *idp.Provider
}

// providerProfile returns the peculiarities of a connection's provider, combined with the owner's settings.
func providerProfile(connection *directory.Connection) *idp.Provider {
	profile := *idp.ByIssuer(connection.Issuer)
	profile.Authoritative = profile.Authoritative || connection.Authoritative
	return &profile
}

// authentication is what an ID token says about how and when the person authenticated.
type authentication struct {
	sid           string   // the provider's own name of its session
	methods       []string // amr
	context       string   // acr
	authTime      int64    // auth_time, unix seconds; 0: absent
	sessionExpiry int64    // session_expiry: the latest end of the provider's session, unix seconds; 0: absent
}

func authenticationFromClaims(claims claimSet) authentication {
	var a authentication
	if sid, ok := claims.stringClaim("sid"); ok && len(sid) <= directory.MaxSessionText {
		a.sid = sid // a longer one would be cut, and name no session
	}
	a.methods = claims.stringList("amr")
	a.context, _ = claims.stringClaim("acr")
	a.authTime, _ = claims.numericDate("auth_time")
	a.sessionExpiry, _ = claims.numericDate("session_expiry")
	return a
}

// identityFromClaims reads a verified ID token.
func identityFromClaims(claims claimSet, p *idp.Provider) identity {
	id := identity{authentication: authenticationFromClaims(claims)}
	id.issuer, _ = claims.stringClaim("iss")
	id.subject, _ = claims.stringClaim("sub")
	id.external, _ = claims.stringClaim(p.Immutable)
	if p.DomainClaim != "" {
		id.shared = true
		id.domain, _ = claims.stringClaim(p.DomainClaim)
	}
	id.readNames(claims)
	id.readEmail(claims, p)
	return id
}

func (id *identity) readNames(claims claimSet) {
	for _, name := range []string{"preferred_username", "upn"} {
		if value, ok := claims.stringClaim(name); ok && value != "" {
			id.usernames = append(id.usernames, value)
		}
	}
	if id.name == "" {
		id.name, _ = claims.stringClaim("name")
	}
}

// readEmail takes the address and its verification status from the same document.
func (id *identity) readEmail(claims claimSet, p *idp.Provider) {
	address, ok := claims.stringClaim("email")
	if !ok || address == "" {
		return
	}
	verified, present := claims.boolClaim("email_verified")
	if !present && p.VerifiedClaim != "" {
		verified, present = claims.boolClaim(p.VerifiedClaim)
	}
	id.email = address
	id.emailVerified = verified || (!present && p.Authoritative)
	id.emailDenied = present && !verified
}

// isComplete reports whether userinfo has nothing to add.
func (id *identity) isComplete() bool { return id.email != "" && len(id.usernames) > 0 }

// fetchUserinfo adds what the ID token left out (Core §5.3), once. The answer must be about the same subject; it overrides nothing.
func (s *Service) fetchUserinfo(ctx context.Context, id *identity) *Refusal {
	req := id.userinfo
	id.userinfo = nil
	release, ok := s.providers.Provider(id.issuer).TryAcquire()
	if !ok {
		return refuse(ReasonProviderBusy, nil)
	}
	defer release()
	body, err := s.providers.Userinfo(ctx, req.meta, req.accessToken)
	if err != nil {
		return refuse(ReasonUserinfo, err)
	}
	claims, err := parseClaims(body)
	if err != nil {
		return refuse(ReasonUserinfo, &tokenError{size: len(body), cause: err})
	}
	if subject, ok := claims.stringClaim("sub"); !ok || subject != id.subject {
		return refuse(ReasonUserinfoSubject, errors.New("userinfo is about somebody else"))
	}
	s.test.recordClaims(claims)
	if len(id.usernames) == 0 {
		id.readNames(claims)
	}
	if id.email == "" {
		id.readEmail(claims, req.profile)
	}
	return nil
}

// emailDomain returns the folded domain of an address, empty unless the address is one that reads the same before and after
// Unicode normalization: no look-alike of @ or of a letter.
func emailDomain(address string) string {
	address = strings.TrimSpace(address)
	if len(address) > maxHint || !norm.NFKC.IsNormalString(address) {
		return ""
	}
	return directory.EmailDomain(address)
}
