package match

import (
	"cmp"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Predict returns the identity that a connection's identity provider would send for a user, for previews. The user's link at
// the connection may be nil; the identity provider's data is then assumed to match the user's record.
func Predict(o *state.Organization, connection *directory.Connection, user *directory.User, link *directory.Link) Identity {
	address := cmp.Or(user.Email(), user.UserName)
	id := Identity{
		ExternalID: user.ExternalID, UserNames: []string{user.UserName}, Name: user.PersonalName(),
		Emails: []string{address}, EmailVerified: true, Domain: EmailDomain(address),
	}
	if link == nil {
		id.IDs = []directory.AccountID{{Source: "unknown", Subject: "unknown:" + string(user.ID)}}
		return id
	}
	if org := o.Record(); !IsOrganizationDomain(org, id.Domain) && len(org.Domains) > 0 {
		id.Domain = org.Domains[0] // the account has signed in before, so it must be in one of the organization's domains
	}
	last := link.WithSource(connection).Account
	id.Qualifier, id.Name = last.Qualifier, cmp.Or(last.Name, id.Name)
	id.Emails[0] = cmp.Or(last.Email, address)
	kind, value, _ := strings.Cut(link.Subject, ":")
	if connection.IsSAML() && last.Source == "" && kind+":" != directory.SubjectID {
		id.NameID = value
		if kind+":" == directory.SubjectAddress && !hasName(user, value) && o.HadName(user.ID, value) {
			id.NameID = address // the identity provider has the user's new address too
			id.Emails[0] = address
		}
		return id
	}
	id.IDs = []directory.AccountID{{Source: last.Source, Subject: link.Subject}}
	if last.Other.Subject != "" {
		id.IDs = append(id.IDs, last.Other)
	}
	id.ExternalID = cmp.Or(ExternalIDAmong(connection, id.IDs), id.ExternalID) // The user may not have the account's ID yet.
	return id
}

// repeatSignIn returns the identity of a linked account that sends the same values again, as far as its link has recorded them.
func repeatSignIn(connection *directory.Connection, link *directory.Link) Identity {
	last, isSAML := link.WithSource(connection).Account, connection.IsSAML()
	id := Identity{Qualifier: last.Qualifier, EmailVerified: true}
	address := last.Email
	if isSAML && last.Source == "" && !strings.HasPrefix(link.Subject, directory.SubjectID) {
		id.NameID = subjectValue(isSAML, link.Subject)
		id.UserNames = []string{id.NameID}
		if isAddress(id.NameID) {
			address = cmp.Or(address, id.NameID)
		}
	} else {
		id.IDs = []directory.AccountID{{Source: last.Source, Subject: link.Subject}}
	}
	if address != "" {
		id.Emails = []string{address}
	}
	if last.Other.Subject != "" {
		id.IDs = append(id.IDs, last.Other)
	}
	id.ExternalID = ExternalIDAmong(connection, id.IDs)
	return id
}

// ExternalIDAmong returns the one of an account's IDs that a sign-in compares with a SCIM user's externalId, or "".
func ExternalIDAmong(connection *directory.Connection, ids []directory.AccountID) (externalID string) {
	isSAML := connection.IsSAML()
	for _, id := range ids { // With OpenID Connect, a second ID such as Entra ID's oid is the one that SCIM sends.
		value := subjectValue(isSAML, id.Subject)
		if !isSAML || (strings.HasPrefix(id.Subject, directory.SubjectID) && len(value) >= MinUniqueID) {
			externalID = value
		}
	}
	return externalID
}
