package command_test

import "domicile/fsm/command"

var linkBatchSample command.Payload = &command.DeleteLink{
	All: true, Connection: "connection-13", Issuer: "Okta",
	Batch: &command.LinkBatch{Users: []command.LinkedUser{{ID: "user-3", LinkCreated: start}, {ID: "user-4"}}, FirstAt: start},
}
