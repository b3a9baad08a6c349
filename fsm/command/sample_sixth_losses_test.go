package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// level6Losses contains the level 6 samples for losses. They refer to a loss created by the replay tests in package
// fsm.
var level6Losses = []command.Payload{
	&command.RestoreLoss{Loss: 11, Users: []directory.ResourceID{"user-1"}, Selector: directory.LossSelector{
		Groups: []directory.Number{2}, From: 1, Until: start + 3_600_000_000,
	}},
}
