package match

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// This file compares the account with stored links.

func (m *matcher) isPermanent(subject string) bool {
	return slices.ContainsFunc(m.id.IDs, func(id directory.AccountID) bool { return id.Subject == subject })
}

// findRetiredLinks returns the retired links that have one of the account's permanent IDs, from the same issuer and source.
func (m *matcher) findRetiredLinks() (found []*directory.RetiredLink) {
	for _, id := range m.id.IDs {
		found = append(found, m.o.RetiredLinksBySubject(m.connection.Issuer, id.Subject)...)
	}
	return slices.DeleteFunc(found, func(retired *directory.RetiredLink) bool { return !m.sharesID(&retired.Link) })
}

// sharesID reports whether a link at the connection's issuer has one of the account's permanent IDs.
func (m *matcher) sharesID(link *directory.Link) bool {
	return slices.ContainsFunc(m.id.IDs, func(id directory.AccountID) bool {
		if !link.Account.Recorded {
			mayBeAnyClaim := !m.connection.IsSAML() && link.IsUnusedImport() // A file can have Entra ID's oid in place of sub.
			return id.Subject == link.Subject && (mayBeAnyClaim || m.hasSource(link, id))
		}
		return link.HasID(id) && (id.Source != directory.SourceNameID || link.Account.Qualifier == m.id.Qualifier)
	})
}

// comparableIDs returns the account's permanent IDs that come from the same claim or attribute as one of the link's.
func (m *matcher) comparableIDs(link *directory.Link) []directory.AccountID {
	return slices.DeleteFunc(slices.Clone(m.id.IDs), func(id directory.AccountID) bool {
		return id.Source != link.Account.Other.Source && !m.hasSource(link, id)
	})
}

// isOtherID reports whether a link at the connection is known to be another account's.
func (m *matcher) isOtherID(link *directory.Link) bool {
	link = link.WithSource(m.connection)
	return !m.sharesID(link) && len(m.comparableIDs(link)) > 0
}

// hasSource reports whether a link's subject came from the same claim or attribute as the given ID. For a link from before
// v0.41, the source is inferred.
func (m *matcher) hasSource(link *directory.Link, id directory.AccountID) bool {
	source := link.Account.Source
	switch {
	case link.Account.Recorded || source == directory.SourceSub:
		return source == id.Source
	case !m.connection.IsSAML():
		return false
	case id.Source == directory.SourceNameID:
		name, isName := strings.CutPrefix(link.Subject, directory.SubjectName)
		user := m.o.UserIncludingDeleted(link.User)
		return isName && user != nil && !m.hasOrHadName(user, m.nameKey(name))
	}
	value, isID := strings.CutPrefix(link.Subject, directory.SubjectID)
	if source == "" {
		return isID && (m.connection.SAML.Attributes.ID == "" || (id.Subject == link.Subject && IsUniqueID(value)))
	}
	return isID && (strings.EqualFold(source, m.connection.SAML.Attributes.ID) || strings.EqualFold(source, id.Source))
}

// reassignableName returns the case-folded NameID of a link, unless the link is known to be by a permanent ID.
func (m *matcher) reassignableName(link *directory.Link) (string, bool) {
	kind, name, _ := strings.Cut(link.Subject, ":")
	return m.nameKey(name), m.connection.IsSAML() && link.Account.Source == "" && kind+":" != directory.SubjectID
}

// isSameAccount reports whether a user's link is the account's own, under another subject.
func (m *matcher) isSameAccount(link *directory.Link, user *directory.User) bool {
	name, reassignable := m.reassignableName(link)
	isPrimary := m.trustsEmail() && user.Email() == directory.LowerASCII(m.address)
	switch {
	case !reassignable:
		return m.connection.IsSAML() && link.Account.Recorded && m.sharesID(link)
	case len(m.id.IDs) == 0:
		// An opaque NameID is case-sensitive, so the address must confirm that only the case of a user name has changed.
		return isPrimary && directory.LowerASCII(link.Subject) == directory.LowerASCII(m.subjects[0])
	}
	// The identity provider has started to send a permanent ID in place of the name.
	stillSendsName := user.HasEmailAddress(name) && isAddress(name) && slices.Contains(m.sentNames(), name)
	keepsPrimaryAddress := isPrimary && link.Account.Email == m.email
	return stillSendsName || keepsPrimaryAddress
}

// lastValidLink returns a user's current or newest retired link. It returns nil if there is none, or if it was contradicted.
func (m *matcher) lastValidLink(user *directory.User) *directory.Link {
	for link := range m.o.LinksOf(user.ID) {
		return link
	}
	if retired := m.o.RetiredLinksOf(user.ID); len(retired) > 0 && !retired[0].IsContradicted() {
		return &retired[0].Link
	}
	return nil
}

// lastAccount returns what an identity provider last said about a user. A link that was contradicted says nothing, because its
// account may be someone else's.
func (m *matcher) lastAccount(user *directory.User) directory.Account {
	return cmp.Or(m.lastValidLink(user), new(directory.Link)).Account
}
