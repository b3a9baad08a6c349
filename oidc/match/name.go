package match

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// This file finds a user by user name or email address. Both change hands, so they are weak evidence.

// isPrimary reports whether the candidate was found by user name or primary address.
func (c candidate) isPrimary() bool {
	return c.user != nil && c.refusal == 0 && c.evidence != directory.EvidenceAlias
}

// namedUser is a user whose user name or primary address the account has.
type namedUser struct {
	candidate
	name string // case-folded
}

// findByName returns the user to whom the account's names and address point. It has no user and no refusal if there is none.
func (m *matcher) findByName() candidate {
	byName, foreign := m.findByUserNames()
	byEmail := m.findByPrimaryAddress()
	if slices.ContainsFunc(byName, func(c namedUser) bool { return isAddress(c.name) && hasName(c.user, m.email) }) {
		// An invitation that was sent to a provisioned user's alias does not compete with that user.
		byEmail = slices.DeleteFunc(byEmail, func(c namedUser) bool {
			_, pending := m.o.Invitation(c.user.ID)
			return pending
		})
	}
	// A deactivated user keeps a user name that may have gone to a new hire. Only an ID can show that the account is not the leaver's.
	byName = slices.DeleteFunc(byName, func(c namedUser) bool {
		isNewer := func(holder namedUser) bool { return holder.user.Active && holder.user.Created >= c.user.Created }
		return !c.user.Active && slices.ContainsFunc(byEmail, isNewer) && m.hasOtherID(c.user)
	})
	all := slices.Concat(byName, byEmail)
	agreeing := slices.DeleteFunc(slices.Clone(all), func(c namedUser) bool { return !m.agreesWith(c.user, all, byEmail) })
	if len(agreeing) > 0 {
		return chooseHolder(agreeing)
	}
	// A name without a domain can equal a user name by chance, so the address decides. Two addresses are a real conflict.
	isStrong := func(c namedUser) bool { return isAddress(c.name) && c.name != m.email || hasName(c.user, m.email) }
	if len(byEmail) > 0 && !slices.ContainsFunc(byName, isStrong) {
		return chooseHolder(byEmail)
	}
	for _, c := range byName {
		switch {
		case !isStrong(c) && m.hasOtherAccountNow(c.user):
		case !c.user.Active && len(all) == 1:
			return c.candidate
		default:
			return c.refused(Ambiguous)
		}
	}
	if alias := m.findByAlias(); alias.user != nil || alias.refusal != 0 || foreign == nil || m.connection.JustInTime {
		return alias
	}
	return candidate{user: foreign, refusal: ForeignUser}
}

// agreesWith reports whether a user accounts for all the evidence: the user has every name that points to anyone, and no other
// user has a better claim to the address.
func (m *matcher) agreesWith(user *directory.User, all, byEmail []namedUser) bool {
	hasDomain := false
	for _, c := range all {
		if !hasName(user, c.name) {
			return false
		}
		hasDomain = hasDomain || isAddress(c.name)
	}
	if len(byEmail) > 0 {
		return user.HasEmailAddress(m.email)
	}
	return hasDomain || !m.contradicts(user, user.UserNameKey)
}

// confirms reports whether the account's address is the user's. An alias confirms nothing if it is another user's user name or
// primary address, unless that user has merely been invited, or is an older record that was deactivated.
func (m *matcher) confirms(user *directory.User) bool {
	return hasName(user, m.email) && (user.HasEmailAddress(m.email) || !slices.ContainsFunc(m.holdersOf(m.email),
		func(other *directory.User) bool {
			_, pending := m.o.Invitation(other.ID)
			return other.HasEmailAddress(m.email) && canMatchByEmail(other) && !pending &&
				(other.Active || other.Created > user.Created)
		}))
}

// contradicts reports whether the account's address speaks against a user who has its name. An address that an account of the
// user has had does not, and neither does the same name in an internal domain.
func (m *matcher) contradicts(user *directory.User, name string) bool {
	local, domain, _ := strings.Cut(m.email, "@")
	if m.email == "" || m.confirms(user) || local == name && !IsOrganizationDomain(m.o.Record(), domain) {
		return false
	}
	last := m.lastAccount(user).Email
	return last != m.email && (last != "" || hasAddress(user))
}

// isForeign reports whether a user belongs to another connection, so that a name without a domain says nothing about them. A
// user without an address belongs to the enabled connection at which they are linked, if the domains are divided.
func (m *matcher) isForeign(user *directory.User) bool {
	if hasAddress(user) {
		return m.o.BelongsToOtherConnection(user, m.connection)
	}
	for link := range m.o.LinksOf(user.ID) {
		other, _ := m.o.Connection(link.Connection)
		if other.ID != m.connection.ID && other.Enabled && len(other.Domains)+len(m.connection.Domains) > 0 {
			return true
		}
	}
	return false
}

