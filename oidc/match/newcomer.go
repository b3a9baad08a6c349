package match

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

const (
	maxDisplayName = 200
	maxExternalID  = 255
)

// applyNewcomer creates a user for an account that points to nobody, or refuses it if the connection creates no users.
func (m *matcher) applyNewcomer() *verdict {
	if len(m.namedUsers())+len(m.findOutsiders())+len(m.findRestoredUsers()) > 0 {
		return nil
	}
	if !m.connection.JustInTime {
		if foreign := findFirst(m.findByLogin(), m.isForeignLogin); foreign != nil {
			return refuse(ForeignUser, foreign)
		}
		if m.hasRootAddress() { // SCIM cannot provision this address either.
			return refuse(NewcomerReserved, nil)
		}
		return refuse(NotProvisioned, nil)
	}
	if refusal := m.checkNewUser(); refusal != 0 {
		return refuse(refusal, nil)
	}
	if len(m.findPossibleDuplicates()) > 0 {
		return nil
	}
	if m.isErasedAccount() && !m.wouldBeRestricted() {
		return hold(directory.HoldErasedAccount, NotProvisioned)
	}
	return &verdict{newUser: m.newUser(), evidence: directory.EvidenceJustInTime}
}

// applyHeld asks about an account that points to somebody, although no other rule has settled whose it is.
func (m *matcher) applyHeld() *verdict {
	if named := m.namedUsers(); len(named) > 0 {
		return hold(directory.HoldConflictingNames, Ambiguous, named...)
	}
	if outsiders := m.findOutsiders(); len(outsiders) > 0 {
		return hold(directory.HoldOutsideDomains, NotProvisioned, outsiders...)
	}
	return hold(directory.HoldConflictingNames, NewcomerTaken, m.findPossibleDuplicates()...)
}

// findOutsiders returns the active users whose own address the account sends, if that address is in none of the organization's
// domains. The identity provider is not trusted for it, but an owner knows their contractors.
func (m *matcher) findOutsiders() (users []*directory.User) {
	for _, name := range m.sentNames() {
		isUnverified := name == m.email && !m.id.EmailVerified
		if isAddress(name) && !isUnverified && !slices.Contains(m.o.Record().Domains, directory.EmailDomain(name)) {
			users = append(users, m.findOtherOwner(nil, name))
		}
	}
	return slices.DeleteFunc(users, func(user *directory.User) bool { return !isPresent(user) || !canMatchByEmail(user) })
}

// findPossibleDuplicates returns the existing users who have or had one of the account's IDs or names in any way.
func (m *matcher) findPossibleDuplicates() []*directory.User {
	users := slices.Concat(m.findRestoredUsers(), m.holdersOfID(), m.findUnmovedUsers())
	if m.link != nil {
		users = append(users, m.o.UserIncludingDeleted(m.link.User))
	}
	links := slices.Collect(m.o.LinksByNewAddress(m.email))
	for retired := range m.o.RetiredLinksByEmail(m.email) {
		links = append(links, &retired.Link)
	}
	for _, link := range links {
		// The user's account last had this address, although the user has another, and SCIM has not changed it since.
		user, ok := m.o.User(link.User)
		if !ok || link != m.lastValidLink(user) || m.hasOtherID(user) {
			continue
		}
		if user.Source != directory.SourceSCIM || link.Account.Outdated == user.Email() {
			users = append(users, user)
		}
	}
	for _, name := range m.sentNames() {
		// Two just-in-time users may prefer the same short name. The later one is named after their address.
		users = append(users, slices.DeleteFunc(m.holdersOf(name), func(user *directory.User) bool {
			return !isAddress(name) && (m.isForeign(user) || m.hasOtherID(user))
		})...)
	}
	return users
}

// hasRootAddress reports whether the root user's address is the account's login or its verified address. An address that anyone can
// claim does not count, because the answer reveals who the root user is.
func (m *matcher) hasRootAddress() bool {
	root := m.o.Record().RootEmail
	if root == "" || root == m.email && m.id.EmailDenied {
		return false
	}
	isRoot := func(name string) bool { return m.nameKey(name) == root }
	return root == m.email && m.id.EmailVerified || isRoot(m.id.NameID) || slices.ContainsFunc(m.id.UserNames, isRoot)
}

// checkNewUser returns the reason why the account cannot have a just-in-time user, or 0.
func (m *matcher) checkNewUser() Refusal {
	if slices.ContainsFunc(m.sentNames(), func(name string) bool { return m.o.Record().AccountKind(name) != directory.AccountNone }) {
		return NewcomerReserved
	}
	return m.checkAddress()
}

func (m *matcher) newUser() *command.UserFields {
	person := directory.Person{
		UserName: m.chooseUserName(), ExternalID: m.id.ExternalID, DisplayName: SanitizeDisplayName(m.id.Name), Email: m.address,
	}
	if len(person.ExternalID) > maxExternalID {
		person.ExternalID = ""
	}
	return &command.UserFields{
		Active: true, UserName: person.UserName, UserNameKey: directory.Fold(person.UserName), ExternalID: person.ExternalID,
		DisplayName: cmp.Or(person.DisplayName, person.UserName), Emails: []string{m.email},
		Attributes: directory.WithNames(person.Document(), m.namesToRecord()),
	}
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

// chooseUserName returns the account's preferred user name. It falls back to the verified email address if the name is missing,
// invalid or taken, or looks like an address. A SAML NameID is never used, because it is often a random ID.
func (m *matcher) chooseUserName() string {
	if len(m.id.UserNames) == 0 || m.connection.IsSAML() {
		return m.address
	}
	name := directory.TrimSpace(m.id.UserNames[0])
	_, taken := m.o.UserByName(directory.Fold(name))
	isInvalid := func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }
	if taken || name == "" || len(name) > MaxAddress || strings.ContainsFunc(name, isInvalid) || isAddress(name) {
		return m.address
	}
	return name
}

// SanitizeDisplayName replaces each kind of white space with a plain one, removes other unprintable characters, and truncates
// the name to maxDisplayName.
func SanitizeDisplayName(name string) string {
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
