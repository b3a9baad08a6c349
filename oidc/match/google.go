package match

import "domicile/fsm/directory"

// This file keeps a sign-in from deciding what the Google sync has not decided yet.

// awaitGoogleSync takes the directory's word away from a user whom runs may have given to another account.
func (m *matcher) awaitGoogleSync() *verdict {
	if m.awaitsGoogleRun(m.provisioned) {
		if m.known == nil {
			return refuse(LinkConflict, m.provisioned)
		}
		m.provisioned = nil
	}
	if m.known != nil && m.isUndecided(m.known) { // A sign-in as another user would end the link, and so decide.
		m.provisioned = nil
	}
	return nil
}

// isAddressReassigned reports whether the sync manages a user for another Google account. The user's address then has a new holder,
// whom the next run provisions.
func (m *matcher) isAddressReassigned(user *directory.User) bool {
	return m.connection.Issuer == directory.GoogleIssuer && m.o.IsSyncedFromGoogle(user.ExternalID) && user.ExternalID != m.id.ExternalID
}

func (m *matcher) isKeptOutByGoogleSync() bool {
	return m.connection.Issuer == directory.GoogleIssuer && m.view.IsGoogleAccountKeptOut(m.o, m.id.ExternalID, m.email)
}

// awaitsGoogleRun reports whether a user has a managed Google ID, but may be another account's. A restore can cause that, and only a
// run can ask Google whether the account was recreated. A choice that a run has left to an owner outlasts a disconnection.
func (m *matcher) awaitsGoogleRun(user *directory.User) bool {
	return isPresent(user) && m.o.IsManagedGoogleID(user.ExternalID) && m.o.DisputedGoogleLinkOf(user, m.email) != "" &&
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
