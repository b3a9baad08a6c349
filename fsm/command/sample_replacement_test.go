package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

var replacementSamples = []command.Payload{
	&command.StartReplacement{Connection: "connection-13", Provider: "okta-saml"},
	new(command.StartHandover),
	&command.RecordClaims{Numbers: []directory.Number{1, 70}},
	&command.RecordClaims{Group: 2, Numbers: []directory.Number{1}},
	&command.RemoveLeftover{User: "leaver"},
	&command.RemoveLeftover{Group: "group", User: "leaver"},
	new(command.EndReplacement),
}
