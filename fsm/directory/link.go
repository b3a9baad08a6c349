package directory

import "strings"

// Link maps an account at an identity provider (connection, issuer and subject) to a user.
type Link struct {
	Connection ConnectionID
	Issuer     string
	Subject    string
	User       ResourceID
	Created    Time
	Unverified bool // imported with an unverified email address, so the account may belong to someone else
	Evidence   Evidence
	Account    Account
	// Confirmed is the fingerprint under which an owner has linked the account, or empty. See state.Organization.Fingerprint.
	Confirmed string
}

// The subject of a SAML link starts with its kind, because many identity providers send no permanent ID. The subject of an
// OpenID Connect link is the sub claim.
const (
	SubjectID      = "id:"      // a permanent ID from an attribute
	SubjectName    = "name:"    // a NameID that is opaque or a user name
	SubjectAddress = "address:" // a NameID in the form of an email address
)

// AccountID is an identifier that an identity provider promises never to give to someone else.
type AccountID struct {
	Source  string // the claim or attribute that held the ID
	Subject string // the ID in the form of a link's subject
}

// Sources of an AccountID, other than SAML attributes and the claims of particular identity providers.
const (
	SourceSub    = "sub"
	SourceNameID = "NameID"
)

// Account holds what an identity provider last said about a linked account. It is the zero value until the account's first
// sign-in from v0.41 on.
type Account struct {
	Recorded  bool
	Source    string    // source of the link's subject; empty if the subject is not a permanent ID
	Other     AccountID // a second permanent ID; may be empty
	Qualifier string    // NameQualifier of a persistent NameID, if it names another issuer
	Email     string    // case-folded
	Name      string    // display name
	// Outdated is the user's address if the account has exchanged it for Email, but the user has not.
	Outdated string
}

// Evidence says why an account was linked to its user. The values are stored and must not be renumbered.
type Evidence uint8

// Values of Evidence.
const (
	EvidenceUnknown     Evidence = 0 // the link was created before v0.41
	EvidenceExternalID  Evidence = 1 // the account's permanent ID is the user's external ID
	EvidenceRetiredLink Evidence = 2 // the account was linked to the user before the connection changed
	EvidenceUserName    Evidence = 3
	EvidenceEmail       Evidence = 4 // the user's primary email address
	EvidenceAlias       Evidence = 5 // another of the user's email addresses
	EvidenceJustInTime  Evidence = 6 // the user was created for the account
	EvidenceImport      Evidence = 7
	EvidenceOwner       Evidence = 8 // an owner linked the account
)

var evidenceNames = [...]string{"", "external_id", "previous_link", "user_name", "email", "alias", "just_in_time", "import", "owner"}

// String returns the name of the evidence in the API.
func (e Evidence) String() string { return enumName(e, evidenceNames[:]) }

// RetiredLink is a link that has ended. It lets a sign-in recognize a person after their connection changed, or after they left.
type RetiredLink struct {
	Link
	ClientID string // the connection's client ID at the time; some subjects are valid only for one client
	Cause    RetirementCause
	Seq      uint64 // seq of the command that retired the link
}

// RetirementCause says why a link was retired. The values are stored and must not be renumbered.
type RetirementCause uint8

// Values of RetirementCause.
const (
	RetiredWithConnection RetirementCause = 1 // the connection was deleted, or got another identity provider or client
	RetiredWithUser       RetirementCause = 2 // the user was deleted
	RetiredByMatch        RetirementCause = 3 // a sign-in showed that the link was outdated
	RetiredByCaller       RetirementCause = 4 // a caller deleted the link
	// RetiredByTakeover means that SCIM took over the user without describing the account. Nobody has said whose user it is, so the
	// link signs nobody in, but still raises a doubt about another account.
	RetiredByTakeover RetirementCause = 5
)

// MaxRetiredLinks is the maximum number of retired links per user. The oldest are dropped first.
const MaxRetiredLinks = 20

// WithSource returns a copy of a link at the given connection. If the source of the link's subject was never recorded, the copy
// takes it from the connection's settings.
func (l Link) WithSource(connection *Connection) *Link {
	switch {
	case l.Account.Recorded:
	case !connection.IsSAML():
		l.Account.Source = SourceSub
	case strings.HasPrefix(l.Subject, SubjectID):
		l.Account.Source = connection.SAML.Attributes.ID
	}
	return &l
}

// IsUnusedImport reports whether an import created the link, and its account has not signed in since.
func (l *Link) IsUnusedImport() bool { return l.Evidence == EvidenceImport && !l.Account.Recorded }

// HasID reports whether the link has the given ID, from the same claim or attribute.
func (l *Link) HasID(id AccountID) bool {
	return id == l.Account.Other || id == AccountID{l.Account.Source, l.Subject}
}

// IsContradicted reports whether a sign-in or a caller has said that the account no longer belongs to the user.
func (r *RetiredLink) IsContradicted() bool {
	return r.Cause == RetiredByMatch || r.Cause == RetiredByCaller
}
