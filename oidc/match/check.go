package match

import (
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/idp"
)

// This file finds links that look wrong. A sign-in does not match an existing link again, so a link from an older release can
// contradict the rules in the other files.

// Suspicion is the reason why a link looks wrong.
type Suspicion string

// Values of Suspicion. They appear in the API, and docs/reference/linking.md explains each.
const (
	OtherUsersID      Suspicion = "other_users_id"
	OtherUsersName    Suspicion = "other_users_name"
	OtherUsersAddress Suspicion = "other_users_address"
	OtherConnection   Suspicion = "other_connection"
	FormerName        Suspicion = "former_name"
	UnknownAddress    Suspicion = "unknown_address"
	CreatedForOther   Suspicion = "created_for_other_account"
)

// Finding says why a link looks wrong. It is the zero value if the link does not.
type Finding struct {
	Suspicion Suspicion
	Other     *directory.User // the existing or deleted user to whom the account may belong; may be nil
}

// LinkChecker checks the links of one organization. It is not safe for concurrent use.
type LinkChecker struct {
	view       *state.View
	o          *state.Organization
	changedIDs map[directory.ConnectionID]bool // caches haveAllIDsChanged
}

// NewLinkChecker returns a LinkChecker for an organization in the given view.
func NewLinkChecker(view *state.View, o *state.Organization) *LinkChecker {
	return &LinkChecker{view, o, map[directory.ConnectionID]bool{}}
}

// Check compares a link with what is stored about its user and all others. It skips a deactivated user, whose link grants
// nothing and keeps a leaver out.
func (c *LinkChecker) Check(link *directory.Link) Finding {
	user, _ := c.o.User(link.User)
	connection, _ := c.o.Connection(link.Connection)
	if !user.Active {
		return Finding{}
	}
	// A connection that was disabled when another took over its domains keeps its links, but signs nobody in.
	if connection.Enabled && c.o.BelongsToOtherConnection(user, connection) {
		return Finding{Suspicion: OtherConnection}
	}
	m := &matcher{view: c.view, o: c.o, connection: connection}
	ids := storedIDs(connection, link)
	if slices.Contains(ids, user.ExternalID) && (IsUniqueID(user.ExternalID) || !connection.IsSAML()) {
		return Finding{} // a permanent ID outranks all names
	}
	for _, id := range ids {
		if other := m.findOtherUserByID(user, link, id); other != nil {
			return Finding{OtherUsersID, other}
		}
	}
	if finding := m.checkLinkedName(user, link); finding.Suspicion != "" {
		return finding
	}
	if finding := m.checkLinkedAddress(user, link); finding.Suspicion != "" {
		return finding
	}
	isSyncedForOther := link.Issuer == directory.GoogleIssuer && c.o.IsManagedGoogleID(user.ExternalID)
	if isSyncedForOther || hasNewID(connection, user, link) && !c.haveAllIDsChanged(connection) {
		return Finding{Suspicion: CreatedForOther}
	}
	return Finding{}
}

// subjectValue returns a link's subject as the identity provider sent it.
func subjectValue(isSAML bool, subject string) string {
	if isSAML {
		_, subject, _ = strings.Cut(subject, ":")
	}
	return subject
}

// storedIDs returns the values in a link that may equal an externalId.
func storedIDs(connection *directory.Connection, link *directory.Link) []string {
	ids := []string{subjectValue(connection.IsSAML(), link.Subject)}
	if other := link.Account.Other.Subject; other != "" {
		ids = append(ids, subjectValue(connection.IsSAML(), other))
	}
	return ids
}

// findOtherUserByID returns another existing or deleted user whose externalId is an ID of a link's account, or nil.
func (m *matcher) findOtherUserByID(user *directory.User, link *directory.Link, id string) *directory.User {
	// An externalId can be a nickname, which another user has as a NameID by chance.
	mayBeChance := !IsUniqueID(id)
	if isAddress(id) || mayBeChance && hasName(user, link.Account.Email) {
		return nil
	}
	for other := range m.o.UsersByExternalID(id) {
		_, linked := m.o.LinkOf(other.ID, link.Connection)
		if other != user && (!mayBeChance || !linked && !m.isCoincidence(other, id)) {
			return other
		}
	}
	for deleted := range m.o.DeletedUsersByName(id) {
		// A person who is deleted and provisioned again keeps the account, and a nickname can go to a new hire.
		if other := deleted.User; other.ExternalID == id && !mayBeChance && !isProvisionedAgain(user, other, link) {
			return other
		}
	}
	return nil
}

// isProvisionedAgain reports whether a user replaced a deleted user, and nothing shows that the two are different people.
func isProvisionedAgain(user, deleted *directory.User, link *directory.Link) bool {
	hasOwnID := user.Source == directory.SourceSCIM && deleted.Source == directory.SourceSCIM && user.ExternalID != ""
	return !hasOwnID && link.Created >= deleted.Modified && (user.UserNameKey == deleted.UserNameKey || user.HasEmailAddress(deleted.Email()))
}

