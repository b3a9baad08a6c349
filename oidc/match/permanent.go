package match

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// This file finds a user by a permanent ID, which outranks all names.

// findByPermanentID returns the user whom a permanent ID identifies. The account's link may be nil.
func (m *matcher) findByPermanentID(link *directory.Link) (candidate, bool) {
	var known candidate
	if link != nil && m.isPermanent(link.Subject) {
		known = m.linkedCandidate(link)
	} else {
		known = m.findByEarlierSignIn()
	}
	provisioned := m.findProvisionedUser()
	if provisioned != nil && m.awaitsGoogleRun(provisioned) {
		if known.user == nil {
			return candidate{user: provisioned, refusal: LinkConflict}, true
		}
		provisioned = nil
	}
	switch {
	case known.user != nil && m.isUndecided(known.user): // A sign-in as another user would end the link, and so decide.
		if m.isSyncedForOtherAccount(known.user) {
			return known.refused(LinkConflict), true
		}
		return known, true
	case provisioned != nil && (known.user == nil || wasGivenTo(provisioned, known)):
		return candidate{user: provisioned, evidence: directory.EvidenceExternalID}, true
	case known.user == nil:
		return candidate{}, false
	case known.user.Active && m.isSyncedForOtherAccount(known.user):
		return known.refused(LinkConflict), true
	case known.user.Active:
		if leaver := m.findDeprovisionedTwin(known.user); leaver != nil && provisioned == nil {
			return candidate{user: leaver, refusal: Inactive}, true
		}
		return known, true
	}
	switch named := m.findByName(); {
	case !named.isPrimary() || !named.user.Active:
	case sharesExternalID(named.user, known.user) && m.lastValidLink(named.user) == nil:
		return named, true // Okta can rename a user by deactivating them and creating another with the same externalId.
	case known.link == nil && mayContinue(named.user, known.user):
		return candidate{}, false // an earlier link never blocks a user who was created later
	}
	return known, true
}

// awaitsGoogleRun reports whether a user has a managed Google ID, but may be another account's. A restore can cause that, and only a
// run can ask Google whether the account was recreated. A choice that a run has left to an owner outlasts a disconnection.
func (m *matcher) awaitsGoogleRun(user *directory.User) bool {
	return user.Active && m.o.IsManagedGoogleID(user.ExternalID) && m.o.DisputedGoogleLinkOf(user, m.email) != "" &&
		(m.o.IsSyncedFromGoogle(user.ExternalID) || m.o.IsGoogleTakeoverBarred(user))
}

// isUndecided reports whether an owner has yet to choose between this Google account and the user's externalId.
func (m *matcher) isUndecided(user *directory.User) bool {
	return m.connection.Issuer == directory.GoogleIssuer && m.o.IsGoogleTakeoverBarred(user) && m.o.OtherGoogleIDOf(user) == m.id.ExternalID
}

// isSyncedForOtherAccount reports whether runs manage a user for another Google account, so that this account's removal would not
// end its access. The link still counts if it disputes the externalId, and the user has this account's address.
func (m *matcher) isSyncedForOtherAccount(user *directory.User) bool {
	id := m.id.ExternalID
	if m.connection.Issuer != directory.GoogleIssuer || user.ExternalID == id || !m.o.IsManagedGoogleID(user.ExternalID) {
		return false
	}
	counts := m.o.DisputedGoogleLinkOf(user, "") == id && user.UserNameKey == m.email && !m.o.IsGoogleTakeoverBarred(user)
	return m.o.GoogleAccount(id).Excluded || m.o.IsSyncedFromGoogle(user.ExternalID) && !counts // An exclusion outlasts a disconnection.
}

// wasGivenTo reports whether SCIM has taken the account's ID from the user who is known to have the account. A linked user
// without an externalId keeps the account, because SCIM has said nothing about that user. A just-in-time user keeps it only until
// SCIM deactivates the person.
func wasGivenTo(provisioned *directory.User, known candidate) bool {
	return provisioned.ID == known.user.ID || !known.user.Active || known.user.ExternalID != "" ||
		known.user.Source == directory.SourceJIT && !provisioned.Active
}

func (m *matcher) isPermanent(subject string) bool {
	return slices.ContainsFunc(m.id.IDs, func(id directory.AccountID) bool { return id.Subject == subject })
}

// externalIDs returns the values that are compared with a user's externalId.
func (m *matcher) externalIDs() (values []string) {
	if m.id.ExternalID != "" {
		values = append(values, m.id.ExternalID)
	}
	for _, id := range m.id.IDs {
		if value := strings.TrimPrefix(id.Subject, directory.SubjectName); id.Source == directory.SourceNameID && IsUniqueID(value) {
			values = append(values, value)
		}
	}
	return values
}

// findProvisionedUser returns the SCIM user whose externalId is the account's ID, or nil.
func (m *matcher) findProvisionedUser() *directory.User {
	for _, value := range m.externalIDs() {
		if user, ok := ProvisionedUser(m.o, value); ok && !m.isCoincidence(user, value) {
			return user
		}
	}
	return nil
}

