package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// connectionSamples are the level 2 sample commands for connections, connection requests, domains, applications and
// signing keys. They all succeed if they are applied in order to a level 2 ledger.
var connectionSamples = []command.Payload{
	&command.CreateOrganization{OrganizationFields: secondAcme},
	&command.PutApplication{
		ID:           "application-2",
		SecretHash:   sampleHash(20),
		PreviousHash: sampleHash(21),
		ApplicationFields: directory.ApplicationFields{
			Name: "Portal", RedirectURIs: []string{"https://portal.example/callback"},
			LogoutURIs: []string{"https://portal.example/bye"}, BackChannelURI: "https://portal.example/logout",
		},
	},
	&command.PutSigningKey{
		ID: "key-1", Use: directory.KeyIDToken, Private: seal.Sealed("sealed\x00key"), Public: `{"kty":"EC"}`,
	},
	&command.PutSigningKey{
		ID: "key-2", Use: directory.KeyIDToken, Private: seal.Sealed("k2"), Public: `{"kty":"EC"}`, Expect: "key-1",
	},
	&command.PutProvider{
		Issuer: "https://idp.example", Document: directory.ProviderMetadata, Text: sampleMetadata, Fetched: start - 1,
		TTL: 3600_000_000,
	},
	&command.PutConnection{
		ID: "connection-2", Issuer: "https://idp.example", ClientID: "client", ClientSecret: seal.Sealed("sealed"),
		ConnectionSettings: secondConnectionSettings, Enabled: true, SecretExpires: start + 86_400_000_000,
		PreviousSecret: seal.Sealed("before"),
		Domains:        []string{"acme.example", "more.example"},
	},
	&command.PutDomain{Name: "new.example", Challenge: "challenge-1"},
	&command.CheckDomain{Name: "new.example", Challenge: "challenge-1", Found: true},
	&command.PutConnectionRequest{
		ID: "request-1", Connection: "connection-2", ConnectionRequestChoices: secondConnectionRequest,
	},
	&command.PutConnectionRequest{
		ID: "request-1", ExpectVersion: 10, Connection: "connection-2", ConnectionRequestChoices: secondConnectionRequest,
	},
	&command.StepConnectionRequest{ID: "request-1", To: directory.ConnectionRequestSubmitted},
	&command.StepConnectionRequest{
		ID: "request-1", ExpectVersion: 12, To: directory.ConnectionRequestApproved, Note: "Looks good.",
	},
	&command.StepConnectionRequest{ID: "request-1", To: directory.ConnectionRequestActive},
	&command.UpdateOrganization{ExpectVersion: 14, OrganizationFields: secondAcme},
	&command.CreateUser{ID: "user-3", Source: directory.SourceJIT, UserFields: command.UserFields{
		Active: true, UserName: "jo@acme.example", UserNameKey: "jo@acme.example", Emails: []string{"jo@acme.example"},
	}},
	&command.StepConnectionRequest{ID: "request-1", To: directory.ConnectionRequestDisabled},
	&command.DeleteConnectionRequest{ID: "request-1"},
	&command.DeleteDomain{Name: "new.example"},
	&command.DeleteApplication{ID: "application-2"},
	&command.PutProvider{
		Issuer: "https://idp.example", Document: directory.ProviderMetadata, Seen: providerCopyHash(sampleMetadata),
		Text: sampleMetadata + " ", Fetched: start,
		Moves: []directory.EndpointMove{
			{Endpoint: "token_endpoint", From: "idp.example", To: "new.example"},
			{Endpoint: "userinfo_endpoint", From: "idp.example"},
		},
	},
	&command.PutProvider{
		Issuer: "https://idp.example", Document: directory.ProviderKeys, Text: `{"keys":[]}`, Fetched: start + 1,
	},
}

const sampleMetadata = `{"issuer":"https://idp.example"}`

func providerCopyHash(text string) directory.Hash {
	return (&directory.ProviderCopy{Text: text}).Hash()
}

var secondAcme = command.OrganizationFields{
	Slug: "acme-two", Name: "Acme", Domains: []string{"acme.example", "new.example"}, RootEmail: "root@acme.example",
	Profile:    directory.ProfileInterop,
	SignIn:     directory.SignInPolicy{SessionLifetime: 43_200_000_000, SessionIdle: 1_800_000_000, RequireSSO: true},
	BreakGlass: []string{"glass@acme.example"}, Phone: directory.PhonePolicy{MayChange: true, MustConfirm: true},
}

var secondConnectionSettings = directory.ConnectionSettings{
	AuthMethod: directory.AuthPrivateKey, Scopes: []string{"groups"}, ResponseMode: directory.ResponseFormPost, Prompt: "login",
	MaxAge: 3600, ACRValues: []string{"urn:acr:2", "urn:acr:3"}, SharedRedirect: true, NamesIssuer: true, JustInTime: true,
}

var secondConnectionRequest = directory.ConnectionRequestChoices{
	Issuer: "https://idp.example", ClientID: "client", ClientSecret: seal.Sealed("sealed anew"),
	SecretExpires:      start + 90_000_000_000,
	ConnectionSettings: secondConnectionSettings, Domains: []string{"acme.example", "more.example"},
	BreakGlass: []string{"glass@acme.example", "two@mail.more.example"}, Phone: directory.PhonePolicy{MustConfirm: true},
}
