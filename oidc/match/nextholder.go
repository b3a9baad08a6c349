package match

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// This file decides whether someone else may have both the NameID of a link and an address that was its user's.

// mayHaveChangedHands reports whether an account that is linked by name may no longer be the user's: the address has a next holder,
// or it was the user's and comes with another given name, or both it and the name were taken from the user. The change may merely be
// ahead of the identity provider, so the user's display name removes the doubt.
func (m *matcher) mayHaveChangedHands(link *directory.Link, user *directory.User) bool {
	name, reassignable := m.reassignableName(link)
	sent := sanitizeDisplayName(m.id.Name)
	isProvisioned := user.Source == directory.SourceSCIM
	if !reassignable || !isProvisioned && isAddress(name) || user.HasEmailAddress(m.email) || areSameName(sent, user.PersonalName()) {
		return false
	}
	hadAddress := m.hasOrHadName(user, m.email)
	if !hadAddress && (!isProvisioned || !link.Account.Recorded || hasName(user, name) || !m.trustsEmail()) {
		return false
	}
	isConfirmed, holders := m.confirms(user), m.findNextHolders(link, user)
	namesHolder := slices.ContainsFunc(holders, func(holder *directory.User) bool { return areSameName(sent, holder.PersonalName()) })
	if hasName(user, name) && hasName(user, m.email) {
		// SCIM lists the name and the alias, as for a person's second account. Any other holder has another user name.
		return !isConfirmed && areDifferentGivenNames(lastName(user, &link.Account), sent) || namesHolder && hasUnrelatedName(user, sent)
	}
	if areSameName(sent, link.Account.Name) {
		return namesHolder // The next holder may have signed in through the link before anything showed the change.
	}
	was := lastName(user, &link.Account)
	if m.gaveUp(user, m.email) || m.gaveUp(user, name) || hasUnrelatedName(user, sent) {
		was = cmp.Or(was, user.PersonalName())
	}
	return len(holders) > 0 || hadAddress && (areDifferentGivenNames(was, sent) || !isConfirmed && m.gaveUp(user, name))
}

// mayHaveLeftAccount reports whether a user belongs to another connection, and only an alias or a former name connects them with an
// account that is linked by name. An alias may merely forward mail. The user's display name removes the doubt.
func (m *matcher) mayHaveLeftAccount(link *directory.Link, user *directory.User) bool {
	name, reassignable := m.reassignableName(link)
	if !reassignable || user.HasEmailAddress(name) || user.HasEmailAddress(m.email) || !m.o.BelongsToOtherConnection(user, m.connection) ||
		!m.hasOrHadName(user, name) && !m.hasOrHadName(user, m.email) {
		return false
	}
	sent := sanitizeDisplayName(m.id.Name)
	if login, _, _ := strings.Cut(name, "@"); isAddress(sent) || directory.Fold(sent) == login {
		sent = "" // Every holder of the account has this display name.
	}
	if areSameName(sent, user.PersonalName()) || areSameName(sent, link.Account.Name) {
		return false
	}
	// Unless the user is known to have moved, this account may be their only one, so an absent name must not lock them out.
	return m.hasMoved(link, user, name) || areUnrelatedNames(sent, link.Account.Name) || hasUnrelatedName(user, sent)
}

// hasMoved reports whether a user has exchanged the account's NameID or address for one with which they can sign in elsewhere.
func (m *matcher) hasMoved(link *directory.Link, user *directory.User, name string) bool {
	wasPrimary := slices.Contains(
		[]directory.Evidence{directory.EvidenceUserName, directory.EvidenceEmail, directory.EvidenceJustInTime}, link.Evidence)
	domain := EmailDomain(cmp.Or(user.Email(), user.UserNameKey))
	other, ok := m.o.ConnectionForDomain(domain)
	return (m.gaveUp(user, name) || m.gaveUp(user, m.email) || hasName(user, name) && wasPrimary) && ok && m.o.IsAuthoritative(other, domain)
}

