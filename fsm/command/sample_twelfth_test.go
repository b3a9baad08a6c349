package command_test

import (
	"domicile/fsm/command"
)

// level12Samples contains samples that require the level of v0.19.
var level12Samples = []command.Payload{
	&command.NoteRecovery{Backup: "backup-1"},
}
