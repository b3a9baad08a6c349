package match

import (
	"slices"

	"domicile/fsm/directory"
)

// This file tells the rules what the Google sync has stored.

func (m *matcher) isGoogle() bool { return m.connection.Issuer == directory.GoogleIssuer }

// followGoogleBinding lets the account's binding take the place of an externalId, which a restore can have made out of date.
func (m *matcher) followGoogleBinding() {
	if !m.isGoogle() {
		return
	}
	switch m.bound = m.o.GoogleUserOf(m.id.ExternalID); {
	case m.bound != nil && m.bound == m.known && m.bound.Source != directory.SourceSCIM:
		m.provisioned = nil
	case m.bound != nil:
		m.provisioned = m.bound
	case m.known != nil && m.provisioned != nil && m.isBoundToOtherAccount(m.provisioned):
		m.provisioned = nil
	}
}

// isBoundToOtherAccount reports whether runs follow another Google account for a user, so that this account's removal would not
// end the access.
func (m *matcher) isBoundToOtherAccount(user *directory.User) bool {
	return m.isGoogle() && m.o.IsBoundToOtherGoogleAccount(user, m.id.ExternalID)
}

// isAddressReassigned reports whether runs manage a user for another Google account. The user's address then has a new holder,
// whom the next run provisions.
func (m *matcher) isAddressReassigned(user *directory.User) bool {
	return m.isBoundToOtherAccount(user) && m.o.IsManagedGoogleID(m.o.GoogleAccountOf(user))
}

// isAnotherPersonsUser reports whether an owner has told the Google sync that the account is not a user's.
func (m *matcher) isAnotherPersonsUser(user *directory.User) bool {
	if !m.isGoogle() {
		return false
	}
	for hold := range m.o.GoogleHoldsOf(m.id.ExternalID) {
		if hold.Declined && hold.Cause == directory.HoldGoogleAccount && slices.Contains(hold.Candidates, user.ID) {
			return true
		}
	}
	return false
}

func (m *matcher) isKeptOutByGoogleSync() bool {
	return m.isGoogle() && m.view.IsGoogleAccountKeptOut(m.o, m.id.ExternalID, m.email)
}
