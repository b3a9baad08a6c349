package command_test

import "domicile/fsm/command"

// eighthLevelSamples need level 8, but for the command that raises it.
var eighthLevelSamples = []command.Payload{
	&command.RaiseLevel{Level: command.EighthLevel},
}