// checkLinkedName checks a link by a NameID that can change hands.
func (m *matcher) checkLinkedName(user *directory.User, link *directory.Link) Finding {
	name, reassignable := m.reassignableName(link)
	if value := subjectValue(m.connection.IsSAML(), link.Subject); !reassignable && isAddress(value) {
		return m.checkAddressAsID(user, directory.Fold(value))
	}
	if !reassignable || name == user.UserNameKey || name == user.Email() {
		return Finding{}
	}
	// A name without a domain can equal another user's by chance.
	if isAddress(name) || !hasName(user, link.Account.Email) || m.o.HadName(user.ID, name) {
		if finding := m.findOtherHolder(user, name, OtherUsersName); finding.Suspicion != "" {
			return finding
		}
	}
	if !hasName(user, name) && m.o.HadName(user.ID, name) {
		return Finding{Suspicion: FormerName}
	}
	return Finding{}
}

// checkAddressAsID checks a link whose permanent ID is an address. Such an ID stays the same after a rename.
func (m *matcher) checkAddressAsID(user *directory.User, address string) Finding {
	if user.HasEmailAddress(address) || m.o.HadName(user.ID, address) {
		return Finding{}
	}
	return m.findOtherHolder(user, address, OtherUsersName)
}

// findOtherHolder looks for a user with a better claim to a name that is neither the given user's user name nor their primary
// address. An alias that no other user has or had is not suspect, because a new sign-in would match it too.
func (m *matcher) findOtherHolder(user *directory.User, name string, suspicion Suspicion) Finding {
	isAlias := hasName(user, name)
	for _, other := range m.holdersOf(name) {
		if other != user && (isAlias || other.UserNameKey == name || other.Email() == name) &&
			(isAddress(name) || !m.o.BelongsToOtherConnection(other, m.connection)) {
			return Finding{suspicion, other}
		}
	}
	if !isAlias {
		return Finding{}
	}
	if previous := m.findPreviousHolders(name, user); len(previous) > 0 {
		return Finding{suspicion, previous[0]}
	}
	if m.view.WasNameErased(m.o.Record().ID, name) {
		return Finding{Suspicion: suspicion}
	}
	return Finding{}
}

// checkLinkedAddress checks the address of the account's last sign-in.
func (m *matcher) checkLinkedAddress(user *directory.User, link *directory.Link) Finding {
	address := link.Account.Email
	switch {
	case address == "", address == user.UserNameKey, address == user.Email():
		return Finding{}
	case link.Evidence == directory.EvidenceJustInTime:
		return Finding{} // the account is known to be the user's
	case user.Source == directory.SourceSCIM && m.o.HadName(user.ID, address):
		return Finding{} // the user was renamed after that sign-in
	}
	if finding := m.findOtherHolder(user, address, OtherUsersAddress); finding.Suspicion != "" {
		return finding
	}
	// A link that was inherited from an earlier one is no better than that link.
	isUnproven := link.Evidence == directory.EvidenceUnknown || link.Evidence == directory.EvidenceRetiredLink
	if user.Source == directory.SourceSCIM && isUnproven && len(user.Emails) > 0 &&
		!hasName(user, address) && m.o.IsAuthoritative(m.connection, EmailDomain(address)) {
		return Finding{Suspicion: UnknownAddress}
	}
	return Finding{}
}

// wasLinkedAgain reports whether an older release linked a just-in-time user to an account long after creating the user, and
// the link has an ID of the kind that becomes an externalId.
func wasLinkedAgain(connection *directory.Connection, user *directory.User, link *directory.Link) bool {
	if user.Source != directory.SourceJIT || user.ExternalID == "" || link.Evidence != directory.EvidenceUnknown ||
		link.Created.UTC().Sub(user.Created.UTC()) < time.Minute {
		return false
	}
	if connection.IsSAML() {
		return strings.HasPrefix(link.Subject, directory.SubjectID)
	}
	return idp.ByIssuer(link.Issuer).Immutable == directory.SourceSub || link.Account.Other.Subject != ""
}

// hasNewID reports whether a just-in-time user was created for an account with another ID than the linked one.
func hasNewID(connection *directory.Connection, user *directory.User, link *directory.Link) bool {
	return wasLinkedAgain(connection, user, link) &&
		!slices.ContainsFunc(storedIDs(connection, link), func(id string) bool { return strings.EqualFold(id, user.ExternalID) })
}

// haveAllIDsChanged reports whether a new ID is the rule at a connection, as it is after a change of identity provider.
func (c *LinkChecker) haveAllIDsChanged(connection *directory.Connection) bool {
	if result, known := c.changedIDs[connection.ID]; known {
		return result
	}
	const minChanged = 3 // fewer could all be mistakes
	changed, kept := 0, 0
	for link := range c.o.LinksAt(connection.ID) {
		if user, _ := c.o.User(link.User); hasNewID(connection, user, link) {
			changed++
		} else if wasLinkedAgain(connection, user, link) {
			kept++
		}
	}
	c.changedIDs[connection.ID] = changed >= minChanged && changed > kept
	return c.changedIDs[connection.ID]
}
