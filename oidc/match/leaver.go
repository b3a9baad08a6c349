package match

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
)

// findLeaver reports whether the person behind the account may have been deactivated or deleted. Such a person must not come back
// as a new user, or by an alias. The user is nil if only the Google sync remembers the account.
func (m *matcher) findLeaver() (_ *directory.User, hasLeft bool) {
	if user := m.findLeaverByLink(); user != nil {
		return user, true
	}
	if user := m.findLeaverByID(); user != nil {
		return user, true
	}
	for _, name := range m.sentNames() {
		if user := m.findLeaverByName(name); user != nil {
			return user, true
		}
	}
	return nil, m.connection.Issuer == directory.GoogleIssuer && m.view.IsGoogleAccountKeptOut(m.o, m.id.ExternalID, m.email)
}

func (m *matcher) findLeaverByLink() *directory.User {
	for _, retired := range m.findRetiredLinks() {
		// A caller may have deleted a link because it led to the wrong user. SCIM knows a leaver by other means.
		if user, left := m.findAnyUser(retired.User); left &&
			(retired.Cause != directory.RetiredByCaller || user.Source != directory.SourceSCIM) {
			return user
		}
	}
	if m.id.NameID == "" {
		return nil
	}
	for _, retired := range m.o.RetiredLinksBySubject(m.connection.Issuer, m.id.nameSubject()) {
		if user, left := m.findAnyUser(retired.User); left && !retired.IsContradicted() {
			return user
		}
	}
	return nil
}

func (m *matcher) findLeaverByID() *directory.User {
	for _, value := range m.externalIDs() {
		for user := range m.o.UsersByExternalID(value) {
			if !user.Active && m.mayBeOwnID(user, value) {
				return user
			}
		}
		for former := range m.o.FormerHolders(value) {
			if user, left := m.findAnyUser(former.User); left && former.External && m.mayBeOwnID(user, value) {
				return user
			}
		}
	}
	if deleted := m.findDeletedUsersByID(); len(deleted) > 0 {
		return deleted[0].User
	}
	return nil
}

// mayBeOwnID reports whether a leaver's externalId may be the account's own. A long name is too weak to identify someone at
// another identity provider, but is enough to keep a leaver out.
func (m *matcher) mayBeOwnID(leaver *directory.User, value string) bool {
	return len(value) >= MinUniqueID || !m.isCoincidence(leaver, value)
}

// findDeletedUsersByID returns the deleted users whose externalId is the account's ID, the last one first.
func (m *matcher) findDeletedUsersByID() (found []*directory.DeletedUser) {
	for _, value := range m.externalIDs() {
		for deleted := range m.o.DeletedUsersByName(value) {
			if deleted.User.ExternalID == value && m.mayBeOwnID(deleted.User, value) {
				found = append(found, deleted)
			}
		}
	}
	slices.SortStableFunc(found, func(a, b *directory.DeletedUser) int { return cmp.Compare(b.Seq, a.Seq) })
	return found
}

// findDeprovisionedTwin returns a user with the account's ID whom SCIM has deleted while the given one existed, or nil. The
// person has then left. An invited user without an externalId is the owners' to remove, because SCIM has said nothing about them.
func (m *matcher) findDeprovisionedTwin(user *directory.User) *directory.User {
	if user.Source == directory.SourceSCIM || user.Source != directory.SourceJIT && user.ExternalID == "" {
		return nil
	}
	for _, deleted := range m.findDeletedUsersByID() {
		if deleted.User.Source == directory.SourceSCIM && directory.IsProviderActor(deleted.Actor) &&
			IsUniqueID(deleted.User.ExternalID) && deleted.Deleted > user.Created && !m.hasReplaced(user, deleted.User) {
			return deleted.User
		}
	}
	return nil
}

