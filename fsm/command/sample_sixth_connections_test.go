package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// level6Connections contains a named connection, and a request that changes only the connection's name.
var level6Connections = []command.Payload{
	&command.PutConnection{
		ID: "connection-6", Issuer: "https://six.example", ClientID: "client", ClientSecret: seal.Sealed("sealed"),
		Enabled:            true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, Name: "Headquarters"},
	},
	&command.PutConnectionRequest{
		ID: "request-1", Connection: "connection-6", ConnectionRequestChoices: sampleLevel6RequestChoices(),
	},
}

func sampleLevel6RequestChoices() directory.ConnectionRequestChoices {
	wanted := directory.ConnectionRequestChoices{
		Issuer: "https://six.example", ClientID: "client",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, Name: "Head office"},
	}
	active := wanted
	active.Name = "Headquarters"
	wanted.MarkUnchanged(&active)
	return wanted
}
