//go:build slow

package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestErasure_leavesNoPersonalDataBeyondDeletedUserLimit(t *testing.T) {
	checkErasure(t, levels.V0_19, func(l *ledger) {
		l.applyAsSCIMRequest(&command.DeleteUser{ID: "ann"}, "")
		for from := 2; from < directory.MaxDeletedUsers+2; from += 100 {
			var batch []command.Command
			for i := from; i < from+100; i++ {
				batch = append(batch, l.newCommand("acme", createUserCommand(i)),
					l.newCommand("acme", &command.DeleteUser{ID: userID(i)}))
			}
			for i := range batch {
				batch[i].Actor = "token:1" // Not audited, so that ann's audit rows are not evicted.
			}
			l.send(batch...)
		}
	})
}