func hasUnrelatedName(user *directory.User, other string) bool {
	return user.DisplayName != user.UserName && areUnrelatedNames(user.DisplayName, other)
}

// areUnrelatedNames reports whether neither a display name nor an account's name has all the words of the other. An account may
// always have had a name of its own, such as "Ann Lee" or "Dr. Admin Ann Lee" for "Admin Ann Lee".
func areUnrelatedNames(displayName, accountName string) bool {
	own, sent := nameWords(displayName), nameWords(accountName)
	lacksWord := func(name, words []string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(name, word) })
	}
	return !isAddress(accountName) && lacksWord(own, sent) && lacksWord(sent, own)
}

// areDifferentGivenNames compares two display names, either of which may be unknown. A rename keeps the given name.
func areDifferentGivenNames(a, b string) bool {
	was, is := givenName(a), givenName(b)
	return was != "" && is != "" && was != is && areDifferentNames(a, b)
}

// findNextHolders returns the other people who may have got the account's address since a link was created.
// Those who have left or were renamed count too, because their account may still have that name and address.
func (m *matcher) findNextHolders(link *directory.Link, user *directory.User) []*directory.User {
	holders := slices.Concat(m.holdersOf(m.email), m.findPreviousHolders(m.email, user))
	return slices.DeleteFunc(holders, func(holder *directory.User) bool {
		sharesAlias := hasName(user, m.email) && hasName(holder, m.email) && !holder.HasEmailAddress(m.email)
		return !m.isOtherPerson(holder, user) || holder.Created <= link.Created && !m.mayHaveGainedAddress(holder, link, user) ||
			sharesAlias && !areSameName(sanitizeDisplayName(m.id.Name), holder.PersonalName())
	})
}

// isOtherPerson reports whether a holder of the account's address is someone other than the user. An owner who invites an address
// that the user has not given up may mean the user.
func (m *matcher) isOtherPerson(holder, user *directory.User) bool {
	switch {
	case holder == user || holder.Source == directory.SourceRoot:
		return false
	case holder.EmailUnverified:
		return areDifferentNames(holder.PersonalName(), user.PersonalName())
	case m.gaveUp(user, m.email) || holder.Source == directory.SourceSCIM:
		return true
	}
	_, left := m.findAnyUser(holder.ID)
	_, pending := m.o.Invitation(holder.ID)
	return hasName(user, m.email) && (!left && !pending || areDifferentNames(holder.PersonalName(), user.PersonalName()))
}

// mayHaveGainedAddress reports whether a holder who is older than a link may have got the account's address after it. The ledger
// records when a user gives up an address, but not when they get one.
func (m *matcher) mayHaveGainedAddress(holder *directory.User, link *directory.Link, user *directory.User) bool {
	_, left := m.findAnyUser(holder.ID)
	hasChanged := holder.Modified > link.Created
	switch {
	case !m.gaveUp(user, m.email): // The user's alias may always have been the holder's address.
		sent, mayBeRenamed := sanitizeDisplayName(m.id.Name), len(holder.Emails) > 1 || m.o.WasRenamed(holder.ID)
		return hasName(user, m.email) && hasChanged &&
			(m.gaveUpAnAddress(holder) || mayBeRenamed && areSameName(sent, holder.PersonalName()) && hasUnrelatedName(user, sent))
	case left:
		return hasChanged
	}
	return holder.HasEmailAddress(m.email) || m.findRenameSeq(holder) > m.findRenameSeq(user)
}

func (m *matcher) gaveUpAnAddress(user *directory.User) bool {
	for former := range m.o.FormerNamesOf(user.ID) {
		if !former.External && isAddress(former.Name) {
			return true
		}
	}
	return false
}

// findRenameSeq returns the seq at which a user last gave up the account's address, or 0.
func (m *matcher) findRenameSeq(user *directory.User) uint64 {
	for former := range m.o.FormerHolders(m.email) {
		if former.User == user.ID && !former.External {
			return former.Seq
		}
	}
	return 0
}
