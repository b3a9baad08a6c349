package match

import (
	"slices"

	"domicile/fsm/directory"
)

// An account's names are its verified address in the connection's domains, and its logins: the NameID, upn and preferred_username.

// applyNames links the account to the only active user whom its names fit.
func (m *matcher) applyNames() *verdict {
	fit := m.findFit()
	user := fit.user
	if user == nil {
		return nil
	}
	if m.isAddressReassigned(user) {
		return refuse(NotProvisioned, nil)
	}
	if refusal := m.checkUserLimits(user); refusal != 0 {
		return fit // conclude refuses the account.
	}
	if others := distinctUsers(append([]*directory.User{user, m.findOtherHolderOfID(user)}, m.findRestoredUsers()...)); len(others) > 1 {
		return hold(directory.HoldConflictingNames, Ambiguous, others...)
	}
	return m.admitUnlessLinked(user, fit.evidence)
}

// findRestoredUsers returns the existing users who had one of the account's IDs until they were deleted.
func (m *matcher) findRestoredUsers() (users []*directory.User) {
	for _, retired := range m.findRetiredLinks() {
		if user, _ := m.o.User(retired.User); isPresent(user) && !retired.IsContradicted() {
			users = append(users, user)
		}
	}
	return users
}

// findFit returns the only active user whom the account's names fit, with the evidence. The verdict has no user if there is none.
// Of several users with the same address, the one whose user name it is comes first.
func (m *matcher) findFit() *verdict {
	logins := m.findByTrustedLogin()
	fits := slices.DeleteFunc(m.namedUsers(), func(user *directory.User) bool { return !m.fits(user, logins) })
	if len(fits) > 1 {
		fits = slices.DeleteFunc(fits, func(user *directory.User) bool { return user.UserNameKey != m.email })
	}
	switch {
	case len(fits) != 1:
		return new(verdict)
	case slices.Contains(logins, fits[0]):
		return admit(fits[0], directory.EvidenceUserName)
	case fits[0].HasEmailAddress(m.email):
		return admit(fits[0], directory.EvidenceEmail)
	}
	return admit(fits[0], directory.EvidenceAlias)
}

// fits reports whether a user has the account's address, and its login too if that is anybody's user name.
func (m *matcher) fits(user *directory.User, logins []*directory.User) bool {
	for _, other := range logins {
		// A deactivated user keeps a user name that may have gone to a new hire as an address.
		if other != user && (isPresent(other) || !hasName(user, other.UserNameKey)) {
			return false
		}
	}
	switch {
	case user.HasEmailAddress(m.email):
		return true
	case hasName(user, m.email):
		return m.isExclusiveAlias(user, m.email) && m.findLeaverByNames() == nil && !m.isKeptOutByGoogleSync()
	}
	return !m.contradicts(user)
}

// contradicts reports whether an address that the user lacks speaks against the user whose user name the account sends.
func (m *matcher) contradicts(user *directory.User) bool {
	hasAddress := len(user.Emails) > 0 || m.lastAccount(user).Email != ""
	switch {
	case m.email == "":
		return false
	case m.trustsEmail():
		return hasAddress || len(m.holdersOf(m.email)) > 0
	case isAddress(user.UserNameKey):
		return false // An address that the connection is not trusted for says less than the login.
	}
	// A short login can equal a user name by chance. The same name in an internal domain is no other person's.
	domain := directory.EmailDomain(m.email)
	return hasAddress && (m.email != user.UserNameKey+"@"+domain || IsOrganizationDomain(m.o.Record(), domain))
}

// isExclusiveAlias reports whether no other user has or had an alias. It may be a shared mailbox, or a leaver's address that is
// forwarded to a colleague.
func (m *matcher) isExclusiveAlias(user *directory.User, alias string) bool {
	return len(m.holdersOf(alias)) == 1 && len(m.findPreviousHolders(alias, user)) == 0 && !m.view.WasNameErased(m.o.Record().ID, alias)
}

// namedUsers returns the active users who have one of the account's names, those by login first.
func (m *matcher) namedUsers() []*directory.User {
	users := m.findByTrustedLogin()
	if m.trustsEmail() {
		users = append(users, slices.DeleteFunc(m.holdersOf(m.email), func(u *directory.User) bool { return !canMatchByEmail(u) })...)
	}
	return slices.DeleteFunc(distinctUsers(users), func(user *directory.User) bool { return !isPresent(user) })
}

// findByTrustedLogin is findByLogin without the users of other connections.
func (m *matcher) findByTrustedLogin() []*directory.User {
	return slices.DeleteFunc(m.findByLogin(), m.isForeignLogin)
}

func (m *matcher) isForeignLogin(user *directory.User) bool {
	return !isAddress(user.UserNameKey) && m.isForeign(user)
}

// findByLogin returns the SCIM users whose user name the account has. Other users are excluded because their user name is
// an email address, which proves nothing unless the identity provider has verified it.
func (m *matcher) findByLogin() (users []*directory.User) {
	for _, name := range m.id.UserNames {
		key := m.nameKey(name)
		name = directory.TrimSpace(name)
		user, ok := m.o.UserByName(key)
		if !ok || user.Source != directory.SourceSCIM || !m.trustsUserName(name, key) {
			continue
		}
		isUnverified := user.EmailUnverified && key == user.Email()
		// Only ASCII names match case-insensitively, because otherwise "ſ" would match "s".
		if stored := directory.TrimSpace(user.UserName); !isUnverified && (name == stored || directory.IsASCII(name+stored)) {
			users = append(users, user)
		}
	}
	return users
}

// findOtherOwner returns a user other than the given one, who may be nil, whose user name or primary address is a name.
func (m *matcher) findOtherOwner(user *directory.User, name string) *directory.User {
	return findFirst(m.holdersOf(name), func(other *directory.User) bool {
		return other != user && other.HasEmailAddress(name) && (isAddress(name) || !m.isForeign(other))
	})
}

// isForeign reports whether a user belongs to another connection, so that a name without a domain says nothing about them. A
// user without an address belongs to the enabled connection at which they are linked, if the domains are divided.
func (m *matcher) isForeign(user *directory.User) bool {
	if len(user.Emails) > 0 || isAddress(user.UserNameKey) {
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
	return m.id.EmailVerified && m.email != m.o.Record().RootEmail &&
		(m.trustsAnyDomain || m.o.IsAuthoritative(m.connection, EmailDomain(m.address)))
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

// hasName reports whether a case-folded name is the user's user name or one of their addresses.
func hasName(user *directory.User, name string) bool {
	return name != "" && (user.UserNameKey == name || slices.Contains(user.Emails, name))
}

// nameKey returns the key under which a user would have a name that the identity provider has sent.
func (m *matcher) nameKey(name string) string { return m.o.NameKeyFor(directory.Fold(name)) }

// sentNames returns the account's logins and its address, case-folded.
func (m *matcher) sentNames() (names []string) {
	for _, name := range append([]string{m.address, m.id.NameID}, m.id.UserNames...) {
		if key := m.nameKey(name); key != "" && !slices.Contains(names, key) {
			names = append(names, key)
		}
	}
	return names
}
