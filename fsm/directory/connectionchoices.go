package directory

import (
	"slices"

	"domicile/internal/seal"
)

// ConnectionRequestChoices holds the settings in a connection request. Settings that the owner did not change are
// copied from the current configuration when the request is saved.
type ConnectionRequestChoices struct {
	Issuer        string
	ClientID      string
	ClientSecret  seal.Sealed // sealed like Connection.ClientSecret; empty to keep the connection's secret
	SecretExpires Time
	ConnectionSettings
	Domains    []string // email domains that use the connection; they must be verified
	BreakGlass []string // case-folded email addresses in Domains, the organization's domains or their subdomains
	Phone      PhonePolicy

	DirectorySync bool // whether to also request SCIM provisioning; it is approved on the request's first activation

	Kept UnchangedChoices // settings that the request does not change
}

// PhonePolicy controls whether provisioned users can change their phone number.
type PhonePolicy struct {
	MayChange   bool `audit:"may_change"`   // users can set their own number
	MustConfirm bool `audit:"must_confirm"` // a changed number takes effect only after it is confirmed
}

// UnchangedChoices is a bit set of the settings that a request leaves unchanged. These settings keep whatever values
// they have when the request is activated. Bit i+1 corresponds to choices[i]. The set is zero for requests from release
// 0.5, which always specified every setting.
type UnchangedChoices uint32

// tracksUnchanged is set in every request created after release 0.5. It distinguishes these requests from older ones,
// which always specified every setting.
const tracksUnchanged UnchangedChoices = 1

// changesGroups is set if a request changes the group claim. Its meaning is the reverse of the other bits, so that a request
// from an older release leaves the claim alone.
const changesGroups UnchangedChoices = 1 << 30

// keepsCertificates is set if a request keeps a SAML connection's certificates, even if it changes the rest of the metadata.
// It is set only from level 14 on.
const keepsCertificates UnchangedChoices = 1 << 29

// changesRefuseExpired is set if a request changes SAMLSettings.RefuseExpired. It is reversed like changesGroups.
const changesRefuseExpired UnchangedChoices = 1 << 28

// choiceOps holds the functions that compare and copy one setting of a connection request.
type choiceOps struct {
	equal  func(a, b *ConnectionRequestChoices) bool
	assign func(c, current *ConnectionRequestChoices)
}

// choices lists all settings that a request can leave unchanged. The ledger stores their positions, so only append to
// this list.
var choices = [...]choiceOps{
	{haveSameClient, copyClientSettings},
	newListChoiceOps(func(c *ConnectionRequestChoices) *[]string { return &c.Scopes }),
	newScalarChoiceOps(func(c *ConnectionRequestChoices) *ResponseMode { return &c.ResponseMode }),
	newScalarChoiceOps(func(c *ConnectionRequestChoices) *string { return &c.Prompt }),
	newScalarChoiceOps(func(c *ConnectionRequestChoices) *int64 { return &c.MaxAge }),
	newListChoiceOps(func(c *ConnectionRequestChoices) *[]string { return &c.ACRValues }),
	newScalarChoiceOps(func(c *ConnectionRequestChoices) *bool { return &c.JustInTime }),
	newScalarChoiceOps(func(c *ConnectionRequestChoices) *bool { return &c.Authoritative }),
	newScalarChoiceOps(func(c *ConnectionRequestChoices) *string { return &c.Name }),
	newListChoiceOps(func(c *ConnectionRequestChoices) *[]string { return &c.Domains }),
	newListChoiceOps(func(c *ConnectionRequestChoices) *[]string { return &c.BreakGlass }),
	newScalarChoiceOps(func(c *ConnectionRequestChoices) *bool { return &c.Phone.MayChange }),
	newScalarChoiceOps(func(c *ConnectionRequestChoices) *bool { return &c.Phone.MustConfirm }),
	forSameSAMLProvider(choiceOps{haveSameSAMLMetadata, copySAMLMetadata}),
	forSameSAMLProvider(newScalarChoiceOps(func(c *ConnectionRequestChoices) *bool { return &c.SAML.SignRequests })),
	forSameSAMLProvider(newScalarChoiceOps(func(c *ConnectionRequestChoices) *bool { return &c.SAML.EncryptAssertions })),
	forSameSAMLProvider(newScalarChoiceOps(func(c *ConnectionRequestChoices) *SAMLAttributes { return &c.SAML.Attributes })),
}

