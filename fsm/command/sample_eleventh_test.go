package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// autoActivatedRequest needs no review. It has no newer fields.
var autoActivatedRequest = &command.PutConnectionRequest{
	ID: "request-1", Connection: "connection-11", ConnectionRequestChoices: directory.ConnectionRequestChoices{
		Issuer: "https://first.example", ClientID: "client", Domains: []string{"new.example"},
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
	},
}

// level11Samples contains samples that require the level of v0.19.
var level11Samples = []command.Payload{
	&command.PutApplication{ID: "application-1", SecretHash: sampleHash(15), ApplicationFields: directory.ApplicationFields{
		Name: "Git", RedirectURIs: []string{"https://git.example/callback"}, PKCEOptional: true, OmitTeams: true,
	}},
	&command.PutApplication{ID: "application-2", ApplicationFields: directory.ApplicationFields{
		Name: "Wiki", RedirectURIs: []string{"https://wiki.example/callback"}, GroupsClaim: true, OmitTeams: true,
		RequireConfirmation: true, Organizations: []string{"acme"},
	}},
	&command.RevokeAppTokens{
		Session: sampleHash(12), TokenCutoff: directory.TokenCutoff{Application: "application-1", Before: 9},
	},
	&command.PutAPI{
		ID: "api-1", Identifier: "https://api.example", SecretHash: sampleHash(16), PreviousHash: sampleHash(17),
		APIFields: directory.APIFields{
			Name: "Invoices", Scopes: []string{"read", "write"}, MachineScopes: []string{"read"},
			Applications: []directory.ApplicationID{"application-1", "application-2"},
			DefaultFor:   []directory.ApplicationID{"application-1"}, Lifetime: 600_000_000, Algorithm: "RS256",
		},
	},
	&command.DeleteAPI{ID: "api-1"},
	&command.CreateMachineClient{ID: "machine-1", MachineClientFields: directory.MachineClientFields{
		Name: "Accounting", API: "https://api.example", Scopes: []string{"read"}, SecretHash: sampleHash(18),
	}},
	&command.DeleteMachineClient{ID: "machine-1"},
	&command.OpenSession{
		ID: "session-21", Hash: sampleHash(21), User: "user-1", Connection: "connection-1", ConnectionVersion: 7,
		Transaction: sampleHash(22), TransactionExpiry: start + 600_000_000, Lifetime: 3_600_000_000,
		Issuer: "https://idp.example", Subject: "subject-1", Previous: sampleHash(12),
	},
	&command.OpenLocalSession{
		ID: "session-22", Hash: sampleHash(23), Email: "root@acme.example", User: "root-1", Challenge: sampleHash(24),
		ChallengeExpiry: start + 600_000_000, Lifetime: 3_600_000_000, Previous: sampleHash(12),
	},
	&command.PutSettings{SettingsFields: command.SettingsFields{AutoActivate: true}},
	&command.RecordTestSignIn{ID: "request-1", ExpectVersion: 5},
	&command.CreateUser{
		ID: "guest-1", Source: directory.SourceInvited,
		UserFields: command.UserFields{Active: true, UserName: "guest@acme.example", UserNameKey: "guest@acme.example"},
		Invitation: command.Invitation{ReferenceID: "4711", ReturnURL: "https://wiki.example/welcome", NoEmail: true},
	},
}
