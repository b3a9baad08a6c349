package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// newLinkingSignIn is like newSAMLSignIn, but also updates the link.
func newLinkingSignIn(n byte, subject string, update command.LinkUpdate) *command.OpenSession {
	cmd := newSAMLSignIn(n, directory.GroupsIgnored)
	cmd.Subject, cmd.Link = subject, update
	return cmd
}

var optionSettings = func() directory.ConnectionSettings {
	settings := samlSettings
	settings.SAML.RefuseExpired, settings.Groups.Separator, settings.Groups.KeepIfAbsent = true, ",", true
	return settings
}()

// level15Samples contains samples that require the level of v0.41.
var level15Samples = []command.Payload{
	newLinkingSignIn(4, "name:p1", command.LinkUpdate{
		UserVersion: 4, Evidence: directory.EvidenceEmail, Continues: "address:jo@acme.example",
		Account: directory.Account{Recorded: true, Source: directory.SourceNameID, Qualifier: "A", Email: "jo.lee@acme.example", Name: "Jo"},
		Profile: &command.UserFields{
			Active: true, UserName: "jo.lee@acme.example", UserNameKey: "jo.lee@acme.example", DisplayName: "Jo",
			Emails: []string{"jo.lee@acme.example"},
		},
	}),
	newLinkingSignIn(5, "id:u1", command.LinkUpdate{
		Evidence: directory.EvidenceExternalID, Retires: []string{"name:p1"},
		Account: directory.Account{
			Recorded: true, Source: "uid", Other: directory.AccountID{Source: directory.SourceNameID, Subject: "name:p2"},
			Email: "taken@acme.example", Outdated: "jo.lee@acme.example",
		},
	}),
	&command.DeleteLink{All: true, User: "user-3"},
	&command.DeleteLink{All: true, Connection: "connection-13"},
	&command.PutConnection{
		ID: "connection-13", ExpectVersion: 3, Issuer: "Okta", ClientID: "saml:connection-13", ClientSecret: seal.Sealed("key"),
		Enabled: true, ConnectionSettings: optionSettings,
	},
	&command.PutConnectionRequest{
		ID: "request-15", Connection: "connection-13",
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "Okta", ClientID: "saml:connection-13", ClientSecret: seal.Sealed("key"), ConnectionSettings: optionSettings,
			Kept: 1 | 1<<27, Sets: []string{"saml.refuse_expired"},
		},
	},
	&command.PutConnectionRequest{
		ID: "request-16", Connection: "connection-16", ExpectProvider: "none",
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "Okta", ClientID: "saml:connection-16", ClientSecret: seal.Sealed("key"), ConnectionSettings: samlSettings,
		},
	},
	&command.ReplaceUser{ID: "user-7", UserFields: importedFields, KeepInvitations: true},
	&command.Arrive{Reason: directory.ArrivalRestored, Parts: []directory.PartID{{15}}, WithoutCopy: true},
}
