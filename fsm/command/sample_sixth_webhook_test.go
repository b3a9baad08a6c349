package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// level6Webhooks contains the level 6 samples that record the responses of webhook receivers.
var level6Webhooks = []command.Payload{
	&command.AckWebhook{
		ID: "hook-1", Before: directory.EventPosition{Seq: 3, Ordinal: 1}, Cursor: directory.EventPosition{Seq: 4},
		Failing: start, Resume: start + 60_000_000,
		Attempts: []directory.Delivery{
			{Event: directory.EventPosition{Seq: 5}, Type: "user.created", At: start, Status: 410, DurationMillis: 12},
		},
	},
}