// ProvisionedUser returns the only SCIM user with the given externalId. Deactivated users count only if no active user has it.
// IDs are compared as strings, so "7" does not match "07".
func ProvisionedUser(o *state.Organization, externalID string) (*directory.User, bool) {
	var active, inactive []*directory.User
	for user := range o.UsersByExternalID(externalID) {
		switch {
		case user.Source != directory.SourceSCIM:
		case user.Active:
			active = append(active, user)
		default:
			inactive = append(inactive, user)
		}
	}
	if len(active) == 0 && len(inactive) > 0 {
		return inactive[0], true
	}
	if len(active) != 1 {
		return nil, false
	}
	return active[0], true
}

// isIDOfOthers reports whether SCIM has given the account's ID to other users than the given one. An ID that several users have
// identifies none of them, but rules out everyone else.
func (m *matcher) isIDOfOthers(user *directory.User) bool {
	values := m.externalIDs()
	return !slices.Contains(values, user.ExternalID) && slices.ContainsFunc(values, func(value string) bool {
		return slices.ContainsFunc(slices.Collect(m.o.UsersByExternalID(value)), func(other *directory.User) bool {
			return other.Source == directory.SourceSCIM && !m.isCoincidence(other, value)
		})
	})
}

// isCoincidence reports whether the account's short ID equals a user's externalId by chance, because the user got that ID from
// another identity provider.
func (m *matcher) isCoincidence(user *directory.User, value string) bool {
	if IsUniqueID(value) {
		return false
	}
	if m.o.BelongsToOtherConnection(user, m.connection) {
		return true
	}
	elsewhere := false
	for _, link := range m.allLinksOf(user) {
		switch {
		case link.Subject != value && link.Account.Other.Subject != value:
		case link.Issuer == m.connection.Issuer:
			return false
		default:
			elsewhere = true
		}
	}
	return elsewhere
}

// allLinksOf returns a user's current links, followed by the retired ones from newest to oldest.
func (m *matcher) allLinksOf(user *directory.User) []*directory.Link {
	links := slices.Collect(m.o.LinksOf(user.ID))
	for _, retired := range m.o.RetiredLinksOf(user.ID) {
		links = append(links, &retired.Link)
	}
	return links
}

// findByEarlierSignIn returns the user who had the account before the connection changed. The user is nil if there is none.
func (m *matcher) findByEarlierSignIn() candidate {
	var newest *directory.RetiredLink
	retiredLinks := m.findRetiredLinks()
	for _, retired := range retiredLinks {
		_, exists := m.o.User(retired.User)
		if exists && retired.Cause == directory.RetiredWithConnection && (newest == nil || retired.Seq > newest.Seq) {
			newest = retired
		}
	}
	if newest != nil {
		user, _ := m.o.User(newest.User)
		return candidate{user: user, evidence: directory.EvidenceRetiredLink}
	}
	// After an account was unlinked here, its link at another connection must not bring the same user back.
	wasUnlinked := slices.ContainsFunc(retiredLinks, func(retired *directory.RetiredLink) bool {
		return retired.IsContradicted() && retired.Connection == m.connection.ID
	})
	if user := m.findAtOtherConnection(); user != nil && (!wasUnlinked || !user.Active) {
		return candidate{user: user, evidence: directory.EvidenceRetiredLink}
	}
	for _, value := range m.externalIDs() {
		for user := range m.o.UsersByExternalID(value) {
			if user.Source == directory.SourceJIT && !user.EmailUnverified && m.wasCreatedFor(user, value) {
				return candidate{user: user, evidence: directory.EvidenceRetiredLink}
			}
		}
	}
	return candidate{}
}

// findAtOtherConnection returns the user to whom the account is linked at another connection with the same issuer, or nil. An
// owner may replace a connection by adding one, and only disable the first.
func (m *matcher) findAtOtherConnection() *directory.User {
	for other := range m.o.Connections() {
		if other.ID == m.connection.ID || other.Issuer != m.connection.Issuer || other.IsSAML() != m.connection.IsSAML() {
			continue
		}
		for _, id := range m.id.IDs {
			link, ok := m.o.Link(other.ID, other.Issuer, id.Subject)
			if !ok || link.Unverified || !m.sharesID(link.WithSource(other)) {
				continue
			}
			if user, _ := m.o.User(link.User); !user.Active || !m.o.BelongsToOtherConnection(user, m.connection) {
				return user
			}
		}
	}
	return nil
}

// wasCreatedFor reports whether a just-in-time user's externalId shows that the user was created for this account, and still
// belongs to it. Before level 15, links were deleted, and recorded no second ID such as Entra ID's oid.
func (m *matcher) wasCreatedFor(user *directory.User, value string) bool {
	for range m.o.LinksOf(user.ID) {
		return false
	}
	retired := m.o.RetiredLinksOf(user.ID)
	if len(retired) == 0 {
		return IsUniqueID(value)
	}
	last := retired[0]
	return last.Cause == directory.RetiredWithConnection && last.Issuer == m.connection.Issuer && !last.Account.Recorded &&
		!m.isCoincidence(user, value) && (IsUniqueID(value) || last.Account.Source == directory.SourceSub && !m.connection.IsSAML())
}