// hasReplaced reports whether SCIM has replaced an older user with the given one, whom an owner has since converted. A conversion
// hides how a user was created. But only a SCIM user is linked by externalId, and no sign-in creates a user with an externalId that
// another user already has.
func (m *matcher) hasReplaced(user, old *directory.User) bool {
	isLinkedBy := func(evidence directory.Evidence) bool {
		return slices.ContainsFunc(m.allLinksOf(user), func(l *directory.Link) bool { return l.Evidence == evidence })
	}
	wasProvisioned := isLinkedBy(directory.EvidenceExternalID) || old.ExternalID == user.ExternalID && old.Modified < user.Created
	return user.Source != directory.SourceJIT && old.Created < user.Created && wasProvisioned && !isLinkedBy(directory.EvidenceJustInTime) &&
		!slices.ContainsFunc(m.allLinksOf(old), func(l *directory.Link) bool { return l.Created > user.Created })
}

// findLeaverByName returns a leaver who has a case-folded name, or whose account may still have it as its address.
func (m *matcher) findLeaverByName(name string) *directory.User {
	counts := func(user *directory.User) bool {
		return isAddress(name) || !m.isForeign(user)
	}
	for _, user := range m.holdersOf(name) {
		if !user.Active && counts(user) {
			return user
		}
	}
	for deleted := range m.o.DeletedUsersByName(name) {
		if hasName(deleted.User, name) && counts(deleted.User) {
			return deleted.User
		}
	}
	if !isAddress(name) {
		return nil
	}
	// SCIM often renames a user as it removes them. An address is free only if the leaver's account has signed in with another.
	for former := range m.o.FormerHolders(name) {
		if user, left := m.findAnyUser(former.User); left && !former.External && !m.hasMovedOn(user, name) &&
			!m.hasOtherID(user) {
			return user
		}
	}
	for retired := range m.o.RetiredLinksByEmail(name) {
		if user, left := m.findAnyUser(retired.User); left && !retired.IsContradicted() && !m.hasMovedOn(user, name) {
			return user
		}
	}
	for link := range m.o.LinksByNewAddress(name) {
		if user, left := m.findAnyUser(link.User); left {
			return user
		}
	}
	return nil
}

// hasOtherID reports whether a user's link shows that the user is another account at this identity provider.
func (m *matcher) hasOtherID(user *directory.User) bool {
	link, linked := m.o.LinkOf(user.ID, m.connection.ID)
	if !linked {
		return m.hadOtherAccount(user)
	}
	link = link.WithSource(m.connection)
	return m.hasIDSourceOf(link) && !m.sharesID(link)
}

// hasMovedOn reports whether the user's last sign-in had another address than the given one.
func (m *matcher) hasMovedOn(user *directory.User, address string) bool {
	last := m.lastAccount(user).Email
	return last != "" && last != address && (address == m.email || !slices.Contains(m.sentNames(), last))
}

// joinedAfter reports whether SCIM or an owner created an active user after another was deactivated. The time of a deactivation
// is not stored, so the deactivated user's last change stands in for it.
func joinedAfter(user, deactivated *directory.User) bool {
	return user.Active && !deactivated.Active && user.Source != directory.SourceJIT && user.Created >= deactivated.Modified
}

// mayContinue reports whether an active user may be the new record of a deactivated one.
func mayContinue(user, deactivated *directory.User) bool {
	return joinedAfter(user, deactivated) || user.Active && !deactivated.Active && isNewerNamesake(user, deactivated)
}

// isNewerNamesake reports whether SCIM or an owner created a user with the display name of an older user. When a person is
// transferred, the new record is often created before the old one is removed.
func isNewerNamesake(user, old *directory.User) bool {
	return user.Source != directory.SourceJIT && user.Created > old.Created && haveSameName(user, old)
}

// sharesExternalID reports whether SCIM has said that a user is the same person as an old one.
func sharesExternalID(user, old *directory.User) bool {
	return user.Source == directory.SourceSCIM && hasExternalIDOf(user, old)
}

// hasExternalIDOf reports whether a user has an old user's externalId. An externalId that may be a nickname changes hands, so it
// counts only for a newer user or a namesake.
func hasExternalIDOf(user, old *directory.User) bool {
	return user.ExternalID != "" && user.ExternalID == old.ExternalID &&
		(IsLifelongID(user.ExternalID) || user.Created >= old.Created || haveSameName(user, old))
}

func haveSameName(a, b *directory.User) bool { return areSameName(a.PersonalName(), b.PersonalName()) }
