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

	Kept UnchangedChoices // what the request does not change
}

// PhonePolicy says what provisioned people may do with their telephone number.
type PhonePolicy struct {
	MayChange   bool `audit:"may_change"`   // they may set another one themselves
	MustConfirm bool `audit:"must_confirm"` // a changed one counts only once it is confirmed
}

// UnchangedChoices is a set of choices that a request leaves as they are in force, whatever they are by then. Each bit is a row of choices. A
// request of release 0.5 has none: it says all, and could not leave anything out.
type UnchangedChoices uint32

// tracksUnchanged is in every set of a request that can leave choices out.
const tracksUnchanged UnchangedChoices = 1

// choice is something that a request may leave as it is.
type choice struct {
	equal  func(a, b *ConnectionRequestChoices) bool
	assign func(c, current *ConnectionRequestChoices)
}

// choices are all that there are. Append-only: the ledger has their positions.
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

// sameClient compares whom the connection trusts and how it is let in. That is one choice: a secret must not reach another provider than the
// one that it was given for, nor trust in a provider pass to another one.
func sameClient(a, b *ConnectionRequestChoices) bool {
	return len(a.ClientSecret) == 0 && a.Issuer == b.Issuer && a.ClientID == b.ClientID && a.AuthMethod == b.AuthMethod &&
		a.SharedRedirect == b.SharedRedirect && a.NamesIssuer == b.NamesIssuer
}

func copyClient(c, current *ConnectionRequestChoices) {
	c.Issuer, c.ClientID, c.AuthMethod = current.Issuer, current.ClientID, current.AuthMethod
	c.SharedRedirect, c.NamesIssuer = current.SharedRedirect, current.NamesIssuer
}

// CurrentChoices returns what a request for a connection would have to say to change nothing; nil is a connection that is not there yet.
func CurrentChoices(connection *Connection, organization *Organization) *ConnectionRequestChoices {
	current := &ConnectionRequestChoices{
		ConnectionSettings: ConnectionSettings{AuthMethod: AuthBasic}, BreakGlass: organization.BreakGlass, Phone: organization.Phone,
	}
	if connection != nil {
		current.Issuer, current.ClientID = connection.Issuer, connection.ClientID
		current.ConnectionSettings, current.Domains = connection.ConnectionSettings, connection.Domains
	}
	return current
}

// MarkUnchanged notes which choices are as they are in force: they stay so, whatever they are by the time the request is put in force.
func (c *ConnectionRequestChoices) MarkUnchanged(current *ConnectionRequestChoices) {
	c.Kept = tracksUnchanged
	for i := range choices {
		if choices[i].equal(c, current) {
			c.Kept |= tracksUnchanged << (i + 1)
		}
	}
}

// MergeWith returns the choices with what they keep as it is in force. A request of release 0.5 does not show whether empty break-glass addresses and an
// empty phone policy were chosen or left out; they count as left out.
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

// Validate checks the fields that a person chose, but for the emergency addresses: see ValidateBreakGlass.
func (c *ConnectionRequestChoices) Validate() error { return c.ToConnection().Validate() }

// ToConnection returns what is chosen of a connection.
func (c *ConnectionRequestChoices) ToConnection() *Connection {
	return &Connection{
		Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret, SecretExpires: c.SecretExpires,
		ConnectionSettings: c.ConnectionSettings, Domains: c.Domains,
	}
}

// ValidateForLedger is Validate as the ledger can repeat it: without reading web addresses, which toolchains do differently.
func (c *ConnectionRequestChoices) ValidateForLedger() error {
	return c.ToConnection().validateForLedger()
}

// ValidateBreakGlass judges the emergency addresses by the domains of the request together with those of its organization. Those that are in
// force already may stay, whatever has become of their domains.
func (c *ConnectionRequestChoices) ValidateBreakGlass(organization *Organization) error {
	if slices.Equal(c.BreakGlass, organization.BreakGlass) {
		return nil
	}
	return ValidateBreakGlass(c.BreakGlass, slices.Concat(c.Domains, organization.Domains))
}
