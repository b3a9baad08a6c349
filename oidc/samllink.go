package oidc

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// The subject of a SAML link starts with its kind, because many identity providers send no permanent ID. An address can change,
// and can be given to someone else.
const (
	idSubjectPrefix      = "id:"      // a permanent ID from an attribute
	nameSubjectPrefix    = "name:"    // a NameID that is opaque or a user name
	addressSubjectPrefix = "address:" // a NameID in the form of an email address
)

// findOutdatedLinks returns the links by NameID that SCIM has since contradicted. Keeping them would lock out a renamed user, or
// sign in the new holder of a name or an address as the previous one.
func findOutdatedLinks(o *state.Organization, connection *directory.Connection, id *identity) (outdated []*directory.Link) {
	if id.reassignable == "" {
		return nil
	}
	if _, linked := o.Link(connection.ID, id.issuer, id.subject); linked && id.subject != id.nameSubject {
		return nil // the permanent ID decides
	}
	holder, held := findNameIDHolder(o, connection, id.reassignable)
	if link, ok := o.Link(connection.ID, id.issuer, id.nameSubject); ok {
		user, ok := o.User(link.User)
		if !ok || strings.HasPrefix(link.Subject, nameSubjectPrefix) && id.email != "" && user.Email() == foldASCII(id.email) {
			return nil // a name without a domain can equal another user's by chance, and the address confirms the link
		}
		if held && holder.ID != user.ID || !held && isRenamed(user, id) {
			outdated = append(outdated, link)
		}
	}
	if !held || !holder.Active {
		return outdated
	}
	kind := id.nameSubject[:strings.Index(id.nameSubject, ":")+1]
	byUserName := directory.Fold(id.reassignable) == holder.UserNameKey
	for link := range o.LinksOf(holder.ID) {
		previous, sameKind := strings.CutPrefix(link.Subject, kind)
		// A link by the holder's current user name stays, because a second account may have the holder's email address.
		if link.Connection == connection.ID && link.Subject != id.nameSubject && sameKind &&
			(byUserName || directory.Fold(previous) != holder.UserNameKey) {
			outdated = append(outdated, link)
		}
	}
	return outdated
}

// findNameIDHolder returns the SCIM user whose user name or primary email address is the NameID. An alias does not count,
// because it may be a shared mailbox, or a leaver's address that is forwarded to a colleague.
func findNameIDHolder(o *state.Organization, connection *directory.Connection, nameID string) (*directory.User, bool) {
	if user, ok := findByUserName(o, connection, &identity{usernames: []string{nameID}}); ok {
		return user, true
	}
	user, ok := findByEmail(o, connection, &identity{email: nameID, emailVerified: true})
	return user, ok && user.Source == directory.SourceSCIM && user.Email() == foldASCII(nameID)
}

// isRenamed reports whether SCIM knows a user by none of the names in a sign-in by address. It is false for a deactivated user,
// whose link is what keeps that person out.
func isRenamed(user *directory.User, id *identity) bool {
	isKnown := func(name string) bool {
		key := directory.Fold(name)
		return user.UserNameKey == key || slices.Contains(user.Emails, key)
	}
	return strings.HasPrefix(id.nameSubject, addressSubjectPrefix) && user.Source == directory.SourceSCIM && user.Active &&
		!isKnown(id.email) && !slices.ContainsFunc(id.usernames, isKnown)
}

// keepLinkByNameID lets a user keep a link from before the identity provider started to send a permanent ID. The user would
// otherwise be refused as a second identity.
func keepLinkByNameID(o *state.Organization, connection *directory.Connection, id *identity) {
	if id.nameSubject == "" {
		return
	}
	_, linked := o.Link(connection.ID, id.issuer, id.subject)
	if _, linkedByName := o.Link(connection.ID, id.issuer, id.nameSubject); linkedByName && !linked {
		id.subject = id.nameSubject
	}
}

// keepLinkInOtherCase lets a user keep a link if only the case of a user name in the NameID has changed. The email address must
// confirm the user, because an opaque NameID is case-sensitive.
func keepLinkInOtherCase(o *state.Organization, connection *directory.Connection, id *identity) {
	if id.reassignable == "" || !strings.HasPrefix(id.subject, nameSubjectPrefix) {
		return
	}
	user, found := findByEmail(o, connection, id)
	if _, linked := o.Link(connection.ID, id.issuer, id.subject); linked || !found || user.Email() != foldASCII(id.email) {
		return
	}
	for link := range o.LinksOf(user.ID) {
		if link.Connection == connection.ID && foldASCII(link.Subject) == foldASCII(id.subject) {
			id.subject, id.nameSubject = link.Subject, link.Subject
		}
	}
}
