package match

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// findByID looks up the account's link, and the users to whom its IDs point.
func (m *matcher) findByID() {
	m.link, m.provisioned = m.findLink(), m.findProvisionedUser()
	if m.link != nil && m.isPermanent(m.link.Subject) {
		m.known, _ = m.o.User(m.link.User)
	} else {
		m.known = cmp.Or(m.findByRetiredLink(), m.findAtOtherConnection(), m.findCreatedForAccount())
	}
	m.followGoogleBinding()
}

// findLink returns the account's link, or nil.
func (m *matcher) findLink() *directory.Link {
	for i, subject := range m.subjects {
		// With OpenID Connect, only an owner or an import links another claim than sub, because neither may know a pairwise subject.
		link, ok := m.o.Link(m.connection.ID, m.connection.Issuer, subject)
		wasEntered := ok && (link.Evidence == directory.EvidenceOwner || link.IsUnusedImport())
		if ok && (i == 0 || m.connection.IsSAML() || wasEntered) {
			return link
		}
	}
	return nil
}

// applyKnownAccount gives an account the user whom it had before.
func (m *matcher) applyKnownAccount() *verdict {
	if m.link != nil {
		if user, _ := m.o.User(m.link.User); m.isConfirmed(user) {
			return m.admitConfirmed(user)
		}
	}
	switch {
	case isPresent(m.known):
		return m.admitKnownID()
	case m.link == nil || m.findLeaverByID() != nil:
		return nil
	}
	return m.decideLinkByName()
}

// isConfirmed reports whether an owner has linked the account to the user, and nothing that they saw has changed.
func (m *matcher) isConfirmed(user *directory.User) bool {
	if m.link.Confirmed == "" {
		return false
	}
	if !m.link.Account.Recorded { // The owner linked the account ahead of time, and knew only its NameID.
		return m.link.Confirmed == m.o.Fingerprint(user, []string{m.nameKey(m.id.NameID)}, nil)
	}
	return m.link.Confirmed == m.o.Fingerprint(user, m.sentNames(), m.externalIDs())
}

func (m *matcher) admitConfirmed(user *directory.User) *verdict {
	if !isPresent(user) {
		return refuse(Inactive, user)
	}
	return admit(user, directory.EvidenceOwner)
}

// admitKnownID gives the account the user who has or had its ID in a link.
func (m *matcher) admitKnownID() *verdict {
	user := m.known
	if leaver := m.findDeprovisionedTwin(user); leaver != nil {
		return hold(directory.HoldLeaver, Inactive, user, leaver)
	}
	if m.link == nil || m.link.User != user.ID {
		return m.admitUnlessLinked(user, directory.EvidenceRetiredLink)
	}
	if m.hasChangedKind(user) {
		return hold(directory.HoldChangedNames, LinkConflict, user)
	}
	return admit(user, m.link.Evidence)
}

// hasChangedKind reports whether the NameID of the account's link now has another qualifier or format. It is then another
// identifier, unless the address confirms the user.
func (m *matcher) hasChangedKind(user *directory.User) bool {
	if !m.connection.IsSAML() || !strings.HasPrefix(m.link.Subject, directory.SubjectName) {
		return false
	}
	last := &m.link.Account
	hasSameFormat := !last.Recorded || (last.Source != "") == m.isPermanent(m.link.Subject)
	hasSameAddress := hasName(user, m.email) || (m.email != "" && last.Email == m.email)
	return !hasSameAddress && (!hasSameFormat || last.Qualifier != m.id.Qualifier)
}

// decideLinkByName decides about a link by a NameID that can change hands. The link moves only to a user who has the NameID itself.
func (m *matcher) decideLinkByName() *verdict {
	user, _ := m.o.User(m.link.User)
	name, other := m.nameKey(m.id.NameID), m.findOtherHolderOfID(user)
	if isPresent(user) && other == nil && m.keepsLink(user, name) && !m.hadOtherAccount(user) {
		return admit(user, m.link.Evidence)
	}
	fit := m.findFit().user
	switch {
	case fit != nil && fit != user && fit.HasEmailAddress(name):
		return nil // applyNames moves the link.
	case !isPresent(user) && fit == nil:
		return nil // applyLeaver refuses the account.
	}
	return hold(directory.HoldChangedNames, LinkConflict, slices.Concat([]*directory.User{user, other}, m.namedUsers())...)
}

