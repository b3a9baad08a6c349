package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

var sampleAuthor = directory.Author{Creator: "user:ann", Keys: "key:key-11"}

// authorSamples restore what a key has created, and revoke that key.
var authorSamples = []command.Payload{
	&command.CreateKey{ID: "key-11", Hash: sampleHash(201), KeyFields: directory.KeyFields{
		Name: "Payroll", Rights: []string{"teams:write"}, Expires: start + 3_600_000_000, SeparateOwners: true, TeamsWithoutOwners: true,
	}},
	&command.CreateToken{Tokens: []command.NewToken{{ID: "token-11", Hash: sampleHash(202), Name: "Okta", Author: sampleAuthor}}},
	&command.CreateSCIMClient{ID: "client-11", SecretHash: sampleHash(203), Name: "Entra", Author: sampleAuthor},
	&command.CreateMachineClient{ID: "machine-11", Name: "Robot", API: "https://api.example", Scopes: []string{"read"}, Author: sampleAuthor},
	&command.PutWebhook{
		ID: "webhook-11", Name: "Hook", URL: "https://hooks.example/", Secret: []byte("sealed"),
		Authors: directory.Authors{Receiver: sampleAuthor, Secret: directory.Author{Creator: directory.ActorOperator}},
	},
	&command.DeleteKey{ID: "key-11", KeepWork: true},
}
