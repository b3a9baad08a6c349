package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// level3Samples contains samples that require the level of v0.5.
var level3Samples = []command.Payload{
	&command.PutApplication{
		ID: "app-3",
		ApplicationFields: directory.ApplicationFields{
			Name: "Billing", Description: "Invoices", RedirectURIs: []string{"https://billing.example/callback"},
			InitiateURI: "https://billing.example/login", Default: true,
		},
	},
	&command.PutConnection{
		ID: "connection-1", Issuer: "https://idp.example", ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, Authoritative: true},
	},
	&command.PutConnectionRequest{
		ID: "request-1", Connection: "connection-1",
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "https://idp.example", ClientID: "client",
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, Authoritative: true},
		},
	},
	&command.PutSettings{SettingsFields: command.SettingsFields{ProviderPorts: []uint16{8443, 9443}}},
	&command.OpenSession{
		ID: "session-1", Hash: sampleHash(30), User: "user-3", Connection: "connection-1", ConnectionVersion: 5,
		Transaction: sampleHash(31), TransactionExpiry: start + 600_000_000, Lifetime: 43_200_000_000,
		Issuer: "https://idp.example", Subject: "subject-3", Measures: "iat_from_now=183",
	},
	&command.AppendSyncLog{Rows: []directory.SyncRow{{
		At: start, Actor: "token:token-1", Resource: "User", ID: "user-3", Name: "jo@acme.example", Status: 200,
		SyncNote: directory.SyncNote{Ignored: []string{"emails[1]"}},
	}}},
	&command.RecordRefusals{Rows: []directory.SignIn{{
		At: start, Method: directory.SignInProvider, Reason: "provider_down", Reference: "4F2A9C01",
		Measures: "status=429 bytes=0",
	}}},
}
