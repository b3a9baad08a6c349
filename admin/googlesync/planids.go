package googlesync

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
)

// accountIDOf prefers a user's link, unless Google says that its account is gone, and SCIM has reported a new one that nobody else
// uses. The link stays until the first sign-in of a recreated account.
func (p *planner) accountIDOf(user *directory.User) string {
	id := cmp.Or(p.o.GoogleIDOf(user), user.ExternalID)
	if p.absent[id] && p.hasProvisionedAccount(user) && !p.hasIDOfColleague(user) {
		return user.ExternalID
	}
	return id
}

// hasProvisionedAccount reports whether SCIM has given a user the ID of an account that exists.
func (r *reading) hasProvisionedAccount(user *directory.User) bool {
	return user.Source == directory.SourceSCIM && r.accounts[user.ExternalID] != nil
}

// hasIDOfColleague reports whether another user has the account that a user's externalId names. As at a sign-in, an inactive
// provisioned user with the same externalId is only a duplicate.
func (s snapshot) hasIDOfColleague(user *directory.User) bool {
	isSamePerson := map[directory.ResourceID]bool{user.ID: true}
	for other := range s.o.UsersByExternalID(user.ExternalID) {
		if other.ID != user.ID && other.Active {
			return true
		}
		isSamePerson[other.ID] = other.Source == directory.SourceSCIM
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

// planCorrections replaces an externalId that names a colleague's account with the ID of the user's own link. Once an account is
// managed, every user with its ID counts as its user. These steps therefore come first, and mark no account as managed.
func planCorrections(now snapshot, read *reading) (steps []step) {
	for user := range now.o.AllUsers() {
		id := now.o.GoogleIDOf(user)
		if !user.Active || user.Source != directory.SourceSCIM || id == "" || id == user.ExternalID {
			continue
		}
		namesAccount := read.hasProvisionedAccount(user) || len(now.usersLinkedTo(user.ExternalID)) > 0
		if namesAccount && now.hasIDOfColleague(user) {
			steps = append(steps, step{kind: directory.GoogleTakeOverUser, id: id, user: user})
		}
	}
	return steps
}
