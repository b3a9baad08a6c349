package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

var importedFields = command.UserFields{
	Active: true, UserName: "kim@acme.example", UserNameKey: "kim@acme.example", DisplayName: "Kim",
	Emails:     []string{"kim@acme.example"},
	Attributes: `{"userName":"kim@acme.example"}`,
}

// level8Samples contains samples that require the level of v0.11.
var level8Samples = []command.Payload{
	&command.PutApplication{ID: "application-1", ApplicationFields: directory.ApplicationFields{
		Name: "Desktop", RedirectURIs: []string{"com.example.app:/callback"}, Algorithm: "RS256", RefreshTokens: true,
		Attributes: []string{"title"},
	}},
	&command.JoinSession{
		Session: sampleHash(12), Application: "application-1", Code: sampleHash(14), CodeExpiry: start + 60_000_000,
		Chain: true,
	},
	&command.RotateRefresh{Session: sampleHash(12), Application: "application-1", Chain: 8},
	&command.RotateRefresh{Session: sampleHash(12), Application: "application-1", Chain: 8, TokenIndex: 5},
	&command.PutSigningKey{ID: "key-3", Use: directory.KeyIDTokenRSA, Private: seal.Sealed("k3"), Public: `{"kty":"RSA"}`},
	&command.UpdateOrganization{
		OrganizationFields: command.OrganizationFields{
			Slug: "acme", Name: "Acme", ReferenceID: "17", Withheld: []string{"manager"},
		},
	},
	&command.CreateKey{
		ID: "key-8", Hash: sampleHash(88),
		KeyFields: directory.KeyFields{
			Name: "Mirror", Rights: []string{"events:read"}, Expires: start, Attributes: []string{"title"},
		},
	},
	&command.PutWebhook{
		ID: "webhook-8",
		WebhookFields: directory.WebhookFields{
			Name: "Billing", URL: "https://billing.example/", Attributes: []string{"custom"},
		},
	},
	&command.PutReferences{
		References: []directory.Reference{{Kind: directory.ReferenceUser, ID: "user-1", Value: "42"}}, OnlyFirst: true,
	},
	&command.PutBrand{
		BrandFields: directory.BrandFields{
			Name: "Harbour", Color: "#7a1fa2", Support: "mailto:help@harbour.example", Logo: "\x89PNG",
		},
	},
	&command.Import{Steps: []command.Payload{
		&command.CreateUser{ID: "user-7", Source: directory.SourceInvited, UserFields: importedFields},
		&command.ReplaceUser{ID: "user-7", UserFields: importedFields, Adopt: true},
	}},
	&command.PutSCIMID{ID: "user-7", SCIMID: "4711"},
	&command.PutSCIMPath{Path: "/api/scim/v2"},
	&command.PutLink{Connection: "connection-1", Subject: "subject-7", User: "user-7"},
}
