package match

import (
	"slices"
	"strings"
	"unicode"

	"domicile/fsm/directory"
)

// This file decides whether a link still holds, and whether one link may replace another.

// findLink returns the account's link, or nil.
func (m *matcher) findLink() *directory.Link {
	for i, subject := range m.subjects {
		if i > 0 && !m.connection.IsSAML() {
			break // only the sub claim is ever the subject of a link
		}
		if link, ok := m.o.Link(m.connection.ID, m.connection.Issuer, subject); ok {
			return link
		}
	}
	return nil
}

// linkedCandidate returns the user of the account's link. The same NameID with another qualifier or format is another identifier,
// so it counts only if the address confirms the user.
func (m *matcher) linkedCandidate(link *directory.Link) candidate {
	user, _ := m.o.User(link.User)
	c := candidate{user: user, link: link}
	if !m.connection.IsSAML() || !strings.HasPrefix(link.Subject, directory.SubjectName) {
		return c
	}
	last := &link.Account
	otherQualifier := last.Qualifier != m.id.Qualifier
	otherFormat := last.Recorded && (last.Source != "") != m.isPermanent(link.Subject)
	switch {
	case !otherQualifier && !otherFormat, hasName(user, m.email):
		return c
	case last.Recorded && last.Email == m.email && (m.email != "" || !otherQualifier):
		return c
	case !last.Recorded && (m.email == "" || !hasAddress(user) || m.looksRenamed(user)):
		return c
	}
	return c.refused(LinkConflict)
}

// looksRenamed reports whether the account's unknown address is plausibly the user's new one, because the given name or the start
// of the address has stayed the same. It only ever keeps an existing link, and never creates one.
func (m *matcher) looksRenamed(user *directory.User) bool {
	if len(m.holdersOf(m.email)) > 0 {
		return false
	}
	if was, is := givenName(user.PersonalName()), givenName(m.id.Name); was != "" && is != "" {
		return was == is
	}
	return givenName(user.Email()) == givenName(m.email)
}

// givenName returns the first word of a name or an address, case-folded. In "Lee, Ann", it is the word after the comma.
func givenName(name string) string {
	if _, given, ok := strings.Cut(name, ","); ok {
		name = given
	}
	if words := nameWords(name); len(words) > 0 {
		return words[0]
	}
	return ""
}

func nameWords(name string) []string {
	return strings.FieldsFunc(directory.Fold(name), func(r rune) bool { return !unicode.IsLetter(r) })
}

// reassignableName returns the case-folded NameID of a link, unless the link is known to be by a permanent ID.
func (m *matcher) reassignableName(link *directory.Link) (string, bool) {
	if !m.connection.IsSAML() || link.Account.Source != "" {
		return "", false
	}
	for _, prefix := range []string{directory.SubjectAddress, directory.SubjectName} {
		if name, ok := strings.CutPrefix(link.Subject, prefix); ok {
			return directory.Fold(name), true
		}
	}
	return "", false
}

// isOutdated reports whether SCIM or an owner has taken the NameID of the account's link from the linked user. Keeping the link
// would sign in the next holder of the name as the previous one.
func (m *matcher) isOutdated(link *directory.Link, user *directory.User, named candidate) bool {
	name := directory.Fold(m.id.NameID)
	isOtherUser := named.isPrimary() && named.user != user
	switch {
	case user.Active && user.HasEmailAddress(name):
		return false
	case isOtherUser && named.user.HasEmailAddress(name) && (named.user.Active || user.Active):
		return true
	case !user.Active:
		// The link is what keeps a leaver out, unless the address shows that a new hire has the name.
		return isOtherUser && named.user.HasEmailAddress(m.email) && joinedAfter(named.user, user)
	case m.email != name && m.confirms(user):
		return false
	case user.Source == directory.SourceJIT && link.Account.Email == user.Email():
		return false // only sign-ins through this link have changed the user's address
	case m.email == "" && m.gaveUp(user, name) && m.o.BelongsToOtherConnection(user, m.connection):
		return true // the user has left both the name and this identity provider, and no address says otherwise
	}
	hasOtherAddress := m.email != name && m.contradicts(user, name) &&
		(link.Account.Email != "" || m.o.HadName(user.ID, name) && !m.hasOrHadName(user, m.email))
	if m.hasOrHadName(user, name) && (hasOtherAddress || m.wasGivenAway(name, user, link)) ||
		isOtherUser && m.gaveUp(user, name) && m.mayHaveChangedHands(link, user) {
		return true
	}
	sent := m.sentNames()
	if !isAddress(name) || slices.ContainsFunc(sent, func(name string) bool { return hasName(user, name) }) {
		return false
	}
	if user.Source != directory.SourceSCIM {
		return link.Account.Recorded && m.o.HadName(user.ID, name)
	}
	return isOtherUser || slices.ContainsFunc(sent, func(name string) bool { return m.gaveUp(user, name) })
}

