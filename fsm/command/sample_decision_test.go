package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// decisionSamples answer the questions about the users of level25Samples.
var decisionSamples = []command.Payload{
	&command.ConfirmUser{ID: "leaver", NewID: "hire", KeepGroups: []directory.ResourceID{"group-1"}},
	&command.ConfirmUser{ID: "namesake", NotBlocked: true},
	&command.ConfirmUser{ID: "twin", NotTwinOf: []directory.ResourceID{"leaver"}},
}

// namesakeSample creates a user with the address of the blocked leaver of level25Samples. It needs no level.
var namesakeSample = &command.CreateUser{ID: "namesake", Source: directory.SourceSCIM, UserFields: command.UserFields{
	Active: true, UserName: "dlee2", UserNameKey: "dlee2", Emails: []string{"dan@acme.example"}, Attributes: "{}",
}}
