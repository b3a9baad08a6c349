package jobs

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// An expired role produces an event even if the region is otherwise idle. No entry is written if nothing has expired.
func TestExpirySweeper_writesEntryOnlyAfterExpiry(t *testing.T) {
	w := newTestEnv(t)
	defer w.startMailServer()()
	w.createOrganization("acme", "rosa@acme.example")
	w.MustApply("acme", &command.CreateUser{ID: "ada", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "ada", UserNameKey: "ada", Attributes: "{}",
	}})
	w.MustApply("acme", &command.ChangeGrants{
		Put: []command.Grant{{User: "ada", Role: directory.RoleAdministrator, Expires: toLedgerTime(w.Now().Add(time.Hour))}},
	})
	roles := func() (roles []directory.RoleID) {
		for row := range w.FSM.View().Events(directory.EventPosition{}) {
			if row.Kind == directory.RoleChanged {
				roles = append(roles, row.Role)
			}
		}
		return roles
	}
	for _, step := range []struct {
		elapsed time.Duration
		entry   bool
		roles   int
	}{{time.Minute, false, 2}, {time.Hour, true, 3}, {time.Minute, false, 3}} {
		w.Advance(step.elapsed)
		before := w.ackCommands.Load()
		if err := (expirySweeper{w.deps()}).run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if wrote := w.ackCommands.Load() != before; wrote != step.entry || len(roles()) != step.roles {
			t.Errorf("after another %v: wrote an entry: %t; roles: %v", step.elapsed, wrote, roles())
		}
	}
}
