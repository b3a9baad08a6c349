package match

import (
	"cmp"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Predict returns the identity that a connection's identity provider would send for a user, for previews. The user's link at
// the connection may be nil. Names and addresses that no link has recorded are assumed to match the user's record.
func Predict(o *state.Organization, connection *directory.Connection, user *directory.User, link *directory.Link) Identity {
	address := cmp.Or(user.Email(), user.UserName)
	id := Identity{
		IDs: []directory.AccountID{{Source: "unknown", Subject: "unknown:" + string(user.ID)}}, ExternalID: user.ExternalID, EmailVerified: true,
	}
	domain, last := EmailDomain(address), directory.Account{}
	if link != nil {
		id, last = repeatSignIn(connection, link), link.Account
		if org := o.Record(); !IsOrganizationDomain(org, domain) && len(org.Domains) > 0 {
			domain = org.Domains[0] // The account has signed in before, so it must be in one of the organization's domains.
		}
	}
	id.Name, id.Emails, id.Domain = cmp.Or(last.Name, user.PersonalName()), []string{cmp.Or(last.Email, address)}, domain
	if id.UserNames == nil {
		id.UserNames = []string{user.UserName}
	}
	if isAddress(id.NameID) && !hasName(user, id.NameID) && o.HadName(user.ID, id.NameID) {
		id.NameID, id.UserNames[0], id.Emails[0] = address, address, address // The identity provider has the new address too.
	}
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
