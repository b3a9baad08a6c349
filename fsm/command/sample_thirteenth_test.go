package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

var samlSettings = directory.ConnectionSettings{
	AuthMethod: directory.AuthSAML, JustInTime: true, Groups: directory.GroupClaim{Name: "groups", TTL: 3600},
	SAML: directory.SAMLSettings{
		MetadataURL: "https://saml.example/metadata", SSOURL: "https://saml.example/sso", PostRequests: true, SignRequests: true,
		Certificates: []string{"first", "second"}, Expires: start + 86_400_000_000, EncryptAssertions: true,
		Attributes: directory.SAMLAttributes{ID: "uid", Email: "mail", Name: "cn"},
	},
}

// newSAMLSignIn returns a sign-in through the SAML sample. In the replay, that connection is the third command.
func newSAMLSignIn(n byte, status directory.GroupStatus, groups ...command.SignInGroup) *command.OpenSession {
	return &command.OpenSession{
		ID: directory.SessionID("saml-" + string(rune('a'+n))), Hash: sampleHash(130 + n), User: "user-3",
		Connection: "connection-13", ConnectionVersion: 3, Transaction: sampleHash(140 + n), TransactionExpiry: start + 600_000_000,
		Lifetime: 3600_000_000, Issuer: "JumpCloud", Subject: "address:jo@acme.example", GroupStatus: status, Groups: groups,
		Assertion: sampleHash(150 + n), AssertionExpiry: start + 600_000_000,
	}
}

// level13Samples contains samples that require the level of v0.19.
var level13Samples = []command.Payload{
	&command.PutConnection{
		ID: "connection-13", Issuer: "JumpCloud", ClientID: "saml:connection-13", ClientSecret: seal.Sealed("key"), Enabled: true,
		ConnectionSettings: samlSettings,
	},
	&command.PutConnectionRequest{
		ID: "request-13", Connection: "connection-14",
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "JumpCloud", ClientID: "saml:connection-14", ClientSecret: seal.Sealed("key"), ConnectionSettings: samlSettings,
		},
	},
	newSAMLSignIn(0, directory.GroupsChanged,
		command.SignInGroup{ID: "group-13", Name: "Sales", NameKey: "sales"}, command.SignInGroup{ID: "group-14", Name: "IT", NameKey: "it"}),
	newSAMLSignIn(1, directory.GroupsUnchanged),
	newSAMLSignIn(2, directory.GroupsOverage),
	newSAMLSignIn(3, directory.GroupsChanged, command.SignInGroup{ID: "group-13", Name: "Sales", NameKey: "sales"}),
}
