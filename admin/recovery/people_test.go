package recovery

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

func TestRecover_userWhomTheProviderTookOverAndDeletedStaysDeleted(t *testing.T) {
	for _, deletion := range []string{"none", "with a copy", "without a copy"} {
		t.Run(deletion, func(t *testing.T) {
			w := newWorld(t)
			name := w.backup()
			w.byProvider(&command.ReplaceUser{ID: "ann", UserFields: titled("ann", "Chef", true), Adopt: true})
			w.byProvider(&command.DeleteUser{ID: "ann"})
			switch deletion {
			case "with a copy":
				w.delete()
			case "without a copy":
				w.Must(acme, &command.DeleteOrganization{})
			}
			if w.waits(w.restore(api.Recovery{Backup: name}), "ann"); w.user("ann").Active {
				t.Error("she is back")
			}
			deleted := w.has()
			done := w.restore(api.Recovery{Backup: name, Also: []string{"ann"}})
			if !w.user("ann").Active {
				t.Error("she was chosen, and is not back")
			}
			w.restore(api.Recovery{Backup: done.Undo, Exactly: true})
			w.same(deleted)
			w.waits(w.restore(api.Recovery{Backup: name}), "ann")
		})
	}
}

func TestRecover_invitedUserWhoseAddressTheProviderEndedStaysDeleted(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.Must(acme, &command.DeleteUser{ID: "ann"})
	w.byProvider(&command.CreateUser{ID: "ann-2", Source: directory.SourceSCIM, UserFields: titled("ann", "Chef", true)})
	w.byProvider(&command.DeleteUser{ID: "ann-2"})
	if w.waits(w.restore(api.Recovery{Backup: name}), "ann"); w.user("ann").Active {
		t.Error("she is back")
	}
}

func TestRecover_activationChangesOnlyTheStateAndIsUndone(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.byProvider(&command.ReplaceUser{ID: "bob", UserFields: titled("bob", "Chef", false)})
	before := w.has()
	done := w.restore(api.Recovery{Backup: name, Also: []string{"bob"}})
	if got := w.user("bob").Attributes.Text(); got != titled("bob", "Chef", true).Attributes {
		t.Errorf("he is %s", got)
	}
	if got, want := fieldsIn(done, "bob"), "active false>true; role >member; teams >Support (member); widens"; got != want {
		t.Errorf("the step shows %q, want %q", got, want)
	}
	w.restore(api.Recovery{Backup: done.Undo, Exactly: true})
	w.same(before)
}

func TestRecover_exactlyKeepsTheProvidersActivation(t *testing.T) {
	w := newWorld(t)
	w.byProvider(&command.ReplaceUser{ID: "bob", UserFields: titled("bob", "Chef", false)})
	name := w.backup()
	w.Must(acme, &command.ReplaceUser{ID: "bob", UserFields: titled("bob", "Chef", true)})
	w.byProvider(&command.ReplaceUser{ID: "bob", UserFields: titled("bob", "Chef", false)})
	w.byProvider(&command.ReplaceUser{ID: "bob", UserFields: titled("bob", "Chef", true)})
	if w.restore(api.Recovery{Backup: name, Exactly: true}); !w.user("bob").Active {
		t.Error("he was deactivated")
	}
}

func TestRecover_keepsAConcurrentWriteOfTheProvider(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.Must(acme, &command.ReplaceUser{ID: "ann", UserFields: titled("ann", "Intern", true)})
	w.Before(func(command.Command) error {
		w.Before(nil)
		w.byProvider(&command.ReplaceUser{ID: "ann", UserFields: titled("ann", "Chef", false), Adopt: true})
		return nil
	})
	done := w.run(w.recover, api.Recovery{Backup: name})
	if got := w.user("ann").Attributes.Text(); got != titled("ann", "Chef", false).Attributes || done.Left != 0 {
		t.Errorf("she is %s after %+v", got, done)
	}
	w.waits(done, "ann")
}

