package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// settledSamples refer to loss 11, which the replay tests in package fsm create by deleting the group.
var settledSamples = []command.Payload{
	&command.EndRestored{Loss: 11, Users: []directory.ResourceID{"user-1"}},
	&command.RestoreLoss{Loss: 11, Users: []directory.ResourceID{"user-1"}, IncludeSettled: true},
}
