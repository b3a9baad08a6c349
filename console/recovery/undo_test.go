package recovery

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestRecover_teamReturnsAlthoughAGroupHasItsName(t *testing.T) {
	w := newWorld(t)
	w.Must(acme, &command.PutAccess{ExpectVersion: orZero(w.view().Organization(acme)).Rules().Settings().Version})
	name := w.backup()
	w.Must(acme, &command.DeleteTeam{ID: "support"})
	w.byProvider(&command.CreateGroup{
		ID: "helpers", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "Support", DisplayNameKey: "support", Attributes: "{}"},
	})
	done := w.restore(api.Recovery{Backup: name})
	if _, ok := orZero(w.view().Organization(acme)).KeptTeam("support"); !ok {
		t.Errorf("the team is missing: %+v", done.Steps)
	}
}

func TestRecover_undoDeletesAUserWithTheDataTheyHad(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	changed := titled("ann", "Chef", true)
	w.Must(acme, &command.ReplaceUser{ID: "ann", UserFields: changed})
	w.Must(acme, &command.DeleteUser{ID: "ann"})
	w.undo(w.restore(api.Recovery{Backup: name}))
	deleted, ok := orZero(w.view().Organization(acme)).DeletedUser("ann")
	if !ok || deleted.User.Attributes.Text() != changed.Attributes {
		t.Errorf("the deleted user is %+v", deleted)
	}
}
