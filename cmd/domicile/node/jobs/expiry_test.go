package jobs

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// An expired role produces an event even if the region is otherwise idle. If nothing has expired, only one entry a day is written.
func TestExpirySweeper_writesEntryOnlyAfterExpiry(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	env.MustApply("acme", &command.CreateUser{ID: "ada", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "ada", UserNameKey: "ada", Attributes: "{}",
	}})
	env.MustApply("acme", &command.ChangeGrants{
		Put: []command.Grant{{User: "ada", Role: directory.RoleAdministrator, Expires: toLedgerTime(env.Now().Add(time.Hour))}},
	})
	roles := func() (roles []directory.RoleID) {
		for row := range env.FSM.View().Feed().After(directory.EventPosition{}) {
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
	}{{time.Minute, false, 2}, {time.Hour, true, 3}, {time.Minute, false, 3}, {24 * time.Hour, true, 3}, {time.Hour, false, 3}} {
		env.Advance(step.elapsed)
		before := env.ackCommands.Load()
		if err := (expirySweeper{env.deps()}).run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if wrote := env.ackCommands.Load() != before; wrote != step.entry || len(roles()) != step.roles {
			t.Errorf("after another %v: wrote an entry: %t; roles: %v", step.elapsed, wrote, roles())
		}
	}
}
