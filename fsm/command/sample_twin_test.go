package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// aliasSample has the addresses of a break-glass account and a just-in-time user as aliases.
var aliasSample command.Payload = &command.CreateUser{ID: "leaver", Source: directory.SourceSCIM, UserFields: command.UserFields{
	Active: true, UserName: "e77", UserNameKey: "e77", Emails: []string{"e77@acme.example", "ann@acme.example", "jo@acme.example"},
}}
