package oidc

import (
	"cmp"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/saml"
)

// minExternalID is the shortest SAML identifier that is compared with the external IDs from SCIM. A shorter one, such as an
// employee number, could equal an unrelated ID by chance.
const minExternalID = 16

// identityFromProfile builds an identity from a verified assertion. SAML cannot mark an email address as verified, so the
// address counts wherever the connection is authoritative.
func identityFromProfile(connection *directory.Connection, p *saml.Profile) identity {
	id := identity{
		issuer: connection.Issuer, usernames: p.UserNames, name: p.Name.Value, email: p.Email.Value, emailVerified: true,
	}
	switch {
	case p.NameIDIsAddress:
		id.nameSubject = addressSubjectPrefix + foldASCII(p.NameID)
	case p.NameID != "":
		id.nameSubject = nameSubjectPrefix + p.NameID
	}
	if !p.NameIDIsPermanent {
		id.reassignable = p.NameID
	}
	if value := p.ID.Value; strings.Contains(value, "@") {
		id.subject = idSubjectPrefix + foldASCII(value)
	} else if value != "" {
		id.subject = idSubjectPrefix + value
	}
	id.subject = cmp.Or(id.subject, id.nameSubject)
	if len(p.ID.Value) >= minExternalID {
		id.external = p.ID.Value
	}
	return id
}

// foldASCII converts only ASCII letters to lowercase, so that a look-alike never equals another user's address.
func foldASCII(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' {
			return r - 'A' + 'a'
		}
		return r
	}, text)
}

// hasOversizedID reports whether one of the identity's identifiers is too long to be stored in a link.
func (id *identity) hasOversizedID() bool {
	return max(len(id.subject), len(id.nameSubject)) > maxSubject
}
