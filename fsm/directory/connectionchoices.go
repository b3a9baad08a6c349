package directory

import (
	"slices"

	"domicile/internal/seal"
)

// ConnectionRequestChoices is what an owner chooses, and beside it what was in force where nothing else was chosen.
type ConnectionRequestChoices struct {
	Issuer        string
	ClientID      string
	ClientSecret  seal.Sealed // place as of Connection.ClientSecret; empty: the connection's own stays
	SecretExpires Time
	ConnectionSettings
	Domains    []string // associated domains, to be proved; the connection is for them
	BreakGlass []string // folded addresses, each in one of Domains, or of the organization's, or a subdomain of one
	Phone      PhonePolicy

	DirectorySync bool // SCIM is asked for too: it is approved when the request is put in force for the first time

	Kept KeptChoices // what the request does not change
}

// PhonePolicy says what provisioned people may do with their telephone number.
type PhonePolicy struct {
	MayChange   bool `audit:"may_change"`   // they may set another one themselves
	MustConfirm bool `audit:"must_confirm"` // a changed one counts only once it is confirmed
}

// KeptChoices is a set of choices that a request leaves as they are in force, whatever they are by then. Each bit is a row of choices. A
// request of release 0.5 has none: it says all, and could not leave anything out.
type KeptChoices uint32

// keeping is in every set of a request that can leave choices out.
const keeping KeptChoices = 1

// choice is something that a request may leave as it is.
type choice struct {
	same func(a, b *ConnectionRequestChoices) bool
	keep func(c, inForce *ConnectionRequestChoices)
}

// choices are all that there are. Append-only: the ledger has their positions.
var choices = [...]choice{
	{sameClient, keepClient},
	listOf(func(c *ConnectionRequestChoices) *[]string { return &c.Scopes }),
	oneOf(func(c *ConnectionRequestChoices) *ResponseMode { return &c.ResponseMode }),
	oneOf(func(c *ConnectionRequestChoices) *string { return &c.Prompt }),
	oneOf(func(c *ConnectionRequestChoices) *int64 { return &c.MaxAge }),
	listOf(func(c *ConnectionRequestChoices) *[]string { return &c.ACRValues }),
	oneOf(func(c *ConnectionRequestChoices) *bool { return &c.JustInTime }),
	oneOf(func(c *ConnectionRequestChoices) *bool { return &c.Authoritative }),
	oneOf(func(c *ConnectionRequestChoices) *string { return &c.Name }),
	listOf(func(c *ConnectionRequestChoices) *[]string { return &c.Domains }),
	listOf(func(c *ConnectionRequestChoices) *[]string { return &c.BreakGlass }),
	oneOf(func(c *ConnectionRequestChoices) *bool { return &c.Phone.MayChange }),
	oneOf(func(c *ConnectionRequestChoices) *bool { return &c.Phone.MustConfirm }),
}

func oneOf[T comparable](of func(*ConnectionRequestChoices) *T) choice {
	return choice{
		func(a, b *ConnectionRequestChoices) bool { return *of(a) == *of(b) },
		func(c, inForce *ConnectionRequestChoices) { *of(c) = *of(inForce) },
	}
}

func listOf(of func(*ConnectionRequestChoices) *[]string) choice {
	return choice{
		func(a, b *ConnectionRequestChoices) bool { return slices.Equal(*of(a), *of(b)) },
		func(c, inForce *ConnectionRequestChoices) { *of(c) = *of(inForce) },
	}
}

// sameClient compares whom the connection trusts and how it is let in. That is one choice: a secret must not reach another provider than the
// one that it was given for, nor trust in a provider pass to another one.
func sameClient(a, b *ConnectionRequestChoices) bool {
	return len(a.ClientSecret) == 0 && a.Issuer == b.Issuer && a.ClientID == b.ClientID && a.AuthMethod == b.AuthMethod &&
		a.SharedRedirect == b.SharedRedirect && a.NamesIssuer == b.NamesIssuer
}

func keepClient(c, inForce *ConnectionRequestChoices) {
	c.Issuer, c.ClientID, c.AuthMethod = inForce.Issuer, inForce.ClientID, inForce.AuthMethod
	c.SharedRedirect, c.NamesIssuer = inForce.SharedRedirect, inForce.NamesIssuer
}

// ChoicesInForce returns what a request for a connection would have to say to change nothing; nil is a connection that is not there yet.
func ChoicesInForce(connection *Connection, organization *Organization) *ConnectionRequestChoices {
	inForce := &ConnectionRequestChoices{
		ConnectionSettings: ConnectionSettings{AuthMethod: AuthBasic}, BreakGlass: organization.BreakGlass, Phone: organization.Phone,
	}
	if connection != nil {
		inForce.Issuer, inForce.ClientID = connection.Issuer, connection.ClientID
		inForce.ConnectionSettings, inForce.Domains = connection.ConnectionSettings, connection.Domains
	}
	return inForce
}

// Keep notes which choices are as they are in force: they stay so, whatever they are by the time the request is put in force.
func (c *ConnectionRequestChoices) Keep(inForce *ConnectionRequestChoices) {
	c.Kept = keeping
	for i := range choices {
		if choices[i].same(c, inForce) {
			c.Kept |= keeping << (i + 1)
		}
	}
}

// Over returns the choices with what they keep as it is in force. A request of release 0.5 does not show whether empty break-glass addresses and an
// empty phone policy were chosen or left out; they count as left out.
func (c ConnectionRequestChoices) Over(inForce *ConnectionRequestChoices) ConnectionRequestChoices {
	if c.Kept == 0 {
		if len(c.BreakGlass) == 0 {
			c.BreakGlass = inForce.BreakGlass
		}
		c.Phone.MayChange = c.Phone.MayChange || inForce.Phone.MayChange
		c.Phone.MustConfirm = c.Phone.MustConfirm || inForce.Phone.MustConfirm
	}
	for i := range choices {
		if c.Kept&(keeping<<(i+1)) != 0 {
			choices[i].keep(&c, inForce)
		}
	}
	return c
}

// Validate checks the fields that a person chose, but for the emergency addresses: see ValidateBreakGlass.
func (c *ConnectionRequestChoices) Validate() error { return c.Registration().Validate() }

// Registration returns what is chosen of a connection.
func (c *ConnectionRequestChoices) Registration() *Connection {
	return &Connection{
		Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret, SecretExpires: c.SecretExpires,
		ConnectionSettings: c.ConnectionSettings, Domains: c.Domains,
	}
}

// Fits is Validate as the ledger can repeat it: without reading web addresses, which toolchains do differently.
func (c *ConnectionRequestChoices) Fits() error { return c.Registration().fits() }

// ValidateBreakGlass judges the emergency addresses by the domains of the request together with those of its organization. Those that are in
// force already may stay, whatever has become of their domains.
func (c *ConnectionRequestChoices) ValidateBreakGlass(organization *Organization) error {
	if slices.Equal(c.BreakGlass, organization.BreakGlass) {
		return nil
	}
	return ValidateBreakGlass(c.BreakGlass, slices.Concat(c.Domains, organization.Domains))
}
