package command_test

import (
	"slices"

	"domicile/fsm/command"
)

// level6Samples contains the command that raises the level to 6, and the samples that require that level.
var level6Samples = slices.Concat([]command.Payload{}, level6Connections, level6Losses, level6Webhooks, regionSamples)
