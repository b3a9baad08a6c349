package match

import (
	"crypto/sha256"
	"encoding/base32"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// This file turns a held sign-in into a question for the owners, and their answer into a command.

// NewHold returns the command that stores a result's question. It returns nil if the result is no hold, if the question is the
// user's own, or if the account's values are too long to be stored.
func NewHold(o *state.Organization, connection *directory.Connection, id *Identity, result *Result) *command.HoldSignIn {
	if result.Cause == 0 || result.Cause.IsAboutUser() {
		return nil
	}
	m := newMatcherIn(nil, o, connection, id)
	hold := &command.HoldSignIn{ConnectionVersion: connection.Version, Cause: result.Cause, HeldAccount: directory.HeldAccount{
		Connection: connection.ID, Issuer: connection.Issuer, Subject: m.subjects[0],
		Account: m.account(directory.Account{}, nil, m.subjects[0]),
		NameID:  id.NameID, ExternalID: id.ExternalID, UserNames: id.UserNames, Address: m.address,
		EmailVerified: id.EmailVerified, EmailDenied: id.EmailDenied, HasPublicSubjects: id.HasPublicSubjects,
	}}
	for _, user := range result.Candidates {
		hold.Candidates = append(hold.Candidates, user.ID)
	}
	if !hold.IsStorable() {
		return nil
	}
	return hold
}

// IdentityOf returns the identity of a held account.
func IdentityOf(a *directory.HeldAccount) Identity {
	id := Identity{
		NameID: a.NameID, Qualifier: a.Account.Qualifier, ExternalID: a.ExternalID, HasPublicSubjects: a.HasPublicSubjects,
		UserNames: a.UserNames, Name: a.Account.Name, EmailVerified: a.EmailVerified, EmailDenied: a.EmailDenied,
	}
	for _, accountID := range []directory.AccountID{{Source: a.Account.Source, Subject: a.Subject}, a.Account.Other} {
		if accountID.Source != "" {
			id.IDs = append(id.IDs, accountID)
		}
	}
	if a.Account.Source == "" && strings.HasPrefix(a.Subject, directory.SubjectID) {
		id.IDs = []directory.AccountID{{Subject: a.Subject}} // An older release did not record which attribute had the ID.
	}
	if a.Address != "" {
		id.Emails = []string{a.Address}
	}
	return id
}

// IdentityOfSubject returns the identity of an account of which only one value is known: the ID that the connection reads, or else
// the NameID.
func IdentityOfSubject(connection *directory.Connection, value string) Identity {
	switch {
	case !connection.IsSAML():
		return Identity{IDs: []directory.AccountID{{Source: directory.SourceSub, Subject: value}}, ExternalID: value}
	case connection.SAML.Attributes.ID != "":
		return Identity{IDs: []directory.AccountID{AttributeID(connection.SAML.Attributes.ID, value)}}
	}
	return Identity{NameID: value}
}

// IsOpen reports whether a hold still needs an answer. It does not if it was declined, or if the data has changed so that the rules
// now decide its account's sign-in.
func IsOpen(view *state.View, o *state.Organization, hold *directory.Hold) bool {
	connection, ok := o.Connection(hold.Connection)
	if !ok || hold.Declined {
		return false
	}
	if hold.Cause == directory.HoldGoogleAccount { // Only a run can tell, and it ends the questions that no longer arise.
		return true
	}
	if hold.Cause == directory.HoldDuplicate {
		return !slices.ContainsFunc(hold.Candidates, func(id directory.ResourceID) bool {
			_, exists := o.User(id)
			return !exists
		})
	}
	cause := Decide(view, connection, new(IdentityOf(&hold.HeldAccount))).Cause
	return cause != 0 && !cause.IsAboutUser()
}

// UserWithID returns the SCIM user whose externalId is an account's ID, or nil.
func UserWithID(o *state.Organization, connection *directory.Connection, id *Identity) *directory.User {
	return newMatcherIn(nil, o, connection, id).findProvisionedUser()
}

// AccountReference returns the code that the person behind a held account sees. It keeps an owner from mixing up two accounts.
func AccountReference(a *directory.HeldAccount) string {
	return newReference(string(a.Connection), a.Subject, a.Account.Email)
}

// UserReference is AccountReference for the question about an unconfirmed user.
func UserReference(user *directory.User) string {
	return newReference(string(user.ID), user.ExternalID)
}

// ReferenceLength is the number of characters in a reference, without its hyphen.
const ReferenceLength = 8

// referenceEncoding is Crockford's alphabet, which has no letters that look like digits.
var referenceEncoding = base32.NewEncoding("0123456789ABCDEFGHJKMNPQRSTVWXYZ")

func newReference(parts ...string) string {
	sum := sha256.Sum256([]byte("reference\x00" + strings.Join(parts, "\x00")))
	return FormatReference(referenceEncoding.EncodeToString(sum[:5]))
}

// FormatReference adds the hyphen to a code of ReferenceLength characters.
func FormatReference(code string) string {
	return code[:ReferenceLength/2] + "-" + code[ReferenceLength/2:]
}

// LinkTo returns the command that links an account to an existing user. The user follows the account as at a sign-in.
func LinkTo(view *state.View, connection *directory.Connection, id *Identity, user *directory.User) *command.LinkAccount {
	m, _ := newMatcher(view, connection, id)
	m.isOwnersAnswer = true
	link := m.newLinkCommand()
	link.User, link.UserVersion = user.ID, user.Version
	// The ledger checks that the address is free, after it has released a duplicate who has it.
	mayTakeAddress := func(*directory.User) bool { return m.checkAddress() == 0 }
	link.Profile, link.Account.Outdated = m.follow(user, directory.Account{Email: user.Email(), Name: m.lastAccount(user).Name}, mayTakeAddress)
	if len(id.IDs) > 0 && id.IDs[0].Source == "" {
		link.Account = directory.Account{} // The next sign-in records where the ID comes from.
	}
	return link
}

// LinkAhead returns the command that links an account of which the owner knows only the ID or the NameID.
func LinkAhead(view *state.View, connection *directory.Connection, id *Identity, user *directory.User) *command.LinkAccount {
	link := LinkTo(view, connection, id, user)
	link.Account, link.Profile = directory.Account{}, nil
	return link
}

// LinkToNewUser returns the command that creates a just-in-time user for an account, or the reason why it cannot have one. The
// caller sets the user's ID, and releases whoever has the address.
func LinkToNewUser(view *state.View, connection *directory.Connection, id *Identity) (*command.LinkAccount, Refusal) {
	m, _ := newMatcher(view, connection, id)
	if !connection.JustInTime {
		return nil, NotProvisioned
	}
	if refusal := m.checkNewUser(); refusal != 0 {
		return nil, refusal
	}
	m.isOwnersAnswer = true
	link := m.newLinkCommand()
	link.Create, link.Profile = true, m.newUser()
	return link, 0
}

func (m *matcher) newLinkCommand() *command.LinkAccount {
	link := &command.LinkAccount{
		Connection: m.connection.ID, ConnectionVersion: m.connection.Version, Subject: m.subjects[0],
		Account: m.account(directory.Account{}, nil, m.subjects[0]), Names: m.sentNames(), IDs: m.externalIDs(),
	}
	if old := m.findLink(); old != nil && old.Subject != link.Subject {
		link.Retires = []string{old.Subject}
	}
	return link
}
