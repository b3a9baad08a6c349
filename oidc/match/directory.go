package match

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// applyDirectory gives the account the active SCIM user whose externalId is its ID. That replaces the user's other account.
func (m *matcher) applyDirectory() *verdict {
	user := m.provisioned
	if !isPresent(user) {
		return nil
	}
	if isPresent(m.known) && m.known.ExternalID == "" {
		return nil // SCIM has said nothing about the user who has the account.
	}
	// An unconfirmed user has a question already, and a binding is the answer to one.
	if !user.Is(directory.Unconfirmed) && user != m.bound && m.hasUnvouchedAccount(user) {
		return hold(directory.HoldNewAccount, LinkConflict, user)
	}
	return admit(user, directory.EvidenceExternalID)
}

// hasUnvouchedAccount reports whether a user has or had another account whose ID never was the externalId. SCIM may then have
// taken over that person's user by name, for somebody else.
func (m *matcher) hasUnvouchedAccount(user *directory.User) bool {
	if link, ok := m.o.LinkOf(user.ID, m.connection.ID); ok {
		return link != m.link && link.Evidence != directory.EvidenceExternalID && m.isOtherID(link)
	}
	// Only the ID that SCIM sends is compared, because another may have changed with the client.
	isSent := func(id directory.AccountID) bool {
		return subjectValue(m.connection.IsSAML(), id.Subject) == user.ExternalID
	}
	return m.showOtherAccount(m.o.RetiredLinksOf(user.ID), func(r *directory.RetiredLink) bool {
		return r.Evidence != directory.EvidenceExternalID && slices.ContainsFunc(m.comparableIDs(&r.Link), isSent)
	})
}

// externalIDs returns the values that are compared with a user's externalId.
func (m *matcher) externalIDs() (values []string) {
	if m.id.ExternalID != "" {
		values = append(values, m.id.ExternalID)
	}
	for _, id := range m.id.IDs {
		if value := strings.TrimPrefix(id.Subject, directory.SubjectName); id.Source == directory.SourceNameID && IsUniqueID(value) {
			values = append(values, value)
		}
	}
	return values
}

// findProvisionedUser returns the SCIM user whose externalId is the account's ID, or nil.
func (m *matcher) findProvisionedUser() *directory.User {
	for _, value := range m.externalIDs() {
		if user, ok := ProvisionedUser(m.o, value); ok && !m.isCoincidence(user, value) {
			return user
		}
	}
	return nil
}

// ProvisionedUser returns the only SCIM user with the given externalId. Deactivated users count only if no active user has it.
// IDs are compared as strings, so "7" does not match "07".
func ProvisionedUser(o *state.Organization, externalID string) (*directory.User, bool) {
	var active, inactive []*directory.User
	for user := range o.UsersByExternalID(externalID) {
		switch {
		case user.Source != directory.SourceSCIM:
		case isPresent(user):
			active = append(active, user)
		default:
			inactive = append(inactive, user)
		}
	}
	if len(active) == 0 && len(inactive) > 0 {
		return inactive[0], true
	}
	if len(active) != 1 {
		return nil, false
	}
	return active[0], true
}

// holdersOfID returns the existing users whose externalId is the account's ID.
func (m *matcher) holdersOfID() (users []*directory.User) {
	for _, value := range m.externalIDs() {
		for user := range m.o.UsersByExternalID(value) {
			if !m.isCoincidence(user, value) {
				users = append(users, user)
			}
		}
	}
	return users
}

// findOtherHolderOfID returns a user to whom SCIM has given the account's ID, unless the given user has it too. An ID that several
// users have identifies none of them, but rules out everyone else.
func (m *matcher) findOtherHolderOfID(user *directory.User) *directory.User {
	holders := m.holdersOfID()
	if slices.Contains(holders, user) {
		return nil
	}
	return findFirst(holders, func(other *directory.User) bool { return other.Source == directory.SourceSCIM })
}

func findFirst(users []*directory.User, accept func(*directory.User) bool) *directory.User {
	if i := slices.IndexFunc(users, accept); i >= 0 {
		return users[i]
	}
	return nil
}

// isCoincidence reports whether the account's short ID equals a user's externalId by chance, because the user got that ID from
// another identity provider.
func (m *matcher) isCoincidence(user *directory.User, value string) bool {
	if IsUniqueID(value) {
		return false
	}
	links := slices.Collect(m.o.LinksOf(user.ID))
	for _, retired := range m.o.RetiredLinksOf(user.ID) {
		links = append(links, &retired.Link)
	}
	links = slices.DeleteFunc(links, func(l *directory.Link) bool { return l.Subject != value && l.Account.Other.Subject != value })
	isHere := func(l *directory.Link) bool { return l.Issuer == m.connection.Issuer }
	return m.o.BelongsToOtherConnection(user, m.connection) || (len(links) > 0 && !slices.ContainsFunc(links, isHere))
}
