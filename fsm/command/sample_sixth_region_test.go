package command_test

import "domicile/fsm/command"

// regionSamples contains the level 6 samples for node management and quiet mode.
var regionSamples = []command.Payload{
	&command.NoteNodes{Names: []string{"us-1", "us-2", "us-3"}},
	&command.RemoveNode{Name: "us-3"},
	&command.AllowNode{Name: "us-3"},
	&command.EndQuiet{Drop: true},
}
