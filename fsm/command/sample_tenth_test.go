package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// level10Samples contains samples that require the level of v0.19.
var level10Samples = []command.Payload{
	&command.Import{Steps: []command.Payload{
		&command.CreateUser{ID: "user-7", Source: directory.SourceJIT, UserFields: importedFields, EmailUnverified: true},
		&command.PutLink{Connection: "connection-1", Subject: "subject-7", User: "user-7", Unverified: true},
	}},
	&command.Import{
		Steps: []command.Payload{&command.ReplaceUser{ID: "user-7", UserFields: importedFields, VerifyEmail: true}},
	},
	&command.PutTeam{ID: "team-10", TeamFields: directory.TeamFields{Name: "Sales"}, NameKey: "sales", ShareName: true},
	&command.DeleteUser{ID: "user-7", KeepInvitations: true},
	&command.FreezeOrganization{},
	&command.DeleteOrganization{Copy: "eu-20261222T200000Z-3.deleted", Frozen: 3},
	&command.CreateKey{ID: "key-10", Hash: sampleHash(110), KeyFields: directory.KeyFields{
		Name: "HR", Rights: []string{"people:write"}, Expires: start + 3_600_000_000,
		Creators: []string{"user:user-1", "key:key-1"}, SeparateOwners: true,
	}},
}
