package command_test

import (
	"slices"

	"domicile/fsm/command"
)

// sixthLevelSamples need level 6, except for the command that raises it.
var sixthLevelSamples = slices.Concat([]command.Payload{
	&command.RaiseLevel{Level: command.SixthLevel},
}, sixthLevelConnections, sixthLevelLosses, sixthLevelWebhooks, regionSamples)