// findRetiredLinks returns the retired links that have one of the account's permanent IDs, from the same issuer and source.
func (m *matcher) findRetiredLinks() (found []*directory.RetiredLink) {
	for _, id := range m.id.IDs {
		for _, retired := range m.o.RetiredLinksBySubject(m.connection.Issuer, id.Subject) {
			if m.sharesID(&retired.Link) {
				found = append(found, retired)
			}
		}
	}
	return found
}

// sharesID reports whether a link at the connection's issuer has one of the account's permanent IDs.
func (m *matcher) sharesID(link *directory.Link) bool {
	return slices.ContainsFunc(m.id.IDs, func(id directory.AccountID) bool {
		if id.Source == directory.SourceNameID && link.Account.Recorded && link.Account.Qualifier != m.id.Qualifier {
			return false
		}
		return link.HasID(id) || !link.Account.Recorded && id.Subject == link.Subject && m.hasSource(link, id)
	})
}

// hasIDSourceOf reports whether the account has a permanent ID that can be compared with one of the link's.
func (m *matcher) hasIDSourceOf(link *directory.Link) bool {
	return slices.ContainsFunc(m.id.IDs, func(id directory.AccountID) bool {
		return id.Source == link.Account.Other.Source || m.hasSource(link, id)
	})
}

// hasSource reports whether a link's subject came from the same claim or attribute as the given ID. For a link from before
// level 15, the source is inferred.
func (m *matcher) hasSource(link *directory.Link, id directory.AccountID) bool {
	source := link.Account.Source
	switch {
	case link.Account.Recorded || source == directory.SourceSub:
		return source == id.Source
	case !m.connection.IsSAML():
		return false
	case id.Source == directory.SourceNameID:
		name, isName := strings.CutPrefix(link.Subject, directory.SubjectName)
		user, _ := m.findAnyUser(link.User)
		return isName && user != nil && !m.hasOrHadName(user, directory.Fold(name))
	}
	value, isID := strings.CutPrefix(link.Subject, directory.SubjectID)
	return isID && (strings.EqualFold(source, m.connection.SAML.Attributes.ID) || strings.EqualFold(source, id.Source) ||
		source == "" && id.Subject == link.Subject && IsUniqueID(value))
}

// hadOtherAccount reports whether a retired link shows that the user is another account at the same identity provider. The
// account that is signing in then has only the user's old name or address.
func (m *matcher) hadOtherAccount(user *directory.User) bool {
	other := false
	for _, retired := range m.o.RetiredLinksOf(user.ID) {
		if retired.Issuer != m.connection.Issuer || retired.IsContradicted() {
			continue
		}
		if m.sharesID(&retired.Link) {
			return false
		}
		other = other || slices.ContainsFunc(m.id.IDs, func(id directory.AccountID) bool {
			return (id.Source == retired.Account.Other.Source || m.hasSource(&retired.Link, id)) && m.wouldKeepID(user, retired, id)
		})
	}
	return other
}

// wouldKeepID reports whether the user's account would still have the ID in a retired link. Some identity providers derive a
// subject from the client, so that everyone gets a new one when the client changes.
func (m *matcher) wouldKeepID(user *directory.User, retired *directory.RetiredLink, id directory.AccountID) bool {
	dependsOnClient := id.Source == directory.SourceSub || id.Source == directory.SourceNameID ||
		strings.HasSuffix(id.Source, "pairwise-id")
	// A new SAML connection can have the ID of a deleted one, and still be another application at the identity provider.
	sameClient := retired.ClientID == m.connection.ClientID && (!m.connection.IsSAML() || m.connection.Created <= retired.Created)
	if !dependsOnClient || sameClient || m.id.HasPublicSubjects {
		return true
	}
	// Nothing says how this identity provider behaves. SCIM keeps a user's address current, but otherwise only the display name
	// can tell the user from the next holder of the address.
	return user.Source != directory.SourceSCIM && areDifferentNames(lastName(user, &retired.Account), sanitizeDisplayName(m.id.Name))
}

// lastName returns the display name that a user's account last had, or "". For a link from before level 15, it is known only if
// the user was created for the account and has not been edited.
func lastName(user *directory.User, account *directory.Account) string {
	if !account.Recorded && user.Source == directory.SourceJIT && user.Modified == user.Created && user.DisplayName != user.UserName {
		return user.PersonalName()
	}
	return account.Name
}

// areDifferentNames compares two display names, either of which may be unknown. "Lee, Ann" is the same as "Ann Lee".
func areDifferentNames(a, b string) bool {
	key := func(name string) string {
		family, given, _ := strings.Cut(directory.Fold(name), ",")
		return strings.Join(strings.Fields(given+family), "")
	}
	return a != "" && b != "" && key(a) != key(b)
}

func areSameName(a, b string) bool { return a != "" && b != "" && !areDifferentNames(a, b) }
