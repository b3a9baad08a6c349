package googlesync

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/google"
)

// accountIDOf prefers a user's link, unless Google says that its account is gone, and SCIM has reported a new one that nobody else
// uses. The link stays until the first sign-in of a recreated account.
func (p *planner) accountIDOf(user *directory.User) string {
	id := cmp.Or(p.o.GoogleIDOf(user), user.ExternalID)
	if p.absent[id] && p.mayBeRecreatedAs(user, p.accounts[user.ExternalID]) {
		return user.ExternalID
	}
	if id == user.ExternalID {
		return cmp.Or(p.overlookedAccountOf(user), id)
	}
	return id
}

// overlookedAccountOf returns an account that contradicts a user's externalId, but that the ledger ignores. Either its link was
// retired, or the externalId was managed before a restore or another identity provider gave it to the user.
func (p *planner) overlookedAccountOf(user *directory.User) string {
	account := p.accounts[user.ExternalID]
	other := p.otherAccountOf(user, account)
	if other == "" || p.o.IsGoogleTakeoverBarred(user) {
		return other
	}
	linked := p.accounts[other]
	isInUse := account != nil || p.o.IsSyncedFromGoogle(user.ExternalID) && (!p.isManaged(user) || hasAddressOf(user, linked))
	if isInUse && (linked != nil || p.doubted[other] || p.hasIDOfColleague(user)) {
		return other
	}
	return ""
}

// hasAddressOf is false if the account is nil.
func hasAddressOf(user *directory.User, account *google.User) bool {
	return account != nil && user.UserNameKey == directory.Fold(account.PrimaryEmail)
}

// otherAccountOf returns the linked account that contradicts a user's externalId, or "". The given account is the one that the
// externalId names, or nil.
func (s snapshot) otherAccountOf(user *directory.User, account *google.User) string {
	if account == nil {
		return s.o.DisputedGoogleLinkOf(user, "")
	}
	return s.o.DisputedGoogleLinkOf(user, directory.Fold(account.PrimaryEmail))
}

// markTakeover makes the ledger remember that a user belongs to the account that the externalId names, although the user last
// signed in with another. Runs then ignore the link, even if that account returns.
func (p *planner) markTakeover(user *directory.User, id string) {
	if user.ExternalID == id && p.o.OtherGoogleIDOf(user) != "" {
		p.mark(directory.GoogleTakeover(user), false)
	}
}

// mayBeRecreatedAs reports whether SCIM has given a user the ID of an account that nobody else uses. The account is the one that the
// user's externalId names, or nil.
func (s snapshot) mayBeRecreatedAs(user *directory.User, account *google.User) bool {
	return account != nil && user.Source == directory.SourceSCIM && !s.hasIDOfColleague(user)
}

// hasIDOfColleague reports whether another user has the account that a user's externalId names. As at a sign-in, an inactive
// provisioned user with the same externalId is only a duplicate of an active one.
func (s snapshot) hasIDOfColleague(user *directory.User) bool {
	isSamePerson := map[directory.ResourceID]bool{user.ID: true}
	for other := range s.o.UsersByExternalID(user.ExternalID) {
		if other.ID != user.ID && (other.IsActiveAtSource() || !user.IsActiveAtSource() && s.otherAccountOf(other, nil) == "") {
			return true
		}
		if user.IsActiveAtSource() && other.Source == directory.SourceSCIM {
			isSamePerson[other.ID] = true
		}
	}
	return slices.ContainsFunc(s.usersLinkedTo(user.ExternalID), func(id directory.ResourceID) bool { return !isSamePerson[id] })
}

func (s snapshot) usersLinkedTo(account string) (users []directory.ResourceID) {
	for connection := range s.o.Connections() {
		if link, ok := s.o.Link(connection.ID, directory.GoogleIssuer, account); ok {
			users = append(users, link.User)
		}
	}
	return users
}

// noteCorrection plans to replace an externalId that names a managed or a colleague's account with the ID of the user's own link.
func (p *planner) noteCorrection(user *directory.User, id string) {
	if id == user.ExternalID {
		return
	}
	namesAccount := p.accounts[user.ExternalID] != nil || len(p.usersLinkedTo(user.ExternalID)) > 0
	if p.o.IsSyncedFromGoogle(user.ExternalID) || namesAccount && p.hasIDOfColleague(user) {
		p.corrections = append(p.corrections, step{kind: directory.GoogleUpdateUser, id: id, user: user})
	}
}

// postponeColleagues leaves an account out of the plan until no other person has its ID. Once an account is managed, every user
// with its ID counts as its user, and so does the only active one at a sign-in.
func (p *planner) postponeColleagues() {
	postponed := make(map[string]bool)
	for _, s := range p.corrections {
		id := s.user.ExternalID
		p.findings.add(directory.FoundConflict, string(s.user.ID))
		if user, account := p.users[id], p.accounts[id]; user != nil && user.IsActiveAtSource() && (account == nil || !account.IsActive()) {
			p.findings.add(directory.FoundSuspended, string(user.ID))
		}
		postponed[id] = true
		delete(p.users, id)
	}
	p.ids = slices.DeleteFunc(p.ids, func(id string) bool { return postponed[id] })
}

// usersLinkedElsewhere returns the users who have an account's ID as their externalId, but have signed in with another.
// The account may be nil.
func (s snapshot) usersLinkedElsewhere(id string, account *google.User) (users []*directory.User) {
	for user := range s.o.UsersByExternalID(id) {
		if s.otherAccountOf(user, account) != "" {
			users = append(users, user)
		}
	}
	return users
}
