package command_test

import "domicile/fsm/command"

// ninthLevelSamples contains the command that raises the level to 9, and the samples that require that level.
var ninthLevelSamples = []command.Payload{
	&command.RaiseLevel{Level: command.NinthLevel},
	&command.KeepNode{Name: "us-2"},
}
