package recovery

import (
	"errors"
	"strings"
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

func TestDelete_keyOfACreatorRevokedSinceReturnsOnlyIfChosen(t *testing.T) {
	for _, chosen := range [][]string{nil, {"child"}} {
		w := newWorld(t)
		fields := directory.KeyFields{Name: "Key", Rights: []string{"keys:write"}, Expires: w.view().At() + directory.DeletedLife}
		w.Must("", &command.CreateKey{ID: "parent", Hash: directory.Hash{8}, KeyFields: fields})
		fields.Creators = []string{"operator", "key:parent"}
		w.Must(acme, &command.CreateKey{ID: "child", Hash: directory.Hash{9}, KeyFields: fields})
		w.delete()
		w.Must("", &command.DeleteKey{ID: "parent"})
		done := w.restore(api.Recovery{Also: chosen})
		if _, back := w.view().Key(acme, "child"); back != (chosen != nil) || len(waiting(done)) != 1-len(chosen) {
			t.Errorf("with also %q, the key is back: %t; steps: %+v", chosen, back, done.Steps)
		}
	}
}

func TestRecover_invitedUserWhoseAddressWasErasedStaysDeleted(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.Must(acme, &command.DeleteUser{ID: "ann"})
	provisioned := person("ann", directory.SourceSCIM)
	provisioned.ID = "provisioned"
	w.byProvider(provisioned)
	w.byProvider(&command.DeleteUser{ID: provisioned.ID})
	w.Must(acme, &command.EraseUser{ID: provisioned.ID})
	if w.waits(w.restore(api.Recovery{Backup: name}), "ann"); w.user("ann").Active {
		t.Error("she is back")
	}
}

func TestRecover_exactlyKeepsATeamWhoseGroupWasDeleted(t *testing.T) {
	w := newWorld(t)
	w.Must(acme, &command.PutAccess{ExpectVersion: orZero(w.view().Organization(acme)).Rules().Settings().Version})
	name := w.backup()
	w.Must(acme, &command.ConvertUsers{IDs: []directory.ResourceID{"bob"}, To: directory.SourceInvited})
	w.byProvider(&command.DeleteGroup{ID: "devs"})
	w.restore(api.Recovery{Backup: name, Exactly: true})
	if teams := orZero(w.view().Organization(acme)).Access(w.user("bob"), w.view().At()).Teams; len(teams) != 1 {
		t.Errorf("bob is in the teams %+v", teams)
	}
}

func TestRecover_deletingAProvisionedUserKeepsTheInvitationToTheirAddress(t *testing.T) {
	w := newWorld(t)
	w.Must(acme, person("dan", directory.SourceInvited))
	name := w.backup()
	w.Must(acme, &command.DeleteUser{ID: "dan"})
	provisioned := person("login", directory.SourceSCIM)
	provisioned.Emails = []string{"dan@acme.example"}
	w.byProvider(provisioned)
	w.restore(api.Recovery{Backup: name, Exactly: true, Also: []string{"login"}})
	if _, invited := w.organization().Invitation("dan"); !invited || w.user("login").Active {
		t.Errorf("dan is invited: %t; the provisioned user is %+v", invited, w.user("login"))
	}
}

func TestRecover_teamReturnsBesideATeamThatHadItsNameInTheBackup(t *testing.T) {
	w := newWorld(t)
	twin := &command.PutTeam{ID: "twin", TeamFields: directory.TeamFields{Name: "Support"}, NameKey: "support", ShareName: true}
	w.Must(acme, twin)
	name := w.backup()
	w.Must(acme, &command.DeleteTeam{ID: twin.ID})
	w.restore(api.Recovery{Backup: name})
	if _, ok := w.organization().KeptTeam(twin.ID); !ok {
		t.Error("the team is missing")
	}
}

func TestRecover_teamReturnsBesideATeamThatHasOutlivedItsGroup(t *testing.T) {
	w := newWorld(t)
	w.Must(acme, &command.PutAccess{ExpectVersion: orZero(w.view().Organization(acme)).Rules().Settings().Version})
	twin := &command.PutTeam{ID: "twin", TeamFields: directory.TeamFields{Name: "Devs"}, NameKey: "devs", ShareName: true}
	w.Must(acme, twin)
	name := w.backup()
	w.Must(acme, &command.ConvertUsers{IDs: []directory.ResourceID{"bob"}, To: directory.SourceInvited})
	w.byProvider(&command.DeleteGroup{ID: "devs"})
	w.Must(acme, &command.DeleteTeam{ID: twin.ID})
	w.restore(api.Recovery{Backup: name})
	if _, ok := w.organization().KeptTeam(twin.ID); !ok {
		t.Error("the team is missing")
	}
}

func TestRecover_ofAFrozenOrganizationNamesTheMove(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	destination := directory.Cluster{ID: "two", Region: directory.Region{ID: "eu", Name: "EU", URL: "https://eu.example.com", LoginURL: "https://eu.example.com/login"}}
	for _, state := range []directory.MoveState{directory.MoveRequested, directory.MoveConsented, directory.MoveFrozen} {
		w.Must(acme, &command.StepMove{To: state, Destination: destination})
	}
	_, err := w.preview(t.Context(), asOperator, api.Recovery{Backup: name})
	if refusal, ok := errors.AsType[*directory.Error](err); !ok || refusal.RetryAfter < api.BackupLocationRetry || !strings.Contains(refusal.Detail, "move") {
		t.Errorf("the preview returned %v", err)
	}
}

func TestDelete_withoutACopyForgetsAPersonWhoCameAndWasErasedAfterTheBackup(t *testing.T) {
	w := newWorld(t)
	const address = "late@acme.example"
	w.Must(acme, &command.RecordRefusals{Rows: []directory.SignIn{
		{Way: directory.WayProvider, Reason: "not_provisioned", Email: address},
		{Way: directory.WayProvider, Reason: "not_provisioned", Email: "other@acme.example"},
	}})
	w.Must(acme, &command.AppendSyncLog{Rows: []directory.SyncRow{{
		Actor: "token:token", Resource: "User", Name: address, Status: 400, Document: `{"userName":"` + address + `"}`,
	}}})
	name := w.backup()
	w.Must(acme, person("late", directory.SourceInvited))
	w.Must(acme, &command.DeleteUser{ID: "late", Erase: true})
	w.Must(acme, &command.DeleteOrganization{})
	w.restore(api.Recovery{Backup: name})
	var snapshot strings.Builder
	if err := w.view().Snapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	if erased, other := strings.Contains(snapshot.String(), address), strings.Contains(snapshot.String(), "other@"); erased || !other {
		t.Errorf("the ledger has the erased address: %t, and the other one: %t", erased, other)
	}
}
