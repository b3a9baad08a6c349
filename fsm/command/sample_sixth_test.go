package command_test

import (
	"slices"
)

// level6Samples contains samples that require the level of v0.11.
var level6Samples = slices.Concat(level6Connections, level6Losses, level6Webhooks, regionSamples)
