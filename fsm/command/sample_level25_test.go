package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func sampleProfile(name, externalID string, active bool) *command.UserFields {
	return &command.UserFields{
		Active: active, UserName: name, UserNameKey: name, ExternalID: externalID, Emails: []string{name}, Attributes: "{}",
	}
}

func sampleHeldAccount(subject string) directory.HeldAccount {
	return directory.HeldAccount{
		Connection: "google", Issuer: directory.GoogleIssuer, Subject: subject,
		Account:    directory.Account{Recorded: true, Source: directory.SourceSub, Email: "dan@acme.example", Name: "Dan Lee"},
		ExternalID: subject, UserNames: []string{"dlee"}, Address: "Dan@acme.example", EmailVerified: true, HasPublicSubjects: true,
	}
}

// reusedRecordSamples give the leaver of level21Samples another externalId twice. They need no level.
var reusedRecordSamples = []command.Payload{
	&command.ReplaceUser{ID: "leaver", UserFields: *sampleProfile("dan@acme.example", "1", false)},
	&command.ReplaceUser{ID: "leaver", UserFields: *sampleProfile("dan@acme.example", "2", true)},
	&command.ReplaceUser{ID: "leaver", UserFields: *sampleProfile("dan@acme.example", "3", true)},
}

var level25Samples = []command.Payload{
	&command.BlockUser{ID: "leaver", Blocked: true},
	&command.ConfirmUser{ID: "leaver"},
	&command.ConfirmUser{ID: "leaver", NewID: "hire"},
	&command.HoldSignIn{
		HeldAccount: sampleHeldAccount("1001"), ConnectionVersion: 4, Cause: directory.HoldLeaver,
		Candidates: []directory.ResourceID{"hire", "leaver"},
	},
	&command.RemindHolds{},
	&command.DeclineHold{ID: directory.HoldID("google", "1001"), Refuse: true},
	&command.AllowAccount{ID: directory.RefusedAccountID(directory.GoogleIssuer, "1001", new(sampleHeldAccount("1001").Account))},
	&command.LinkAccount{
		Connection: "google", Subject: "1001", Account: sampleHeldAccount("1001").Account, Names: []string{"dan@acme.example"},
		IDs: []string{"1001"}, User: "hire",
	},
	&command.LinkAccount{
		Connection: "google", ConnectionVersion: 4, Subject: "id:1", Retires: []string{"name:dlee"}, HoldVersion: 5, User: "newcomer",
		UserVersion: 6, Create: true, Profile: sampleProfile("dan@acme.example", "", true),
		Release: command.Release{User: "holder", Version: 7, To: sampleProfile("dan.lee@acme.example", "", true)},
	},
	&command.AllowTakeover{},
	&command.PutApplication{ID: "assistant", ApplicationFields: directory.ApplicationFields{
		Name: "Assistant", AgentGrants: true, AgentIdleSeconds: 3600, AgentLifetimeSeconds: 7200, IdentityAssertions: true,
		ClientDocuments: []string{"https://assistant.example/*"},
	}},
	&command.OpenAgentGrant{
		ID: "agent", Hash: sampleHash(201), Session: sampleHash(130), Code: sampleHash(202), CodeExpiry: start + 60_000_000,
		Grant: directory.AgentGrant{
			Application: "assistant", Client: "https://assistant.example/client.json", APIs: []directory.APIID{"mcp"}, Scopes: []string{"read"},
		},
	},
	&command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
		AgentIdle: 600_000_000, AgentLifetime: 1200_000_000, LongGrantsWithoutSync: true, ForbiddenApplications: []string{"other"},
	}},
	&command.AddSignInGroups{ // In the replay, the connection is the third command.
		Connection: "connection-13", Created: start + 2, Claim: "groups", User: "user-3",
		Groups: []command.SignInGroup{{ID: "imported", Name: "Finance", NameKey: "finance"}},
	},
	&command.MarkCredentialRetired{ID: "client-1"},
	&command.NoteNewIDs{Client: directory.Client{Connection: "google", Issuer: directory.GoogleIssuer, ClientID: "client"}},
	&command.OpenSession{ID: "session", User: "hire", Connection: "google", Subject: "1001", Rule: directory.RuleKnownAccount},
	&command.RecordRefusals{Rows: []directory.SignIn{{Method: directory.SignInProvider, Reason: "inactive", Rule: directory.RuleHeld}}},
	&command.NoteTimeJump{To: start + 2*directory.MaxTimeJump},
	&command.RepairTime{To: start - 2*directory.MinTimeRepair},
	&command.OpenSession{ID: "session", User: "hire", Connection: "google", Subject: "1001", Era: 7},
	&command.OpenLocalSession{ID: "session", Email: "ada@acme.example", Era: 7},
	&command.JoinSession{Application: "application", Era: 7},
	&command.MoveRoot{From: "ada@acme.example", To: "bob@acme.example", Era: 7},
	&command.ConfirmPhone{User: "hire", Number: "+15550100", Era: 7},
	&command.CreateToken{Tokens: []command.NewToken{{ID: "token"}}, Consume: directory.Hash{1}, Era: 7},

	&command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{
		Connection: "google", ClientID: "client", Customer: "C01", Token: []byte("sealed token"), Administrator: "ada@acme.example", Expires: 8,
	}},
	&command.SelectGoogle{GoogleSelection: directory.GoogleSelection{Patterns: []string{"app-*"}}},
	&command.BeginGoogleRun{Run: "run", Settled: []string{"settled"}, Removed: []directory.Number{1, 3}, Questions: []command.HoldSignIn{{
		HeldAccount: sampleHeldAccount("1001"), ConnectionVersion: 4, Cause: directory.HoldGoogleAccount,
		Candidates: []directory.ResourceID{"leaver"},
	}}},
	&command.AnswerGoogleQuestion{ID: directory.HoldID("google", "1001"), User: "leaver"},
	&command.AnswerGoogleQuestion{ID: "hold", ExpectVersion: 5, UserVersion: 6, Release: command.Release{User: "holder", Version: 7}},
	&command.BeginGoogleRun{Run: "run", Bindings: []directory.GoogleBinding{{Account: "1001", User: "leaver"}}},
	&command.ReportGoogleRun{GoogleReport: directory.GoogleReport{
		Plan: "plan", Held: []byte("held key"), Error: directory.GoogleError{Status: 403, Reason: "forbidden"}, Administrator: "leaver",
		IsMassRemoval: true, Root: directory.GoogleRoot{Address: directory.Hash{1}, Account: directory.Hash{2}},
		Findings: [directory.NumGoogleFindings]directory.GoogleFindings{
			directory.FoundDeletedGroup: {Count: 1, IDs: []string{"g2"}, Subjects: []directory.GoogleSubject{{GroupName: "Sales"}}},
			directory.FoundMatched:      {Count: 1, IDs: []string{"leaver"}, Subjects: []directory.GoogleSubject{{Account: sampleHash(5)}}},
		},
	}},
}
