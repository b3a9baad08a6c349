package command_test

import "domicile/fsm/command"

// tenthLevelSamples need level 10, except for the command that raises it.
var tenthLevelSamples = []command.Payload{
	&command.RaiseLevel{Level: command.TenthLevel},
}
