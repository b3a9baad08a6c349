package command_test

import (
	"domicile/fsm/command"
)

// level9Samples contains samples that require the level of v0.19.
var level9Samples = []command.Payload{
	&command.KeepNode{Name: "us-2"},
}
