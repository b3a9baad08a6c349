package command_test

import (
	"slices"

	"domicile/fsm/command"
)

// sixthLevelSamples contains the command that raises the level to 6, and the samples that require that level.
var sixthLevelSamples = slices.Concat([]command.Payload{
	&command.RaiseLevel{Level: command.SixthLevel},
}, sixthLevelConnections, sixthLevelLosses, sixthLevelWebhooks, regionSamples)
