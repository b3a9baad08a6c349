package directory

// Link maps an identity at an identity provider (connection, issuer and subject) to a user. Once created, a link stays
// with its user, even if the identity's email address or name later matches another user.
type Link struct {
	Connection ConnectionID
	Issuer     string
	Subject    string
	User       ResourceID
	Created    Time
	Unverified bool // imported with an unverified email address, so the account may belong to someone else
}
