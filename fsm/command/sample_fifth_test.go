package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// level5Samples contains samples that require the level of v0.5.
var level5Samples = []command.Payload{
	&command.CreateKey{ID: "key-1", Hash: sampleHash(50), KeyFields: directory.KeyFields{
		Name: "Payroll", Hint: "x7Qz", Rights: []string{"people:read", "teams:write"}, Expires: start + 3_600_000_000,
	}},
	&command.CreateKey{ID: "key-2", Hash: sampleHash(51), KeyKind: directory.KeySetupLink, KeyFields: directory.KeyFields{
		Name: "it@acme.example", Hint: "p3Aa", Rights: []string{"sign-in:set-up"},
		ReturnURL: "https://product.example/settings",
		Expires:   start + 3_600_000_000,
	}},
	&command.OpenKey{ID: "key-2", Expires: start + 7_200_000_000},
	&command.DeleteKey{ID: "key-1"},
	&command.NoteBackup{Began: start, Seq: 7, Size: 1 << 30},
	&command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop, Suspended: true,
	}},
	&command.MoveUser{ID: "user-1", ExpectVersion: 7, UserFields: command.UserFields{
		Active: true, UserName: "Ann@acme.example", UserNameKey: "ann@acme.example", DisplayName: "Ann",
		Emails:     []string{"ann@acme.example"},
		Attributes: `{"userName":"Ann@acme.example","displayName":"Ann","emails":[{"value":"Ann@acme.example"}]}`,
	}},
	&command.PutWebhook{ID: "hook-1", WebhookFields: directory.WebhookFields{
		Name: "Product", URL: "https://product.example/events", Types: []string{"user.", "role.changed"},
	}, Secret: []byte("sealed"), Previous: []byte("before"), SetCursor: true,
		From: directory.EventPosition{Seq: 3, Ordinal: 1}},
	&command.AckWebhook{
		ID: "hook-1", Before: directory.EventPosition{Seq: 3, Ordinal: 1}, Cursor: directory.EventPosition{Seq: 4},
		Failing: start,
		Attempts: []directory.Delivery{
			{Event: directory.EventPosition{Seq: 5}, Type: "user.created", At: start, Status: 500, DurationMillis: 12},
		},
	},
	&command.DeleteWebhook{ID: "hook-1"},
}
