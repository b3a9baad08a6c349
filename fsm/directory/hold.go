package directory

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

// Rule is one of the rules that decide which user a sign-in ends as. The values are stored and must not be renumbered.
type Rule uint8

// Values of Rule, in the order in which they apply. docs/reference/linking.md states each.
const (
	RuleLimits       Rule = 1
	RuleDirectory    Rule = 2
	RuleKnownAccount Rule = 3
	RuleLeaver       Rule = 4
	RuleNames        Rule = 5
	RuleNewcomer     Rule = 6
	RuleHeld         Rule = 7
)

var ruleNames = [...]string{"", "limits", "directory", "known_account", "leaver", "names", "newcomer", "held"}

// String returns the name of the rule in the API and the manual.
func (r Rule) String() string { return enumName(r, ruleNames[:]) }

// HoldCause says why no rule settles whose account it is. The values are stored and must not be renumbered.
type HoldCause uint8

// Values of HoldCause.
const (
	HoldNewAccount       HoldCause = 1 // the user has or had another account at this identity provider
	HoldOtherConnection  HoldCause = 2 // the user has an account at another connection
	HoldChangedNames     HoldCause = 3 // the account is linked by a name, and its names or the user's have changed
	HoldConflictingNames HoldCause = 4 // the account's names and IDs do not point to exactly one user
	HoldLeaver           HoldCause = 5 // the account has a leaver's ID or name, but may be someone else's
	HoldOutsideDomains   HoldCause = 6 // only an address outside the organization's domains points to the user
	HoldDuplicate        HoldCause = 7 // SCIM has given a user the name of the just-in-time user who has the account
	// HoldChangedExternalID means that the user is Unconfirmed. No Hold has this cause: the question is the user's Absence.
	HoldChangedExternalID HoldCause = 8
	// HoldGoogleAccount is the question of a run of the Google sync. It stops no sign-in.
	HoldGoogleAccount HoldCause = 9
	// HoldBlockedPerson means that a new user is Unconfirmed because they match a BlockedPerson. No Hold has this cause either.
	HoldBlockedPerson HoldCause = 10
	// HoldErasedAccount means that the account belonged to a user who was erased. Such a hold may have no candidates.
	HoldErasedAccount HoldCause = 11
	// HoldTwin means that a user may be the same person as a SCIM user. The question is derived, and stops no sign-in.
	HoldTwin HoldCause = 12
	// HoldTwinOfLeaver means that a user is Unconfirmed because such a user was removed or blocked. The question is a Twin.
	HoldTwinOfLeaver HoldCause = 13
)

var holdCauseNames = [...]string{
	"", "new_account", "other_connection", "changed_names", "conflicting_names", "leaver", "outside_domains", "duplicate",
	"changed_external_id", "google_account", "blocked_person", "erased_account", "twin", "twin_of_leaver",
}

// String returns the name of the cause in the API.
func (c HoldCause) String() string { return enumName(c, holdCauseNames[:]) }

// IsAboutUser reports whether the question is about a user, and not about an account.
func (c HoldCause) IsAboutUser() bool {
	return c == HoldChangedExternalID || c == HoldBlockedPerson || c.IsAboutTwin()
}

// IsAboutTwin reports whether the question is whether a user and a SCIM user are the same person.
func (c HoldCause) IsAboutTwin() bool { return c == HoldTwin || c == HoldTwinOfLeaver }

// HoldOutcome says how a question to the owners has ended. The values are stored in events.
type HoldOutcome string

// Values of HoldOutcome. The first three are an owner's answers.
const (
	HoldSamePerson      HoldOutcome = "same_person"
	HoldDifferentPerson HoldOutcome = "different_person"
	HoldRefused         HoldOutcome = "refuse"
	HoldSettled         HoldOutcome = "settled" // the data has changed, so that the question no longer arises
	HoldExpired         HoldOutcome = "expired"
)

// Limits on held sign-ins.
const (
	MaxHolds           = 1000 // per organization
	MaxHoldCandidates  = 3
	MaxHeldUserNames   = 4
	MaxHeldText        = 1024     // bytes in each value of a held account
	MaxRefusedAccounts = 10_000   // per organization; the declined accounts have the same limit
	HoldRetention      = 30 * day // after the last attempt
	// HoldRefreshInterval is how long a repeated attempt with the same values writes nothing.
	HoldRefreshInterval = day / 24
	// HoldReminderDelay lets SCIM settle a question before the owners get an email. They get at most one per HoldReminderInterval.
	HoldReminderDelay    = day / 24
	HoldReminderInterval = day
)

// HeldAccount is what a verified response has said about an account. It has no token and no groups.
type HeldAccount struct {
	Connection ConnectionID
	Issuer     string
	Subject    string // the subject that the account's link would have
	Account    Account

	NameID     string // a SAML NameID that is not permanent
	ExternalID string // the ID that SCIM may send as the user's externalId
	UserNames  []string
	Address    string // Account.Email in its original spelling

	EmailVerified, EmailDenied bool
	HasPublicSubjects          bool // the identity provider sends the same sub claim to all of its clients
}

// Hold is a sign-in that waits for an owner. There is one for each connection and account.
type Hold struct {
	Organization OrganizationID
	ID           string // see HoldID
	HeldAccount
	Cause HoldCause
	// Candidates are the existing or deleted users whose account it may be. For HoldDuplicate, they are the SCIM user and the duplicate.
	Candidates []ResourceID
	// Declined means that an owner has said that the account is none of the candidates', but that it could not get a user. The
	// hold then asks nothing, until the account's values or its candidates change.
	Declined    bool
	First, Last Time   // attempts; First is that of the current question
	Version     uint64 // changes with the question, and not with Last
}