// wasGivenAway reports whether another user has a name, or has had it since a link was created.
func (m *matcher) wasGivenAway(name string, user *directory.User, link *directory.Link) bool {
	return slices.ContainsFunc(m.holdersOf(name), func(u *directory.User) bool { return u != user && u.HasEmailAddress(name) }) ||
		slices.ContainsFunc(m.findPreviousHolders(name, user), func(u *directory.User) bool { return u.Modified > link.Created })
}

// checkLinkByName refuses a link by a reassignable NameID if the rest of the sign-in describes someone else.
func (m *matcher) checkLinkByName(linked, named candidate) candidate {
	user, last := linked.user, &linked.link.Account
	if user.Active && (m.mayHaveChangedHands(linked.link, user) || m.mayHaveLeftAccount(linked.link, user)) {
		return linked.refused(LinkConflict)
	}
	if !user.Active || m.confirms(user) || last.Recorded && last.Email == m.email {
		return linked
	}
	hasOtherUsersAddress := last.Email != "" && slices.ContainsFunc(m.findByPrimaryAddress(),
		func(c namedUser) bool { return c.user != user })
	isKnown := slices.ContainsFunc(m.sentNames(), func(name string) bool { return hasName(user, name) })
	// A link from before level 15 does not show whether the account has signed in since an owner changed the user's address.
	isInDoubt := user.Source == directory.SourceSCIM || !last.Recorded && m.o.HadName(user.ID, directory.Fold(m.id.NameID))
	// Without SCIM, nothing else would notice that a NameID has gone to someone else.
	isOtherPerson := user.Source != directory.SourceSCIM && (last.Email != "" || !last.Recorded) && m.email != "" &&
		areDifferentGivenNames(lastName(user, last), m.id.Name)
	if named.user != user && isAddress(m.id.NameID) && !isKnown && isInDoubt || hasOtherUsersAddress || isOtherPerson {
		return linked.refused(LinkConflict)
	}
	return linked
}

// checkOtherLinks decides whether an account may be linked to a user who has links already. It sets the candidate's link if the
// user's link is that of the same account, and returns the user's link if it must be retired.
func (m *matcher) checkOtherLinks(c candidate) (_ candidate, outdated *directory.Link) {
	link, linked := m.o.LinkOf(c.user.ID, m.connection.ID)
	switch {
	case linked && m.isSameAccount(link, c):
		c.link = link
		return c, nil
	case linked && (c.evidence == directory.EvidenceExternalID || m.wasRenamed(link, c)):
		return c, link
	case linked && m.kindOf(link.Subject, link.Account) != m.kindOf(m.subjects[0], m.account(directory.Account{}, nil, m.subjects[0])):
		return c.refused(IdentifierChanged), nil
	case linked:
		return c.refused(LinkConflict), nil
	}
	if c.evidence == directory.EvidenceEmail || c.evidence == directory.EvidenceAlias {
		for other := range m.o.LinksOf(c.user.ID) {
			connection, _ := m.o.Connection(other.Connection)
			if other.Issuer != m.connection.Issuer || !m.sharesID(other.WithSource(connection)) {
				return c.refused(LinkConflict), nil // one identity provider must not take over the users of another by address
			}
		}
	}
	return c, nil
}

