package match

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// DecideAssertion returns the user of an account that an identity assertion names. Only a link or SCIM's externalId can point to
// that user, and the rules must agree without changing a link. The result is never a hold or a new user, and has no update. Its
// Subject is empty if the user has no link.
func DecideAssertion(view *state.View, connection *directory.Connection, id *Identity) Result {
	needsSignIn := Result{Refusal: NeedsSignIn}
	m, ok := newMatcher(view, connection, id)
	if !ok || len(m.subjects) == 0 {
		return needsSignIn
	}
	if v := m.applyLimits(); v != nil {
		return m.conclude(directory.RuleLimits, v)
	}
	user, link := m.findAssertedUser()
	if user == nil {
		return needsSignIn
	}
	subject := ""
	if link != nil { // An assertion says less than a sign-in, so the rules get what the link has recorded.
		m, subject = newMatcherIn(view, m.o, connection, new(repeatSignIn(connection, link))), link.Subject
	}
	switch result := m.decide(); {
	case result.Cause != 0:
		return needsSignIn
	case result.Refusal != 0:
		return result
	case result.User != user || len(result.Update.Retires) > 0:
		return needsSignIn
	default:
		return Result{Rule: result.Rule, User: user, Subject: subject}
	}
}

// findAssertedUser returns the user to whom the account's link or externalId points, and that user's link. Both may be nil.
func (m *matcher) findAssertedUser() (*directory.User, *directory.Link) {
	if m.link = m.findLink(); m.link != nil {
		user, _ := m.o.User(m.link.User)
		if m.mayHaveChangedHands(user) {
			return nil, nil
		}
		return user, m.link
	}
	user := m.findProvisionedUser()
	if user == nil || m.mayBeRefused(user) {
		return nil, nil
	}
	link, linked := m.o.LinkOf(user.ID, m.connection.ID)
	if linked && m.wouldHaveFound(link) {
		return nil, nil
	}
	return user, link
}

// mayHaveChangedHands reports whether the account is linked by a NameID, and the rest of the assertion points away from the user.
func (m *matcher) mayHaveChangedHands(user *directory.User) bool {
	if m.isPermanent(m.link.Subject) {
		return m.hasChangedKind(user)
	}
	isOther := func(other *directory.User) bool { return other.ID != user.ID }
	hasOthersID := user.ExternalID != m.id.ExternalID && slices.ContainsFunc(append(m.holdersOfID(), m.leaversByExternalID()...), isOther)
	knownAddresses := []string{"", m.link.Account.Email, m.nameKey(m.id.NameID)}
	hasKnownAddress := slices.Contains(knownAddresses, m.email) || hasName(user, m.email)
	return hasOthersID || !hasKnownAddress || m.hasChangedKind(user)
}

// mayBeRefused reports whether an owner has refused an account with the address of the user or the assertion. A SAML account can
// be refused under an attribute that no assertion has.
func (m *matcher) mayBeRefused(user *directory.User) bool {
	for account := range m.o.RefusedAccounts() {
		if account.Email != "" && (account.Email == m.email || hasName(user, account.Email)) {
			return true
		}
	}
	return false
}

// wouldHaveFound reports whether the assertion has the kind of identifier that is a link's subject. If that identifier did not
// lead to the link, the link is another account's.
func (m *matcher) wouldHaveFound(link *directory.Link) bool {
	isNameID := func(subject string) bool { return !strings.HasPrefix(subject, directory.SubjectID) }
	if !m.connection.IsSAML() {
		return true
	}
	if isNameID(link.Subject) {
		return slices.ContainsFunc(m.subjects, isNameID)
	}
	return link.Evidence == directory.EvidenceExternalID
}