// HeldAccountOf returns what a link and its user record about an account.
func HeldAccountOf(link *Link, connection *Connection, user *User) HeldAccount {
	a := HeldAccount{
		Connection: link.Connection, Issuer: link.Issuer, Subject: link.Subject, Account: link.WithSource(connection).Account,
		Address: link.Account.Email, EmailVerified: true,
	}
	a.Account.Outdated = ""
	if user.Source == SourceJIT {
		a.Address = cmp.Or(a.Address, user.Email())
	}
	// The externalId may be from an earlier identity provider, and the account then does not send it.
	isLinksID := strings.HasSuffix(link.Subject, user.ExternalID) || strings.HasSuffix(a.Account.Other.Subject, user.ExternalID)
	if user.Source == SourceJIT && a.Account.Source != "" && isLinksID {
		a.ExternalID = user.ExternalID
	}
	if a.Account.Source == "" && !strings.HasPrefix(link.Subject, SubjectID) {
		_, a.NameID, _ = strings.Cut(link.Subject, ":")
		a.UserNames = []string{a.NameID}
	}
	return a
}

// IsStorable reports whether the account's values are within the limits of a hold.
func (a *HeldAccount) IsStorable() bool {
	values := append([]string{
		a.Subject, a.NameID, a.ExternalID, a.Address, a.Account.Email, a.Account.Name, a.Account.Source, a.Account.Other.Source,
		a.Account.Other.Subject,
	}, a.UserNames...)
	return a.Subject != "" && len(a.UserNames) <= MaxHeldUserNames &&
		!slices.ContainsFunc(values, func(value string) bool { return len(value) > MaxHeldText })
}

// Asks reports whether the hold is the question that an attempt with the given values raises.
func (h *Hold) Asks(a *HeldAccount, cause HoldCause, candidates []ResourceID) bool {
	hasSameNames := h.NameID == a.NameID && h.Address == a.Address && slices.Equal(h.UserNames, a.UserNames)
	isSameAccount := h.Account == a.Account && h.ExternalID == a.ExternalID && h.EmailVerified == a.EmailVerified && h.EmailDenied == a.EmailDenied
	return hasSameNames && isSameAccount && h.Cause == cause && slices.Equal(h.Candidates, candidates)
}

// HoldID returns the ID of an account's hold.
func HoldID(connection ConnectionID, subject string) string {
	return hashParts("hold", string(connection), subject)
}

// RefusedAccount is an account that an owner has refused, at every connection to its identity provider.
type RefusedAccount struct {
	ID      string // see RefusedAccountID
	Email   string // helps owners to recognize the account; empty if it sent none, or after an erasure
	Created Time
	Actor   string
}

// RefusedAccountID returns the ID under which an account is refused. A NameID that is not permanent changes hands, so it is
// refused only together with the address that it came with.
func RefusedAccountID(issuer, subject string, account *Account) string {
	switch {
	case account.Source == "":
		return hashParts("refused name", issuer, subject, account.Email)
	case account.Source == SourceSub && account.Other.Subject != "": // Unlike sub, this ID is the same for every client.
		return hashParts("refused", issuer, account.Other.Source, account.Other.Subject)
	}
	return hashParts("refused", issuer, account.Source, subject)
}

// DeclinedAccount records the answer "different person". The account cannot sign in as the listed users, at any connection to its
// identity provider.
type DeclinedAccount struct {
	RefusedAccount              // the ID is a DeclinedAccountID
	Users          []ResourceID // existing or deleted users; never empty
}

// DeclinedAccountID is like RefusedAccountID, for a DeclinedAccount.
func DeclinedAccountID(issuer, subject string, account *Account) string {
	return hashParts("declined", RefusedAccountID(issuer, subject, account))
}

// DeclinedID returns the held account's DeclinedAccountID.
func (a *HeldAccount) DeclinedID() string { return DeclinedAccountID(a.Issuer, a.Subject, &a.Account) }

func hashParts(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:16])
}

// Client identifies what an identity provider knows a connection as. Some identity providers derive IDs from it.
type Client struct {
	Connection ConnectionID
	Issuer     string
	ClientID   string
}

// Client returns the connection's current client.
func (c *Connection) Client() Client { return Client{c.ID, c.Issuer, c.ClientID} }

// MaxClientsWithNewIDs limits IdentityFacts.ClientsWithNewIDs. The oldest is dropped first, which can only cause holds.
const MaxClientsWithNewIDs = 100

// IdentityFacts holds what an organization's owners have settled or shown about accounts in general.
type IdentityFacts struct {
	Reminded Time // when the owners last got an email about held sign-ins
	// TakeoverAllowed means that SCIM may take over invited and just-in-time users, although their groups from sign-ins then end.
	TakeoverAllowed bool
	// ClientsWithNewIDs lists the clients for which a test sign-in has shown that accounts get other IDs than they had before.
	ClientsWithNewIDs []Client
	DomainChanges     []DomainChange
}

// DomainChange records that an owner has moved the users of one domain to another, so that the same local part means the same person.
// It outlasts both domains, because leavers and hashes keep the former addresses.
type DomainChange struct{ From, To string }

// MaxDomainChanges limits IdentityFacts.DomainChanges. None is dropped, because that could let a leaver in.
const MaxDomainChanges = 2 * MaxDomains