// chooseHolder chooses among users who have the same names. An active user comes first, and then the one whose user name it is.
// If that leaves several users, none is chosen.
func chooseHolder(holders []namedUser) candidate {
	for _, prefer := range []func(namedUser) bool{
		func(c namedUser) bool { return c.user.Active },
		func(c namedUser) bool { return c.user.UserNameKey == c.name },
	} {
		if slices.ContainsFunc(holders, prefer) {
			holders = slices.DeleteFunc(holders, func(c namedUser) bool { return !prefer(c) })
		}
	}
	if first := holders[0]; first.user.Active && slices.ContainsFunc(holders, func(c namedUser) bool { return c.user != first.user }) {
		return candidate{}
	}
	return holders[0].candidate
}

// findByUserNames returns the SCIM users whose user name the account has. Other users are excluded because their user name is
// an email address, which proves nothing unless the identity provider has verified it. A user who belongs to another
// connection is returned separately.
func (m *matcher) findByUserNames() (found []namedUser, foreign *directory.User) {
	for _, name := range m.id.UserNames {
		key := directory.Fold(name)
		user, ok := m.o.UserByName(key)
		if !ok || user.Source != directory.SourceSCIM || user.EmailUnverified && key == user.Email() || !m.trustsUserName(name, key) {
			continue
		}
		// Only ASCII names match case-insensitively, because otherwise "ſ" would match "s".
		if name != user.UserName && !(directory.IsASCII(name) && directory.IsASCII(user.UserName)) {
			continue
		}
		if !isAddress(name) && m.isForeign(user) {
			foreign = user
			continue
		}
		found = append(found, namedUser{candidate{user: user, evidence: directory.EvidenceUserName}, key})
	}
	return found, foreign
}

// trustsUserName reports whether a user name may match. An address may not if it is the root user's, is known to be unverified,
// or is in another connection's domain. With SAML, it must be in one of the connection's domains.
func (m *matcher) trustsUserName(name, key string) bool {
	switch {
	case key == "", key == m.o.Record().RootEmail, key == m.email && m.id.EmailDenied:
		return false
	case m.connection.IsSAML() && isAddress(name):
		return m.o.IsAuthoritative(m.connection, EmailDomain(name))
	}
	return !IsOutsideConnection(m.o, m.connection, name)
}

// trustsEmail reports whether the account's address may match.
func (m *matcher) trustsEmail() bool {
	return m.id.EmailVerified && m.email != m.o.Record().RootEmail && m.o.IsAuthoritative(m.connection, EmailDomain(m.address))
}

// findByPrimaryAddress returns the users whose user name or primary address is the account's address.
func (m *matcher) findByPrimaryAddress() (found []namedUser) {
	if !m.trustsEmail() {
		return nil
	}
	for _, user := range m.holdersOf(m.email) {
		if canMatchByEmail(user) && user.HasEmailAddress(m.email) {
			found = append(found, namedUser{candidate{user: user, evidence: directory.EvidenceEmail}, m.email})
		}
	}
	return found
}

// findByAlias returns the user who has the account's address as an alias, provided that no other user has or had it. An alias
// may be a shared mailbox, or a leaver's address that is forwarded to a colleague.
func (m *matcher) findByAlias() candidate {
	holders := m.holdersOf(m.email)
	if !m.trustsEmail() || len(holders) != 1 || !canMatchByEmail(holders[0]) || holders[0].HasEmailAddress(m.email) {
		return candidate{}
	}
	found := candidate{user: holders[0], evidence: directory.EvidenceAlias}
	if leaver, hasLeft := m.findLeaver(); hasLeft {
		return candidate{user: leaver, refusal: Inactive}
	}
	if len(m.findPreviousHolders(m.email, found.user)) > 0 || m.view.WasNameErased(m.o.Record().ID, m.email) {
		return found.refused(Ambiguous)
	}
	return found
}

// canMatchByEmail reports whether an address can link an account to the user. The root user signs in by other means, and an
// address that was imported as unverified may belong to someone else.
func canMatchByEmail(user *directory.User) bool {
	return user.Source != directory.SourceRoot && !user.EmailUnverified
}

// holdersOf returns the existing users who have a case-folded name as their user name or as any of their addresses.
func (m *matcher) holdersOf(name string) []*directory.User {
	holders := slices.Collect(m.o.UsersByEmail(name))
	if user, ok := m.o.UserByName(name); ok && !slices.Contains(holders, user) {
		holders = append(holders, user)
	}
	return holders
}

// findPreviousHolders returns the users, other than the given one, who gave up a case-folded name or were deleted with it.
func (m *matcher) findPreviousHolders(name string, except *directory.User) (found []*directory.User) {
	for former := range m.o.FormerHolders(name) {
		if user, _ := m.findAnyUser(former.User); user != nil && !former.External && user.ID != except.ID {
			found = append(found, user)
		}
	}
	for deleted := range m.o.DeletedUsersByName(name) {
		if hasName(deleted.User, name) {
			found = append(found, deleted.User)
		}
	}
	return found
}

