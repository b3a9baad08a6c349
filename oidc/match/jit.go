package match

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// This file creates just-in-time users, and keeps their names and addresses current.

const (
	maxDisplayName = 200
	maxExternalID  = 255
)

// createUser returns a new user for an unknown account. The account's outdated link may be nil.
func (m *matcher) createUser(outdated *directory.Link) Result {
	for _, name := range m.sentNames() {
		if m.o.Record().AccountKind(name) != directory.AccountNone {
			return refuse(NewcomerReserved, nil)
		}
	}
	if refusal := m.checkAddress(); refusal != 0 {
		return refuse(refusal, nil)
	}
	if leaver, hasLeft := m.findLeaver(); hasLeft {
		return refuse(Inactive, leaver)
	}
	if user := m.findPossibleDuplicate(); user != nil {
		return refuse(NewcomerTaken, user)
	}
	person := directory.Person{
		UserName: m.chooseUserName(), ExternalID: m.id.ExternalID, DisplayName: sanitizeDisplayName(m.id.Name), Email: m.address,
	}
	if len(person.ExternalID) > maxExternalID {
		person.ExternalID = ""
	}
	result := Result{Evidence: directory.EvidenceJustInTime, Subject: m.subjects[0], NewUser: &command.UserFields{
		Active: true, UserName: person.UserName, UserNameKey: directory.Fold(person.UserName), ExternalID: person.ExternalID,
		DisplayName: cmp.Or(person.DisplayName, person.UserName), Emails: []string{m.email}, Attributes: person.Document(),
	}}
	result.Update = command.LinkUpdate{Evidence: result.Evidence, Account: m.account(directory.Account{}, nil, result.Subject)}
	if outdated != nil {
		result.Update.Retires = []string{outdated.Subject}
	}
	return result
}

// checkAddress returns the reason why a user cannot get the account's address, or 0.
func (m *matcher) checkAddress() Refusal {
	switch {
	case m.address == "":
		return NewcomerNoEmail
	case m.o.Record().AccountKind(m.email) != directory.AccountNone:
		return NewcomerReserved
	case !m.o.IsAuthoritative(m.connection, EmailDomain(m.address)):
		return NewcomerDomain
	case !m.id.EmailVerified:
		return NewcomerEmail
	}
	return 0
}

// findPossibleDuplicate returns an existing user who did not match, but who may be the same person. It returns nil if there is
// none.
func (m *matcher) findPossibleDuplicate() *directory.User {
	for _, retired := range m.findRetiredLinks() {
		if user, ok := m.o.User(retired.User); ok && !retired.IsContradicted() {
			return user // the user was deleted and restored
		}
	}
	links := slices.Collect(m.o.LinksByNewAddress(m.email))
	for retired := range m.o.RetiredLinksByEmail(m.email) {
		links = append(links, &retired.Link)
	}
	for _, link := range links {
		// The user's account last had this address, although the user has another, and SCIM has not changed it since.
		user, ok := m.o.User(link.User)
		if ok && link == m.lastValidLink(user) && (user.Source != directory.SourceSCIM || link.Account.Outdated == user.Email()) &&
			!m.hasOtherID(user) {
			return user
		}
	}
	for _, value := range m.externalIDs() {
		for user := range m.o.UsersByExternalID(value) {
			if !m.isCoincidence(user, value) {
				return user
			}
		}
	}
	for _, name := range m.sentNames() {
		for _, user := range m.holdersOf(name) {
			if isAddress(name) || !m.isForeign(user) && !m.hasOtherAccountNow(user) {
				return user
			}
		}
	}
	return nil
}

// chooseUserName returns the account's preferred user name. It falls back to the verified email address if the name is missing,
// invalid or taken, or looks like an address. A SAML NameID is never used, because it is often a random ID.
func (m *matcher) chooseUserName() string {
	if len(m.id.UserNames) == 0 || m.connection.IsSAML() {
		return m.address
	}
	name := m.id.UserNames[0]
	_, taken := m.o.UserByName(directory.Fold(name))
	isInvalid := func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }
	if taken || len(name) > MaxAddress || strings.ContainsFunc(name, isInvalid) || isAddress(name) {
		return m.address
	}
	return name
}

// sanitizeDisplayName replaces each kind of white space with a plain one, removes other unprintable characters, and truncates
// the name to maxDisplayName.
func sanitizeDisplayName(name string) string {
	visible := strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case unicode.IsPrint(r):
			return r
		}
		return -1
	}, name)
	return directory.Truncate(strings.Join(strings.Fields(visible), " "), maxDisplayName)
}

// follow returns a just-in-time user's fields with the changes at the identity provider, or nil if there are none. Only a value
// that differs from the previous sign-in's is a change, so an owner's edit stays. If the user cannot have the new address,
// follow also returns the address that the user keeps.
func (m *matcher) follow(user *directory.User, previous directory.Account) (profile *command.UserFields, outdated string) {
	if user.EmailUnverified {
		return nil, "" // the user is kept for the holder of the imported address, and the account may be someone else's
	}
	if user.Source != directory.SourceJIT {
		return nil, m.outdatedAddress(user, previous)
	}
	name := sanitizeDisplayName(m.id.Name)
	newName := name != previous.Name
	newAddress := m.email != previous.Email || previous.Outdated != "" && previous.Outdated == user.Email()
	// Without a previous value, the user's record shows whether an owner may have edited it.
	if previous.Name == "" {
		newName = user.Modified == user.Created || user.PersonalName() == "" || user.DisplayName == user.UserName
	}
	if previous.Email == "" {
		newAddress = !m.o.WasRenamed(user.ID)
	}
	newName = newName && name != "" && name != user.DisplayName
	newAddress = newAddress && m.email != "" && m.email != user.Email()
	if m.email == "" {
		outdated = previous.Outdated
	}
	if newAddress && !m.canTakeAddress(user) {
		newAddress, outdated = false, user.Email()
	}
	if !newName && !newAddress {
		return nil, outdated
	}
	next := command.UserFieldsOf(user)
	if newAddress {
		if !newName && directory.Fold(user.DisplayName) == user.Email() {
			newName, name = true, m.address
		}
		next.Emails, next.Attributes = []string{m.email}, directory.WithEmail(next.Attributes, m.address)
		if isAddress(user.UserName) {
			next.UserName, next.UserNameKey = m.address, m.email
			next.Attributes, _ = directory.ReplaceUserName(next.Attributes, m.address)
		}
	}
	if newName {
		next.DisplayName, next.Attributes = name, directory.WithDisplayName(next.Attributes, name)
	}
	return &next, outdated
}

// outdatedAddress returns the address of a user who does not follow the identity provider, if the account has given it up.
func (m *matcher) outdatedAddress(user *directory.User, previous directory.Account) string {
	if m.email == "" {
		return previous.Outdated
	}
	// An invited user was first found by address, so the account had that address, unless an owner has changed it.
	hadIt := previous.Email == user.Email() || previous.Outdated == user.Email() ||
		previous.Email == "" && user.Source == directory.SourceInvited && !m.o.HadName(user.ID, m.email)
	if !hadIt || hasName(user, m.email) || !m.trustsEmail() {
		return ""
	}
	return user.Email()
}

// canTakeAddress reports whether the account's address passes the checks for a new user's.
func (m *matcher) canTakeAddress(user *directory.User) bool {
	return m.checkAddress() == 0 && m.findLeaverByName(m.email) == nil &&
		!slices.ContainsFunc(m.holdersOf(m.email), func(other *directory.User) bool { return other != user })
}
