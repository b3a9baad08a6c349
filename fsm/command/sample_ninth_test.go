package command_test

import (
	"domicile/fsm/command"
)

// level9Samples contains the command that raises the level to 9, and the samples that require that level.
var level9Samples = []command.Payload{
	&command.KeepNode{Name: "us-2"},
}
