package oidc

import (
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"domicile/fsm/directory"
	"domicile/internal/idp"
)

// identity describes an end user whom an identity provider has authenticated.
type identity struct {
	issuer, subject string
	external        string // the IdP's immutable user ID, if any
	usernames       []string
	name            string // display name, if any
	email           string
	emailVerified   bool // the IdP reports the email address as verified, or all of this IdP's email addresses are trusted
	emailUnverified bool // the IdP explicitly reports the email address as unverified
	// domain is the domain of the organization that owns the account. It is set only if all of the IdP's customers
	// share one issuer.
	domain   string
	shared   bool   // the issuer is shared by all customers of the IdP
	token    string // raw ID token for id_token_hint; empty if the IdP has no logout endpoint
	signed   signingInfo
	measures string // numeric diagnostics for the sign-in log; see directory.SignIn
	// userinfo is a pending request for additional claims. It is nil if the request is unnecessary, is impossible or
	// has already been sent.
	userinfo *userinfoRequest
	groups   groupList

	// These fields are set only for SAML.
	nameSubject     string // the subject that the NameID alone would give
	reassignable    string // the NameID, if the identity provider can give it to someone else
	assertion       directory.Hash
	assertionExpiry time.Time

	authentication
}

// providerProfile returns the description of a connection's identity provider from package idp, merged with the
// connection's settings.
func providerProfile(connection *directory.Connection) *idp.Provider {
	if connection.IsSAML() {
		return new(idp.Provider) // the descriptions are about claims, which SAML does not have
	}
	profile := *idp.ByIssuer(connection.Issuer)
	profile.Authoritative = profile.Authoritative || connection.Authoritative
	return &profile
}

// authentication holds the ID token claims that describe how and when the user authenticated.
type authentication struct {
	sid           string   // session ID at the identity provider
	methods       []string // amr claim (authentication methods)
	context       string   // acr claim (authentication context class)
	authTime      int64    // auth_time in Unix seconds; 0 if absent
	sessionExpiry int64    // latest time at which the IdP session ends (session_expiry claim), in Unix seconds; 0 if absent
}

func authenticationFromClaims(claims claimSet) authentication {
	var a authentication
	if sid, ok := claims.stringClaim("sid"); ok && len(sid) <= directory.MaxSessionText {
		a.sid = sid // an overlong sid is ignored, because a truncated one would match no session
	}
	a.methods = claims.stringListClaim("amr")
	a.context, _ = claims.stringClaim("acr")
	a.authTime, _ = claims.numericDate("auth_time")
	a.sessionExpiry, _ = claims.numericDate("session_expiry")
	return a
}

// identityFromClaims builds an identity from the claims of a verified ID token.
func identityFromClaims(claims claimSet, p *idp.Provider) identity {
	id := identity{authentication: authenticationFromClaims(claims)}
	id.issuer, _ = claims.stringClaim("iss")
	id.subject, _ = claims.stringClaim("sub")
	id.external, _ = claims.stringClaim(p.Immutable)
	if p.DomainClaim != "" {
		id.shared = true
		id.domain, _ = claims.stringClaim(p.DomainClaim)
	}
	id.readNameClaims(claims)
	id.readEmail(claims, p)
	return id
}

func (id *identity) readNameClaims(claims claimSet) {
	for _, name := range []string{"preferred_username", "upn"} {
		if value, ok := claims.stringClaim(name); ok && value != "" {
			id.usernames = append(id.usernames, value)
		}
	}
	if id.name == "" {
		id.name, _ = claims.stringClaim("name")
	}
}

// readEmail sets the email address and its verification status. Both always come from the same set of claims.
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
	id.emailUnverified = present && !verified
}

// accountName returns the email address or username by which the user knows the account, or "" if there is none. The
// identity provider chooses these values, so anything that could pass for a sentence of ours is skipped.
func (id *identity) accountName() string {
	isUnfit := func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }
	for _, name := range append([]string{id.email}, id.usernames...) {
		if name != "" && len(name) <= maxHint && !strings.ContainsFunc(name, isUnfit) {
			return name
		}
	}
	return ""
}

// emailDomain returns the case-folded domain of an email address. It returns "" if the address is too long or if
// Unicode normalization would change it. The normalization check rejects look-alikes of @ and of ordinary letters.
func emailDomain(address string) string {
	address = strings.TrimSpace(address)
	if len(address) > maxHint || !norm.NFKC.IsNormalString(address) {
		return ""
	}
	return directory.EmailDomain(address)
}

// hasProfile reports whether the identity has an email address and a user name.
func (id *identity) hasProfile() bool { return id.email != "" && len(id.usernames) > 0 }

// readProfile reads the names and the email address that the identity does not have yet.
func (id *identity) readProfile(claims claimSet, p *idp.Provider) {
	if len(id.usernames) == 0 {
		id.readNameClaims(claims)
	}
	if id.email == "" {
		id.readEmail(claims, p)
	}
}
