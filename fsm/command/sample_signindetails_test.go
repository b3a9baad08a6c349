package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

var sampleReceivedAccount = directory.ReceivedAccount{
	Issuer: directory.GoogleIssuer, Subject: "1001", ExternalID: "E1001", UserNames: []string{"dlee"}, Email: "dan@acme.example",
	EmailVerified: true, Name: "Dan Lee",
}

var signInDetailsSamples = []command.Payload{
	&command.OpenSession{
		ID: "session", User: "hire", Connection: "google", Subject: "1001", Details: &directory.SignInDetails{Account: sampleReceivedAccount},
	},
	&command.RecordRefusals{Rows: []directory.SignIn{
		{Method: directory.SignInProvider, Reason: "link_conflict", User: "leaver", Details: &directory.SignInDetails{
			Account: sampleReceivedAccount, Candidates: []directory.ResourceID{"leaver"}, TypedEmail: "d@acme.example",
		}},
		{Method: directory.SignInProvider, Reason: "provider_refused", Details: &directory.SignInDetails{
			TypedEmail: "eve@acme.example", ProviderError: "access_denied: 'eve@acme.example' is not assigned.",
		}},
	}},
}
