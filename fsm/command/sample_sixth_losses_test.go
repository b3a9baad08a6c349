package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// sixthLevelLosses need level 6. They refer to a loss that occurs in package fsm's replays.
var sixthLevelLosses = []command.Payload{
	&command.RestoreLoss{Loss: 11, Users: []directory.ResourceID{"user-1"}, Selector: directory.LossSelector{
		Groups: []directory.Number{2}, From: 1, Until: start + 3_600_000_000,
	}},
}
