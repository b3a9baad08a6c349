package directory

import (
	"slices"

	"domicile/internal/seal"
)

// ConnectionRequestChoices holds the settings that an owner requests. Settings that the owner did not change hold the
// values that were current at the time.
type ConnectionRequestChoices struct {
	Issuer        string
	ClientID      string
	ClientSecret  seal.Sealed // sealed like Connection.ClientSecret; empty to keep the connection's secret
	SecretExpires Time
	ConnectionSettings
	Domains    []string // domains that the connection is for; they must be verified
	BreakGlass []string // folded email addresses in Domains, in the organization's domains, or in their subdomains
	Phone      PhonePolicy

	DirectorySync bool // also requests SCIM, which is approved when the request is first activated

	Kept UnchangedChoices // settings that the request does not change
}

// PhonePolicy controls whether provisioned users can change their phone number.
type PhonePolicy struct {
	MayChange   bool `audit:"may_change"`   // users can set their own number
	MustConfirm bool `audit:"must_confirm"` // a changed number takes effect only after it is confirmed
}

// UnchangedChoices is a bit set of the settings that a request leaves unchanged, whatever their values are when it is
// activated. Bit i+1 corresponds to choices[i]. The set is zero for requests from release 0.5, which always specified
// every setting.
type UnchangedChoices uint32

// tracksUnchanged is set in every request that can leave settings unchanged. It distinguishes them from requests from
// release 0.5.
const tracksUnchanged UnchangedChoices = 1

// choice compares and copies one setting that a request can leave unchanged.
type choice struct {
	equal  func(a, b *ConnectionRequestChoices) bool
	assign func(c, current *ConnectionRequestChoices)
}

// choices lists all settings that a request can leave unchanged. The ledger stores their positions, so only append to
// this list.
var choices = [...]choice{
	{sameClient, copyClient},
	listChoice(func(c *ConnectionRequestChoices) *[]string { return &c.Scopes }),
	scalarChoice(func(c *ConnectionRequestChoices) *ResponseMode { return &c.ResponseMode }),
	scalarChoice(func(c *ConnectionRequestChoices) *string { return &c.Prompt }),
	scalarChoice(func(c *ConnectionRequestChoices) *int64 { return &c.MaxAge }),
	listChoice(func(c *ConnectionRequestChoices) *[]string { return &c.ACRValues }),
	scalarChoice(func(c *ConnectionRequestChoices) *bool { return &c.JustInTime }),
	scalarChoice(func(c *ConnectionRequestChoices) *bool { return &c.Authoritative }),
	scalarChoice(func(c *ConnectionRequestChoices) *string { return &c.Name }),
	listChoice(func(c *ConnectionRequestChoices) *[]string { return &c.Domains }),
	listChoice(func(c *ConnectionRequestChoices) *[]string { return &c.BreakGlass }),
	scalarChoice(func(c *ConnectionRequestChoices) *bool { return &c.Phone.MayChange }),
	scalarChoice(func(c *ConnectionRequestChoices) *bool { return &c.Phone.MustConfirm }),
}

func scalarChoice[T comparable](field func(*ConnectionRequestChoices) *T) choice {
	return choice{
		func(a, b *ConnectionRequestChoices) bool { return *field(a) == *field(b) },
		func(c, current *ConnectionRequestChoices) { *field(c) = *field(current) },
	}
}

func listChoice(field func(*ConnectionRequestChoices) *[]string) choice {
	return choice{
		func(a, b *ConnectionRequestChoices) bool { return slices.Equal(*field(a), *field(b)) },
		func(c, current *ConnectionRequestChoices) { *field(c) = *field(current) },
	}
}

// sameClient reports whether a keeps the identity provider, client and authentication of b. These fields count as a
// single setting, so that a secret is never sent to a different provider than it was issued for, and trust in one
// provider never passes to another.
func sameClient(a, b *ConnectionRequestChoices) bool {
	return len(a.ClientSecret) == 0 && a.Issuer == b.Issuer && a.ClientID == b.ClientID && a.AuthMethod == b.AuthMethod &&
		a.SharedRedirect == b.SharedRedirect && a.NamesIssuer == b.NamesIssuer
}

func copyClient(c, current *ConnectionRequestChoices) {
	c.Issuer = current.Issuer
	c.ClientID = current.ClientID
	c.AuthMethod = current.AuthMethod
	c.SharedRedirect = current.SharedRedirect
	c.NamesIssuer = current.NamesIssuer
}

// CurrentChoices returns the current settings in the form of a request that changes nothing. connection is nil if the
// connection does not exist yet.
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

// MarkUnchanged records in c.Kept which settings are equal to the current ones. The request leaves those settings
// alone, even if they change before it is activated.
func (c *ConnectionRequestChoices) MarkUnchanged(current *ConnectionRequestChoices) {
	c.Kept = tracksUnchanged
	for i := range choices {
		if choices[i].equal(c, current) {
			c.Kept |= tracksUnchanged << (i + 1)
		}
	}
}

// MergeWith returns a copy of c in which the unchanged settings have their current values.
//
// A request from release 0.5 does not record whether an empty break-glass list or phone policy was intended, so these
// are treated as unchanged.
func (c ConnectionRequestChoices) MergeWith(current *ConnectionRequestChoices) ConnectionRequestChoices {
	if c.Kept == 0 {
		if len(c.BreakGlass) == 0 {
			c.BreakGlass = current.BreakGlass
		}
		c.Phone.MayChange = c.Phone.MayChange || current.Phone.MayChange
		c.Phone.MustConfirm = c.Phone.MustConfirm || current.Phone.MustConfirm
	}
	for i := range choices {
		if c.Kept&(tracksUnchanged<<(i+1)) != 0 {
			choices[i].assign(&c, current)
		}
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

// ValidateForLedger runs the subset of Validate that is deterministic. It does not parse URLs, because URL parsing
// differs between Go releases.
func (c *ConnectionRequestChoices) ValidateForLedger() error {
	return c.ToConnection().validateForLedger()
}

// ValidateBreakGlass validates the break-glass addresses against the domains of the request and of the organization. An
// unchanged list is always accepted, even if its domains have since been lost or removed.
func (c *ConnectionRequestChoices) ValidateBreakGlass(organization *Organization) error {
	if slices.Equal(c.BreakGlass, organization.BreakGlass) {
		return nil
	}
	return ValidateBreakGlass(c.BreakGlass, slices.Concat(c.Domains, organization.Domains))
}