func TestRecover_expiredMembershipDoesNotBlockARole(t *testing.T) {
	w := newWorld(t)
	ends := directory.Time(w.Clock.Now().Add(time.Hour).UnixMicro())
	w.Must(acme, &command.ChangeGrants{Put: []command.Grant{{User: "cat", Team: "support", Role: directory.RoleMember, Expires: ends}}})
	name := w.backup()
	w.Must(acme, &command.ChangeGrants{Drop: []command.Grant{{User: "cat", Role: directory.RoleOwner}}})
	w.Advance(2 * time.Hour) // No command follows, so the ledger's time is behind.
	if done := w.restore(api.Recovery{Backup: name}); done.Done != 1 || w.role("cat") != directory.RoleOwner {
		t.Errorf("she is %s after %+v", w.role("cat"), done)
	}
}

func TestRecover_lowersARoleOnlyWithExactly(t *testing.T) {
	w := newWorld(t)
	w.Must(acme, &command.ChangeGrants{Put: []command.Grant{{User: "ann", Role: directory.RoleAdministrator}}})
	name := w.backup()
	w.Must(acme, &command.ChangeGrants{Put: []command.Grant{{User: "ann", Role: directory.RoleOwner}}})
	if done := w.restore(api.Recovery{Backup: name}); len(done.Steps) != 0 || w.role("ann") != directory.RoleOwner {
		t.Errorf("she is %s after %+v", w.role("ann"), done)
	}
	done := w.restore(api.Recovery{Backup: name, Exactly: true})
	if got := fieldsIn(done, "ann"); got != "role owner>administrator" || w.role("ann") != directory.RoleAdministrator {
		t.Errorf("she is %s after %s", w.role("ann"), got)
	}
	if w.undo(done); w.role("ann") != directory.RoleOwner {
		t.Errorf("she is %s after the undo", w.role("ann"))
	}
}

func TestRecover_accessRestoredFromALossStaysEnded(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		w := newWorld(t)
		w.Must(acme, &command.PutAccess{ExpectVersion: w.rules(), Settings: directory.AccessSettings{Mode: directory.AccessManual}})
		without := w.has()
		var loss uint64
		for l := range w.organization().Losses() {
			loss = max(loss, l.Seq)
		}
		if !w.Must(acme, &command.RestoreLoss{Loss: loss, Users: []directory.ResourceID{"bob"}}).Changed {
			t.Fatal("nothing was restored from the loss")
		}
		name := w.backup()
		w.Must(acme, &command.EndRestored{Loss: loss, Users: []directory.ResourceID{"bob"}})
		if deleted {
			w.Must(acme, &command.DeleteOrganization{})
		}
		w.restore(api.Recovery{Backup: name, Exactly: true})
		w.same(without)
	}
}

func TestRecover_teamSaysThatItsMembersAreAnotherPart(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.ruin()
	for _, step := range w.restore(api.Recovery{Backup: name, Parts: []string{"people", "teams"}}).Steps {
		if step.ID == "support" && strings.Contains(step.Why, "part roles") {
			return
		}
	}
	t.Error("no step says so")
}

func TestRecover_exactlyRestoresATeamWhoseNameWasReused(t *testing.T) {
	w := newWorld(t)
	before, name := w.has(), w.backup()
	w.ruin()
	w.Must(acme, &command.PutTeam{ID: "new", TeamFields: directory.TeamFields{Name: "Support"}, NameKey: "support"})
	ruined := w.has()
	done := w.restore(api.Recovery{Backup: name, Exactly: true, Also: []string{"token", "client"}})
	w.same(before)
	w.undo(done)
	w.same(ruined)
}

func TestRecover_stepsThatWaitLeaveTimeForTheOthers(t *testing.T) {
	const leavers = 40
	w := newWorld(t)
	id := func(i int) directory.ResourceID { return directory.ResourceID("leaver" + strconv.Itoa(i)) }
	for i := range leavers {
		w.byProvider(person(id(i), directory.SourceSCIM))
	}
	name := w.backup()
	for i := range leavers {
		w.byProvider(&command.DeleteUser{ID: id(i)})
	}
	w.Must(acme, &command.ChangeGrants{Drop: []command.Grant{{User: "ann", Team: "support"}, {User: "cat", Role: directory.RoleOwner}}})
	try := w.Service.Try
	w.Service.Try = func(view *state.View, c command.Command) (command.Result, *state.View) {
		w.Advance(requestTimeout / 20)
		return try(view, c)
	}
	if done := w.restore(api.Recovery{Backup: name}); done.Done != 2 || done.Left != 0 || len(waiting(done)) != leavers {
		t.Errorf("%d steps are done, %d are left and %d wait", done.Done, done.Left, len(waiting(done)))
	}
}
