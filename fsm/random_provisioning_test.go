package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// provisioningCommand returns a random command for settings, OAuth clients, tokens or schemas.
func (w *generator) provisioningCommand(org directory.OrganizationID) command.Payload {
	urn := w.urn()
	switch n := w.IntN(20); {
	case n < 2:
		return w.putSettings()
	case n < 5:
		return &command.CreateSCIMClient{
			ID: w.scimClient(org), Name: w.name("Client ", 3), SecretHash: w.hash(9),
			RedirectURIs: []string{"https://idp0/callback"},
		}
	case n < 6:
		return &command.DeleteSCIMClient{ID: w.scimClient(org)}
	case n < 12:
		return w.createToken(org)
	case n < 13:
		return &command.RevokeToken{ID: w.token()}
	case n < 15:
		return w.touchTokens()
	case n < 18:
		return w.putSchema(org, urn)
	default:
		return &command.DeleteSchema{URN: urn}
	}
}

func (w *generator) token() directory.TokenID { return directory.TokenID(w.name("token", 8)) }

// scimClient returns the ID of one of the organization's SCIM clients, or sometimes of another organization's.
func (w *generator) scimClient(org directory.OrganizationID) directory.SCIMClientID {
	if w.IntN(8) == 0 {
		return "org0-client0"
	}
	return directory.SCIMClientID(w.name(string(org)+"-client", 2))
}

// urn returns one of a few URNs, two of which differ only in case.
func (w *generator) urn() string {
	if w.IntN(8) == 0 {
		return "URN:xx:s0"
	}
	return w.name("urn:xx:s", 3)
}

func (w *generator) putSettings() *command.PutSettings {
	p := &command.PutSettings{ExpectVersion: w.expectedVersion(w.view.Settings().Version)}
	for range w.IntN(3) {
		p.Plans = append(p.Plans, directory.Plan{Name: w.name("plan", 2), SCIM: w.IntN(2) == 0})
	}
	if w.IntN(2) == 0 {
		p.DefaultPlan = w.name("plan", 2)
	}
	p.NewSCIM = directory.ProvisioningState(w.IntN(9) / 2)
	p.RequestRate = w.IntN(3) - 1
	return p
}

// createToken returns a command that is usually valid. It creates a bearer token, an access token, or an access token
// with a refresh token.
func (w *generator) createToken(org directory.OrganizationID) *command.CreateToken {
	p := new(command.CreateToken)
	client := w.scimClient(org)
	for _, kind := range [][]directory.TokenKind{
		{directory.TokenBearer}, {directory.TokenBearer}, {directory.TokenAccess},
		{directory.TokenAccess, directory.TokenRefresh},
		{directory.TokenAccess, directory.TokenRefresh}, {directory.TokenRefresh, directory.TokenAccess}, {3}, nil,
	}[w.IntN(8)] {
		token := command.NewToken{ID: w.token(), Hash: w.hash(16), Name: "t", Kind: kind, Client: client}
		if kind == directory.TokenBearer && w.IntN(9) > 0 {
			token.Client = ""
		}
		if w.IntN(3) > 0 {
			token.Expires = w.now + directory.Time(w.IntN(60_000_000))
		}
		p.Tokens = append(p.Tokens, token)
	}
	if w.IntN(3) == 0 {
		p.Consume = w.hash(250)
		p.ConsumeExpiry = w.now + directory.Time(w.IntN(20_000_000)) - 1_000_000
	}
	return p
}

func (w *generator) touchTokens() *command.TouchTokens {
	p := new(command.TouchTokens)
	for range w.IntN(4) {
		p.Uses = append(p.Uses, command.TokenUse{
			Organization: directory.OrganizationID(w.name("org", 4)), ID: w.token(),
			At: w.now + directory.Time(w.IntN(2_000_000)) - 1_000_000, IP: w.name("192.0.2.", 3),
		})
	}
	return p
}

func (w *generator) putSchema(org directory.OrganizationID, urn string) *command.PutSchema {
	p := &command.PutSchema{URN: urn, Resource: "User", Document: w.name(`{"n":`, 2) + "}"}
	if o, ok := w.view.Organization(org); ok {
		if schema, ok := o.Schema(urn); ok {
			p.ExpectVersion = w.expectedVersion(schema.Version)
		}
	}
	switch w.IntN(12) {
	case 0:
		p.Resource = "Group"
	case 1:
		p.Resource = "Device"
	case 2:
		p.URN = "no urn"
	case 3:
		p.ExpectVersion = 3
	}
	return p
}

// extensionAttributes returns a JSON fragment that adds an extension schema to a SCIM document. It is usually empty.
func (w *generator) extensionAttributes() string {
	if w.IntN(4) == 0 {
		return w.name(`,"urn:xx:s`, 3) + `":{"a":1}`
	}
	return ""
}