func (m *matcher) hasOrHadName(user *directory.User, name string) bool {
	return hasName(user, name) || m.o.HadName(user.ID, name)
}

func (m *matcher) gaveUp(user *directory.User, name string) bool {
	return !hasName(user, name) && m.o.HadName(user.ID, name)
}

// sentNames returns the account's user names and its address, case-folded.
func (m *matcher) sentNames() (names []string) {
	for _, name := range append([]string{m.address}, m.id.UserNames...) {
		if key := directory.Fold(name); key != "" && !slices.Contains(names, key) {
			names = append(names, key)
		}
	}
	return names
}

// checkNamedUser refuses a match by name if a permanent ID shows that the account is someone else's.
func (m *matcher) checkNamedUser(c candidate) candidate {
	if c.refusal != 0 || !c.user.Active {
		return c
	}
	if m.connection.Issuer == directory.GoogleIssuer && m.o.IsSyncedFromGoogle(c.user.ExternalID) && c.user.ExternalID != m.id.ExternalID {
		return candidate{refusal: NotProvisioned} // The address has a new holder, whom the next run provisions.
	}
	if m.isIDOfOthers(c.user) {
		return c.refused(Ambiguous)
	}
	if deleted := m.findDeletedUsersByID(); len(deleted) > 0 &&
		(isOtherProvisionedUser(c.user, deleted[0]) || !maySucceed(c.user, deleted[0], m.email)) {
		return candidate{user: deleted[0].User, refusal: Inactive}
	}
	if leaver := cmp.Or(m.findDeprovisionedTwin(c.user), m.findLeaverBehindAlias(c.user)); leaver != nil {
		return candidate{user: leaver, refusal: Inactive}
	}
	for _, retired := range m.findRetiredLinks() {
		if retired.IsContradicted() || retired.User == c.user.ID {
			continue
		}
		if user, exists := m.o.User(retired.User); exists && !mayContinue(c.user, user) {
			return c.refused(Ambiguous) // the account's user was deleted and restored
		}
		if deleted, ok := m.o.DeletedUser(retired.User); ok && !maySucceed(c.user, deleted, m.email) && !isNewerNamesake(c.user, deleted.User) {
			return candidate{user: deleted.User, refusal: Inactive}
		}
	}
	if _, linked := m.o.LinkOf(c.user.ID, m.connection.ID); !linked && (m.hadOtherAccount(c.user) || m.hasLeftAddress(c)) {
		return c.refused(DifferentAccount)
	}
	return c
}

// findLeaverBehindAlias returns a deleted user whose address is now an alias of the given user, or nil. The mail of a leaver is
// often forwarded to a colleague, so such an alias does not confirm a user name that has no domain.
func (m *matcher) findLeaverBehindAlias(user *directory.User) *directory.User {
	if isAddress(user.UserNameKey) || user.HasEmailAddress(m.email) || !hasName(user, m.email) ||
		m.lastAccount(user).Email == m.email {
		return nil
	}
	for deleted := range m.o.DeletedUsersByName(m.email) {
		if deleted.User.HasEmailAddress(m.email) && !haveSameName(user, deleted.User) && !maySucceed(user, deleted, m.email) {
			return deleted.User
		}
	}
	return nil
}

// hasLeftAddress reports whether the candidate was found by an address that the user still has, but that their account gave up.
// SCIM may have confirmed the address since, so this never applies to its users.
func (m *matcher) hasLeftAddress(c candidate) bool {
	link := m.lastValidLink(c.user)
	return link != nil && c.user.Source != directory.SourceSCIM && m.email != "" && link.Account.Outdated == m.email && c.user.Email() == m.email &&
		!m.sharesID(link)
}

// isOtherProvisionedUser reports whether SCIM has said that a user is not the deleted one who has the account's ID. A later user
// whose externalId is of another kind may be the same person, provisioned again with another mapping.
func isOtherProvisionedUser(user *directory.User, deleted *directory.DeletedUser) bool {
	id, old := user.ExternalID, deleted.User.ExternalID
	return user.Source == directory.SourceSCIM && deleted.User.Source == directory.SourceSCIM && id != "" && id != old &&
		(user.Created < deleted.Deleted || IsUniqueID(id) && IsUniqueID(old) && len(id) == len(old))
}

// maySucceed reports whether a user may be a new record of a deleted one: the user was created later or has the same externalId,
// or an owner has deleted a duplicate.
func maySucceed(user *directory.User, deleted *directory.DeletedUser, address string) bool {
	old := deleted.User
	if old.Source != directory.SourceSCIM &&
		(old.HasEmailAddress(address) || user.Source == directory.SourceSCIM && user.Created > old.Created) {
		return true
	}
	return user.Created >= deleted.Deleted || hasExternalIDOf(user, old) ||
		user.Source == directory.SourceSCIM && old.HasEmailAddress(address) && user.UserNameKey == address
}
