package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

const lifelongID = "00u1a2b3c4d5e6f7g8h9"

// scimCreateSamples bring back a deactivated user, which needs level 26.
var scimCreateSamples = []command.Payload{
	&command.CreateUser{ID: "gus", Source: directory.SourceSCIM, UserFields: *sampleProfile("gus@acme.example", lifelongID, false)},
	&command.ReplaceUser{ID: "gus", UserFields: *sampleProfile("gus.roe@acme.example", lifelongID, true), ReturnAs: "gus-again"},
}