func newScalarChoiceOps[T comparable](field func(*ConnectionRequestChoices) *T) choiceOps {
	return choiceOps{
		func(a, b *ConnectionRequestChoices) bool { return *field(a) == *field(b) },
		func(c, current *ConnectionRequestChoices) { *field(c) = *field(current) },
	}
}

func newListChoiceOps(field func(*ConnectionRequestChoices) *[]string) choiceOps {
	return choiceOps{
		func(a, b *ConnectionRequestChoices) bool { return slices.Equal(*field(a), *field(b)) },
		func(c, current *ConnectionRequestChoices) { *field(c) = *field(current) },
	}
}

// haveSameClient reports whether a and b have the same identity provider, client and authentication settings. These fields
// are treated as a single setting. Otherwise, a secret could be sent to the wrong provider, or trust in one provider
// could carry over to another.
func haveSameClient(a, b *ConnectionRequestChoices) bool {
	return len(a.ClientSecret) == 0 && a.Issuer == b.Issuer && a.ClientID == b.ClientID && a.AuthMethod == b.AuthMethod &&
		a.SharedRedirect == b.SharedRedirect && a.NamesIssuer == b.NamesIssuer && a.SAML.Equal(&b.SAML)
}

func copyClientSettings(c, current *ConnectionRequestChoices) {
	c.Issuer = current.Issuer
	c.ClientID = current.ClientID
	c.AuthMethod = current.AuthMethod
	c.SharedRedirect = current.SharedRedirect
	c.NamesIssuer = current.NamesIssuer
	c.SAML = current.SAML
}

// forSameSAMLProvider limits a setting to requests that keep a connection's SAML identity provider. Certificates are replaced
// without a review, so a request that changes another SAML setting must not bring back the earlier ones.
func forSameSAMLProvider(ops choiceOps) choiceOps {
	same := func(a, b *ConnectionRequestChoices) bool { return a.IsSAML() && b.IsSAML() && a.Issuer == b.Issuer }
	return choiceOps{
		func(a, b *ConnectionRequestChoices) bool { return same(a, b) && ops.equal(a, b) },
		func(c, current *ConnectionRequestChoices) {
			if same(c, current) {
				ops.assign(c, current)
			}
		},
	}
}

func haveSameSAMLMetadata(a, b *ConnectionRequestChoices) bool {
	merged := *a
	copySAMLMetadata(&merged, b)
	return merged.SAML.Equal(&a.SAML)
}

func copySAMLMetadata(c, current *ConnectionRequestChoices) {
	c.SAML.MetadataURL = current.SAML.MetadataURL
	c.SAML.SSOURL = current.SAML.SSOURL
	c.SAML.PostRequests = current.SAML.PostRequests
	c.SAML.Certificates = current.SAML.Certificates
	c.SAML.Expires = current.SAML.Expires
}

var certificateChoice = forSameSAMLProvider(choiceOps{
	func(a, b *ConnectionRequestChoices) bool {
		return slices.Equal(a.SAML.Certificates, b.SAML.Certificates)
	},
	func(c, current *ConnectionRequestChoices) {
		c.SAML.Certificates, c.SAML.Expires = current.SAML.Certificates, current.SAML.Expires
	},
})

