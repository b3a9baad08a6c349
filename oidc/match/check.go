package match

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/idp"
)

// This file finds links that need an owner's attention. Decide predicts which would be held, refused or moved. The rules do not
// question a link by a permanent ID, so the other checks compare those with what is stored.

// Suspicion is the reason why a link looks wrong.
type Suspicion string

// Values of Suspicion. They appear in the API, each with a sentence that explains it.
const (
	OtherUsersID      Suspicion = "other_users_id"
	OtherUsersName    Suspicion = "other_users_name"
	OtherUsersAddress Suspicion = "other_users_address"
	OtherConnection   Suspicion = "other_connection"
	FormerName        Suspicion = "former_name"
	UnknownAddress    Suspicion = "unknown_address"
	CreatedForOther   Suspicion = "created_for_other_account"
	Duplicate         Suspicion = "duplicate"
	WouldBeHeld       Suspicion = "held"
)

// Finding says why a link looks wrong. It is the zero value if the link does not.
type Finding struct {
	Suspicion Suspicion
	Other     *directory.User // the existing or deleted user to whom the account may belong; may be nil
	// Outcome is what happens if the account sends the same values again. It is 0 if the account then keeps its user.
	Outcome Outcome
	Cause   directory.HoldCause // set if Outcome is Held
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

// Check predicts a link's next sign-in, and compares the link with the other users. It skips an inactive user, whose link grants
// nothing and keeps a leaver out.
func (c *LinkChecker) Check(link *directory.Link) Finding {
	user, _ := c.o.User(link.User)
	connection, _ := c.o.Connection(link.Connection)
	switch {
	case !user.Active:
		return Finding{}
	case connection.Enabled && c.o.BelongsToOtherConnection(user, connection):
		// A connection that was disabled when another took over its domains keeps its links, but signs nobody in.
		return Finding{Suspicion: OtherConnection}
	case link.Evidence == directory.EvidenceOwner || link.Confirmed != "":
		return Finding{} // An owner has answered for this link.
	}
	m := newMatcherIn(c.view, c.o, connection, new(repeatSignIn(connection, link)))
	next := m.decide()
	if next.Refusal == RefusedAccount || next.Refusal == Declined {
		return Finding{}
	}
	outcome := outcomeFor(user, &next)
	finding := c.explain(m, user, link, outcome)
	switch {
	case finding.Suspicion != "" || outcome == 0:
	case outcome == Held:
		finding.Suspicion = WouldBeHeld
	default: // Unless a name is the reason, only an ID takes an account away from its user.
		finding.Suspicion = OtherUsersID
	}
	if finding.Other == nil {
		finding.Other = findFirst(distinctUsers(append(next.Candidates, next.User)), func(u *directory.User) bool { return u.ID != user.ID })
	}
	finding.Outcome, finding.Cause = outcome, next.Cause
	return finding
}

// explain returns the first reason that applies to a link.
func (c *LinkChecker) explain(m *matcher, user *directory.User, link *directory.Link, outcome Outcome) Finding {
	ids := storedIDs(m.connection, link)
	if original := m.findOriginal(user, ids); original != nil {
		return Finding{Suspicion: Duplicate, Other: original}
	}
	hasOwnID := slices.Contains(ids, user.ExternalID) && (IsUniqueID(user.ExternalID) || !m.connection.IsSAML())
	if hasOwnID && outcome == 0 {
		return Finding{} // A permanent ID outranks all names.
	}
	for _, id := range ids {
		if other := m.findOtherUserByID(user, link, id); other != nil {
			return Finding{Suspicion: OtherUsersID, Other: other}
		}
	}
	if finding := cmp.Or(m.checkSubject(user, link, outcome), m.checkLinkedAddress(user, link)); finding.Suspicion != "" {
		return finding
	}
	isSyncedForOther := link.Issuer == directory.GoogleIssuer && c.o.IsBoundToOtherGoogleAccount(user, link.Subject)
	if isSyncedForOther || (hasNewID(m.connection, user, link) && !c.haveAllIDsChanged(m.connection)) {
		return Finding{Suspicion: CreatedForOther}
	}
	return Finding{}
}

// findOriginal returns the existing or deleted SCIM user whom a just-in-time user duplicates, or nil. Removing that user at the
// identity provider does not end the duplicate's access. A user who has not left comes first.
func (m *matcher) findOriginal(user *directory.User, accountIDs []string) *directory.User {
	if user.Source != directory.SourceJIT {
		return nil
	}
	var found []*directory.User
	for _, id := range append([]string{user.ExternalID}, accountIDs...) {
		if IsUniqueID(id) {
			holders := append(slices.Collect(m.o.UsersByExternalID(id)), m.deletedHoldersOf(id)...)
			found = append(found, slices.DeleteFunc(holders, func(other *directory.User) bool { return other.ExternalID != id })...)
		}
	}
	if address := user.Email(); address != "" {
		for _, other := range append(m.holdersOf(address), m.deletedHoldersOf(address)...) {
			if other.HasEmailAddress(address) && !m.hasOtherID(other) {
				found = append(found, other)
			}
		}
	}
	found = slices.DeleteFunc(found, func(other *directory.User) bool { return other.Source != directory.SourceSCIM })
	hasNotLeft := func(other *directory.User) bool {
		_, left := m.findAnyUser(other.ID)
		return !left
	}
	if len(found) == 0 {
		return nil
	}
	return cmp.Or(findFirst(found, hasNotLeft), found[0])
}

// deletedHoldersOf returns the deleted users who have a value as a name, an address or their externalId.
func (m *matcher) deletedHoldersOf(value string) (users []*directory.User) {
	for deleted := range m.o.DeletedUsersByName(value) {
		users = append(users, deleted.User)
	}
	return users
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
	for _, other := range m.deletedHoldersOf(id) {
		// A person who is deleted and provisioned again keeps the account, and a nickname can go to a new hire.
		if other.ExternalID == id && !mayBeChance && !isProvisionedAgain(user, other) {
			return other
		}
	}
	return nil
}

// isProvisionedAgain reports whether a user replaced a deleted user, and nothing shows that the two are different people.
func isProvisionedAgain(user, deleted *directory.User) bool {
	hasOwnID := user.Source == directory.SourceSCIM && deleted.Source == directory.SourceSCIM && user.ExternalID != ""
	return !hasOwnID && (user.UserNameKey == deleted.UserNameKey || user.HasEmailAddress(deleted.Email()))
}

// checkSubject checks a link whose subject is a name. The rules judge a NameID that can change hands, so it only gets a reason here.
func (m *matcher) checkSubject(user *directory.User, link *directory.Link, outcome Outcome) Finding {
	name := m.nameKey(subjectValue(m.connection.IsSAML(), link.Subject))
	switch isPermanent := m.id.NameID == ""; {
	case user.HasEmailAddress(name):
		return Finding{}
	case isPermanent && isAddress(name) && !m.o.HadName(user.ID, name): // Such an ID stays the same after a rename.
		return m.findOtherHolder(user, name, OtherUsersName)
	case isPermanent || outcome == 0:
		return Finding{}
	}
	finding := m.findOtherHolder(user, name, OtherUsersName)
	if finding.Suspicion == "" && !hasName(user, name) && m.o.HadName(user.ID, name) {
		finding.Suspicion = FormerName
	}
	return finding
}

// findOtherHolder looks for a user with a better claim to a name that is neither the given user's user name nor their primary
// address. An alias that no other user has or had is not suspect, because a new sign-in would match it too.
func (m *matcher) findOtherHolder(user *directory.User, name string, suspicion Suspicion) Finding {
	isAlias := hasName(user, name)
	for _, other := range m.holdersOf(name) {
		hasBetterClaim := other != user && (isAlias || other.UserNameKey == name || other.Email() == name)
		if hasBetterClaim && (isAddress(name) || !m.o.BelongsToOtherConnection(other, m.connection)) {
			return Finding{Suspicion: suspicion, Other: other}
		}
	}
	if !isAlias {
		return Finding{}
	}
	if previous := m.findPreviousHolders(name, user); len(previous) > 0 {
		return Finding{Suspicion: suspicion, Other: previous[0]}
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
	hasProvisionedAddresses := user.Source == directory.SourceSCIM && len(user.Emails) > 0
	if isUnproven && hasProvisionedAddresses && !hasName(user, address) && m.o.IsAuthoritative(m.connection, EmailDomain(address)) {
		return Finding{Suspicion: UnknownAddress}
	}
	return Finding{}
}

// hasComparableID reports whether an older release linked a just-in-time user by an ID of the kind that becomes an externalId.
func hasComparableID(connection *directory.Connection, user *directory.User, link *directory.Link) bool {
	if user.Source != directory.SourceJIT || user.ExternalID == "" || link.Evidence != directory.EvidenceUnknown {
		return false
	}
	if connection.IsSAML() {
		return strings.HasPrefix(link.Subject, directory.SubjectID)
	}
	return idp.ByIssuer(link.Issuer).Immutable == directory.SourceSub || link.Account.Other.Subject != ""
}

// hasNewID reports whether a just-in-time user was created for an account with another ID than the linked one.
func hasNewID(connection *directory.Connection, user *directory.User, link *directory.Link) bool {
	return hasComparableID(connection, user, link) &&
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
		if link.Evidence != directory.EvidenceUnknown { // hasComparableID is false for it, so its user need not be read.
			continue
		}
		if user, _ := c.o.User(link.User); hasNewID(connection, user, link) {
			changed++
		} else if hasComparableID(connection, user, link) {
			kept++
		}
	}
	c.changedIDs[connection.ID] = changed >= minChanged && changed > kept
	return c.changedIDs[connection.ID]
}
