package match

import (
	"slices"

	"domicile/fsm/directory"
)

// This file applies the decisions that outlive a user or a connection: the answer "different person", an erasure, and a block.

// isDifferentPerson reports whether an owner has said that the account is not the user's.
func (m *matcher) isDifferentPerson(user *directory.User) bool {
	return m.o.DeclinedAccountCount() > 0 && m.hasAnswer(func(subject string, account *directory.Account) bool {
		return m.o.IsDifferentPerson(m.connection.Issuer, subject, account, user.ID)
	})
}

// isAnswered reports whether an owner has ruled out all candidates. If SCIM has since given one of them the account's ID, it may
// have reused that record, and only a new answer can split it.
func (m *matcher) isAnswered(cause directory.HoldCause, candidates []*directory.User) bool {
	mayBeReused := cause == directory.HoldNewAccount && candidates[0] == m.provisioned
	return !mayBeReused && !slices.ContainsFunc(candidates, func(user *directory.User) bool { return !m.isDifferentPerson(user) })
}

// isErasedAccount reports whether the account was linked to an erased user, or has the ID that SCIM sent for one.
func (m *matcher) isErasedAccount() bool {
	org := m.o.Record().ID
	wasLinked := func(subject string) bool { return m.view.WasAccountErased(org, m.connection.Issuer, subject) }
	wasProvisioned := func(id string) bool { return IsUniqueID(id) && m.view.WasProviderIDErased(org, id) }
	hadLink := func(form *matcher) bool { return slices.ContainsFunc(form.subjects, wasLinked) }
	return slices.ContainsFunc(m.withFormerDomains(), hadLink) || slices.ContainsFunc(m.externalIDs(), wasProvisioned)
}

// wouldBeRestricted reports whether the ledger would create the account's user blocked or unconfirmed. That tells the owners more
// than a hold without candidates.
func (m *matcher) wouldBeRestricted() bool {
	fields := m.newUser()
	user := &directory.User{UserNameKey: fields.UserNameKey, ExternalID: fields.ExternalID, Emails: fields.Emails}
	return m.o.IsExternalIDBlocked(user.ExternalID) || len(m.o.BlockedPersonsLike(user)) > 0
}

// isErasedBlockedPerson reports whether an account that is not linked to the user yet has the ID of a blocked user who was erased.
// Until the erasure, the rule for leavers recognizes it.
func (m *matcher) isErasedBlockedPerson(user *directory.User) bool {
	isKnown := user == m.known || (m.link != nil && m.link.User == user.ID)
	return !isKnown && slices.ContainsFunc(m.id.IDs, func(id directory.AccountID) bool {
		return m.o.IsAccountOfErasedBlockedUser(m.connection.Issuer, id.Subject)
	})
}