// CurrentChoices returns the current settings in the form of a request that changes nothing. Pass a nil connection if
// the connection does not exist yet.
func CurrentChoices(connection *Connection, organization *Organization) *ConnectionRequestChoices {
	current := &ConnectionRequestChoices{
		ConnectionSettings: ConnectionSettings{AuthMethod: AuthBasic},
		BreakGlass:         organization.BreakGlass,
		Phone:              organization.Phone,
	}
	if connection != nil {
		current.Issuer = connection.Issuer
		current.ClientID = connection.ClientID
		current.ConnectionSettings = connection.ConnectionSettings
		current.Domains = connection.Domains
	}
	return current
}

// MarkUnchanged records in c.Kept which of the request's settings match the current settings. Activating the request
// leaves those settings alone, so later changes to them are not overwritten.
func (c *ConnectionRequestChoices) MarkUnchanged(current *ConnectionRequestChoices) {
	c.Kept = tracksUnchanged
	if c.Groups != current.Groups {
		c.Kept |= changesGroups
	}
	if c.SAML.RefuseExpired != current.SAML.RefuseExpired {
		c.Kept |= changesRefuseExpired
	}
	for i := range choices {
		if choices[i].equal(c, current) {
			c.Kept |= tracksUnchanged << (i + 1)
		}
	}
}

// MarkUnchangedCertificates extends MarkUnchanged for ledgers at level 14 or higher. Below that level, a request that changes
// the sign-in URL also sets the certificates.
func (c *ConnectionRequestChoices) MarkUnchangedCertificates(current *ConnectionRequestChoices) {
	if certificateChoice.equal(c, current) {
		c.Kept |= keepsCertificates
	}
}

// MergeWith returns a copy of c in which the settings that the request does not change are replaced with their current
// values.
//
// In a request from release 0.5, the owner may have left the break-glass list or phone policy empty by accident. Such
// empty values are therefore treated as unchanged.
func (c ConnectionRequestChoices) MergeWith(current *ConnectionRequestChoices) ConnectionRequestChoices {
	if c.Kept == 0 {
		if len(c.BreakGlass) == 0 {
			c.BreakGlass = current.BreakGlass
		}
		c.Phone.MayChange = c.Phone.MayChange || current.Phone.MayChange
		c.Phone.MustConfirm = c.Phone.MustConfirm || current.Phone.MustConfirm
	}
	if c.Kept&changesGroups == 0 {
		c.Groups = current.Groups
	}
	if c.Kept&changesRefuseExpired == 0 && c.IsSAML() {
		c.SAML.RefuseExpired = current.SAML.RefuseExpired
	}
	for i := range choices {
		if c.Kept&(tracksUnchanged<<(i+1)) != 0 {
			choices[i].assign(&c, current)
		}
	}
	if c.Kept&keepsCertificates != 0 {
		certificateChoice.assign(&c, current)
	}
	return c
}

// Validate validates the requested settings, except for the break-glass addresses. See ValidateBreakGlass.
func (c *ConnectionRequestChoices) Validate() error { return c.ToConnection().Validate() }

// ToConnection returns a Connection with the requested settings.
func (c *ConnectionRequestChoices) ToConnection() *Connection {
	return &Connection{
		Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret, SecretExpires: c.SecretExpires,
		ConnectionSettings: c.ConnectionSettings, Domains: c.Domains,
	}
}

// ValidateForLedger runs only the deterministic checks from Validate. It does not parse URLs, because URL parsing
// differs between Go releases.
func (c *ConnectionRequestChoices) ValidateForLedger() error {
	return c.ToConnection().validateForLedger()
}

// ValidateBreakGlass checks that each break-glass address is in a requested domain, in one of the organization's
// domains, or in a subdomain of either. If the request does not change the addresses, they are accepted even if their
// domains have since been removed or are no longer verified.
func (c *ConnectionRequestChoices) ValidateBreakGlass(organization *Organization) error {
	if slices.Equal(c.BreakGlass, organization.BreakGlass) {
		return nil
	}
	return ValidateBreakGlass(c.BreakGlass, slices.Concat(c.Domains, organization.Domains))
}