// keepsLink reports whether the account's names fit the linked user, or are unchanged and nobody else's.
func (m *matcher) keepsLink(user *directory.User, name string) bool {
	if user.HasEmailAddress(m.email) {
		return user.HasEmailAddress(name) || m.findOtherOwner(user, name) == nil
	}
	last := m.link.Account.Email
	if !m.link.Account.Recorded && user.Source != directory.SourceSCIM {
		last = user.Email() // The link has recorded nothing, but the user was created or invited with the account's address.
	}
	hasNoRecord := !m.link.Account.Recorded && last == ""
	lacksOwnAddress := isAddress(name) && !hasName(user, name) && m.o.IsAuthoritative(m.connection, EmailDomain(name))
	if hasNoRecord && lacksOwnAddress {
		return false // Releases that recorded no accounts also recorded no former names, so the user may have given this one up.
	}
	isUnchanged := m.email == "" || last == "" || m.email == last
	return isUnchanged && !m.hasChangedKind(user) && m.isStillUsers(user, name) && m.isStillUsers(user, m.email)
}

// isStillUsers reports whether a name that the account has always sent is the user's own, or has never been anybody's.
func (m *matcher) isStillUsers(user *directory.User, name string) bool {
	switch {
	case name == "" || user.HasEmailAddress(name):
		return true
	case hasName(user, name):
		// Otherwise the alias may be a former primary address, which a new hire can have by now.
		wasAliasBefore := m.link.Evidence == directory.EvidenceAlias || user.UserNameKey == m.nameKey(m.id.NameID)
		return wasAliasBefore && m.isExclusiveAlias(user, name)
	}
	return !m.o.HadName(user.ID, name) && m.findOtherOwner(user, name) == nil
}

// findByRetiredLink returns the user who had the account before the connection changed, or nil.
func (m *matcher) findByRetiredLink() (user *directory.User) {
	newest := uint64(0)
	for _, retired := range m.findRetiredLinks() {
		if found, ok := m.o.User(retired.User); ok && retired.Cause == directory.RetiredWithConnection && retired.Seq > newest {
			user, newest = found, retired.Seq
		}
	}
	return user
}

// findAtOtherConnection returns the user to whom the account is linked at another connection with the same issuer, or nil. An
// owner may replace a connection by adding one, and only disable the first.
func (m *matcher) findAtOtherConnection() *directory.User {
	for other := range m.o.Connections() {
		if other.ID == m.connection.ID || other.IsSAML() != m.connection.IsSAML() {
			continue
		}
		for _, id := range m.id.IDs {
			link, ok := m.o.Link(other.ID, m.connection.Issuer, id.Subject)
			if !ok || link.Unverified || !m.sharesID(link.WithSource(other)) {
				continue
			}
			if user, _ := m.o.User(link.User); !user.Active || (m.checkUserLimits(user) == 0 && !m.wasUnlinkedHere()) {
				return user
			}
		}
	}
	return nil
}

// wasUnlinkedHere reports whether the account's link at this connection was ended as wrong. Its link at another connection must
// then not bring the same user back.
func (m *matcher) wasUnlinkedHere() bool {
	return slices.ContainsFunc(m.findRetiredLinks(), func(retired *directory.RetiredLink) bool {
		return retired.IsContradicted() && retired.Connection == m.connection.ID
	})
}

// findCreatedForAccount returns the just-in-time user who was created with the account's generated ID, and whose links never
// recorded an account, or nil. v0.19 deleted links, and stored no second ID such as Entra ID's oid.
func (m *matcher) findCreatedForAccount() *directory.User {
	return findFirst(m.holdersOfID(), func(user *directory.User) bool {
		for range m.o.LinksOf(user.ID) {
			return false
		}
		saysMore := func(r *directory.RetiredLink) bool {
			return r.Account.Recorded || r.Cause != directory.RetiredWithConnection || r.Issuer != m.connection.Issuer
		}
		isJustInTime := user.Source == directory.SourceJIT && !user.EmailUnverified
		return isJustInTime && IsUniqueID(user.ExternalID) && !slices.ContainsFunc(m.o.RetiredLinksOf(user.ID), saysMore)
	})
}
