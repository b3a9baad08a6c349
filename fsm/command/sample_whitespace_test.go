package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

var paddedUserSample command.Payload = &command.CreateUser{ID: "padded", Source: directory.SourceSCIM, UserFields: command.UserFields{
	Active: true, UserName: "Pat ", UserNameKey: "pat ", DisplayName: "Pat  Lee", Emails: []string{" pat@acme.example"},
	Attributes: `{"userName":"Pat ","name":{"familyName":"Lee","givenName":"Pat "},"active":true,"emails":[{"value":" pat@acme.example"}]}`,
}}
