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
	signed          signature
	measures        string    // see directory.SignIn
	more            *userinfo // source of further claims; nil: none, or already asked

	authentication
}

// userinfo holds the parameters of a userinfo request.
type userinfo struct {
	meta        *provider.Metadata
	accessToken string
	profile     *idp.Provider
}

// profileOf returns the peculiarities of a connection's provider, combined with the owner's settings.
func profileOf(connection *directory.Connection) *idp.Provider {
	profile := *idp.Of(connection.Issuer)
	profile.Authoritative = profile.Authoritative || connection.Authoritative
	return &profile
}

// authentication is what an ID token says about how and when the person authenticated.
type authentication struct {
	sid     string   // the provider's own name of its session
	methods []string // amr
	context string   // acr
	at      int64    // auth_time, unix seconds; 0: absent
	ends    int64    // session_expiry: the latest end of the provider's session, unix seconds; 0: absent
}

func authenticationOf(claims claimSet) authentication {
	var a authentication
	if sid, ok := claims.text("sid"); ok && len(sid) <= directory.MaxSessionText {
		a.sid = sid // a longer one would be cut, and name no session
	}
	a.methods = claims.texts("amr")
	a.context, _ = claims.text("acr")
	a.at, _ = claims.seconds("auth_time")
	a.ends, _ = claims.seconds("session_expiry")
	return a
}

// identityOf reads a verified ID token.
func identityOf(claims claimSet, p *idp.Provider) identity {
	id := identity{authentication: authenticationOf(claims)}
	id.issuer, _ = claims.text("iss")
	id.subject, _ = claims.text("sub")
	id.external, _ = claims.text(p.Immutable)
	if p.DomainClaim != "" {
		id.shared = true
		id.domain, _ = claims.text(p.DomainClaim)
	}
	id.readNames(claims)
	id.readEmail(claims, p)
	return id
}

func (id *identity) readNames(claims claimSet) {
	for _, name := range []string{"preferred_username", "upn"} {
		if value, ok := claims.text(name); ok && value != "" {
			id.usernames = append(id.usernames, value)
		}
	}
	if id.name == "" {
		id.name, _ = claims.text("name")
	}
}

// readEmail takes the address and its verification status from the same document.
func (id *identity) readEmail(claims claimSet, p *idp.Provider) {
	address, ok := claims.text("email")
	if !ok || address == "" {
		return
	}
	verified, said := claims.truth("email_verified")
	if !said && p.VerifiedClaim != "" {
		verified, said = claims.truth(p.VerifiedClaim)
	}
	id.email = address
	id.emailVerified = verified || (!said && p.Authoritative)
	id.emailDenied = said && !verified
}

// complete reports whether userinfo has nothing to add.
func (id *identity) complete() bool { return id.email != "" && len(id.usernames) > 0 }

// askUserinfo adds what the ID token left out (Core §5.3), once. The answer must be about the same subject; it overrides nothing.
func (s *Service) askUserinfo(ctx context.Context, id *identity) *Refusal {
	from := id.more
	id.more = nil
	leave, ok := s.providers.Of(id.issuer).Enter()
	if !ok {
		return refuse(ReasonProviderBusy, nil)
	}
	defer leave()
	body, err := s.providers.Userinfo(ctx, from.meta, from.accessToken)
	if err != nil {
		return refuse(ReasonUserinfo, err)
	}
	claims, err := parseClaims(body)
	if err != nil {
		return refuse(ReasonUserinfo, &tokenError{size: len(body), cause: err})
	}
	if subject, ok := claims.text("sub"); !ok || subject != id.subject {
		return refuse(ReasonUserinfoSubject, errors.New("userinfo is about somebody else"))
	}
	s.trial.saw(claims)
	if len(id.usernames) == 0 {
		id.readNames(claims)
	}
	if id.email == "" {
		id.readEmail(claims, from.profile)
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
