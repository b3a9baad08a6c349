package command_test

import "domicile/fsm/command"

// ninthLevelSamples need level 9, except for the command that raises it.
var ninthLevelSamples = []command.Payload{
	&command.RaiseLevel{Level: command.NinthLevel},
	&command.KeepNode{Name: "us-2"},
}