// kindOf returns a value that is equal for two subjects if the identity provider identifies both accounts in the same way. A
// link from before level 15 is taken to be of the account's kind, unless its prefix differs.
func (m *matcher) kindOf(subject string, account directory.Account) string {
	if !m.connection.IsSAML() {
		return ""
	}
	prefix, _, _ := strings.Cut(subject, ":")
	if !account.Recorded && len(m.id.IDs) > 0 {
		account.Source = m.id.IDs[0].Source
	}
	return prefix + ":" + account.Source
}

// isSameAccount reports whether a user's link is the account's own, under another subject.
func (m *matcher) isSameAccount(link *directory.Link, c candidate) bool {
	if link.Account.Recorded && m.sharesID(link) && m.connection.IsSAML() {
		return true
	}
	name, reassignable := m.reassignableName(link)
	if !reassignable || !c.isPrimary() {
		return false
	}
	confirmed := m.trustsEmail() && c.user.Email() == directory.LowerASCII(m.address)
	if len(m.id.IDs) == 0 {
		// An opaque NameID is case-sensitive, so the address must confirm that only the case of a user name has changed.
		return confirmed && directory.LowerASCII(link.Subject) == directory.LowerASCII(m.subjects[0])
	}
	// The identity provider has started to send a permanent ID in place of the name.
	return isAddress(name) && slices.Contains(m.sentNames(), name) || confirmed && link.Account.Email == m.email
}

// wasRenamed reports whether a user's link is by a NameID that the user has since exchanged for the account's.
func (m *matcher) wasRenamed(link *directory.Link, c candidate) bool {
	old, reassignable := m.reassignableName(link)
	// A link by the current user name stays, because a second account may have the user's email address.
	if !reassignable || !c.isPrimary() || old == c.user.UserNameKey {
		return false
	}
	wasOwnName := m.hasOrHadName(c.user, old)
	if c.evidence == directory.EvidenceUserName {
		// An address that the user has given up may belong to someone else by now.
		hasSameAddress := m.email != "" && link.Account.Email == m.email && !m.gaveUp(c.user, m.email)
		return wasOwnName || isAddress(old) || hasSameAddress
	}
	return old != c.user.Email() && c.user.HasEmailAddress(directory.LowerASCII(m.address)) &&
		(wasOwnName || isAddress(old) && directory.LowerASCII(m.id.NameID) == m.email)
}

// hasOtherAccountNow reports whether a user is linked to an account that cannot be this one, so that a name that both have is a
// coincidence.
func (m *matcher) hasOtherAccountNow(user *directory.User) bool {
	link, linked := m.o.LinkOf(user.ID, m.connection.ID)
	if !linked || slices.Contains(m.subjects, link.Subject) {
		return false
	}
	c, outdated := m.checkOtherLinks(candidate{user: user, evidence: directory.EvidenceUserName})
	return outdated == nil && c.refusal == LinkConflict
}

// improvesOn reports whether the account's first subject is better than that of its link: a permanent ID in place of a NameID.
func (m *matcher) improvesOn(link *directory.Link) bool {
	return len(m.id.IDs) > 0 && link.Subject != m.subjects[0] && !strings.HasPrefix(link.Subject, directory.SubjectID)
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
	if link := m.lastValidLink(user); link != nil {
		return link.Account
	}
	return directory.Account{}
}

// account returns what a link with the given subject records about this sign-in. An absent value clears nothing in an existing
// link, which may be nil.
func (m *matcher) account(previous directory.Account, link *directory.Link, subject string) directory.Account {
	next := directory.Account{Recorded: true, Qualifier: m.id.Qualifier, Email: m.email, Name: sanitizeDisplayName(m.id.Name)}
	if len(next.Email) > MaxAddress {
		next.Email = ""
	}
	if next.Email == "" {
		next.Email = previous.Email
	}
	if next.Name == "" {
		next.Name = previous.Name
	}
	if link != nil && link.Subject == subject && subject != m.subjects[0] {
		next.Source, next.Other = previous.Source, previous.Other
		return next
	}
	for _, id := range m.id.IDs {
		if id.Subject == subject {
			next.Source = id.Source
		} else {
			next.Other = id
		}
	}
	return next
}
