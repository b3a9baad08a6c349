package command_test

import (
	"domicile/fsm/command"
)

// level12Samples contains the command that raises the level to 12, and the samples that require that level.
var level12Samples = []command.Payload{
	&command.NoteRecovery{Backup: "backup-1"},
}
