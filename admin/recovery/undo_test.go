package recovery

import (
	"errors"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state/statetest"
	"domicile/internal/api"
)

func TestRecover_restoresTeamWithSameNameAsGroup(t *testing.T) {
	w := newWorld(t)
	w.MustApply(acme, &command.PutAccess{ExpectVersion: orZero(w.view().Organization(acme)).Rules().Settings().Version})
	name := w.takeBackup()
	w.MustApply(acme, &command.DeleteTeam{ID: "support"})
	w.applyAsIdP(&command.CreateGroup{
		ID: "helpers", Source: directory.SourceSCIM,
		GroupFields: command.GroupFields{DisplayName: "Support", DisplayNameKey: "support", Attributes: "{}"},
	})
	done := w.restore(api.Recovery{Backup: name})
	if _, ok := orZero(w.view().Organization(acme)).StoredTeam("support"); !ok {
		t.Errorf("the team is missing: %+v", done.Steps)
	}
}

func TestRecover_undoPreservesDeletedUserData(t *testing.T) {
	w := newWorld(t)
	name := w.takeBackup()
	changed := fieldsWithTitle("ann", "Chef", true)
	w.MustApply(acme, &command.ReplaceUser{ID: "ann", UserFields: changed})
	w.MustApply(acme, &command.DeleteUser{ID: "ann"})
	w.undo(w.restore(api.Recovery{Backup: name}))
	deleted, ok := orZero(w.view().Organization(acme)).DeletedUser("ann")
	if !ok || deleted.User.Attributes.Text() != changed.Attributes {
		t.Errorf("the deleted user is %+v", deleted)
	}
}

func TestRecover_requiresOptInForKeyWithRevokedCreator(t *testing.T) {
	for _, selected := range [][]string{nil, {"child"}} {
		w := newWorld(t)
		fields := directory.KeyFields{
			Name: "Key", Rights: []string{"keys:write"}, Expires: w.view().Timestamp() + directory.DeletedRetention,
		}
		w.MustApply("", &command.CreateKey{ID: "parent", Hash: directory.Hash{8}, KeyFields: fields})
		fields.Creators = []string{"operator", "key:parent"}
		w.MustApply(acme, &command.CreateKey{ID: "child", Hash: directory.Hash{9}, KeyFields: fields})
		w.deleteOrganization()
		w.MustApply("", &command.DeleteKey{ID: "parent"})
		done := w.restore(api.Recovery{ExtraIDs: selected})
		if _, restored := w.view().Key(acme, "child"); restored != (selected != nil) ||
			len(heldBackIDs(done)) != 1-len(selected) {
			t.Errorf("with also %q, API key restored: %t; steps: %+v", selected, restored, done.Steps)
		}
	}
}

func TestRecover_skipsInvitedUserWithErasedEmail(t *testing.T) {
	w := newWorld(t)
	name := w.takeBackup()
	w.MustApply(acme, &command.DeleteUser{ID: "ann"})
	provisioned := newCreateUserCommand("ann", directory.SourceSCIM)
	provisioned.ID = "provisioned"
	w.applyAsIdP(provisioned)
	w.applyAsIdP(&command.DeleteUser{ID: provisioned.ID})
	w.MustApply(acme, &command.EraseUser{ID: provisioned.ID})
	if w.wantHeldBack(w.restore(api.Recovery{Backup: name}), "ann"); w.user("ann").Active {
		t.Error("the user was restored without being selected")
	}
}

func TestRecover_exactModeKeepsTeamOfDeletedGroup(t *testing.T) {
	w := newWorld(t)
	w.MustApply(acme, &command.PutAccess{ExpectVersion: orZero(w.view().Organization(acme)).Rules().Settings().Version})
	name := w.takeBackup()
	w.MustApply(acme, &command.ConvertUsers{IDs: []directory.ResourceID{"bob"}, To: directory.SourceInvited})
	w.applyAsIdP(&command.DeleteGroup{ID: "devs"})
	w.restore(api.Recovery{Backup: name, RemoveNewer: true})
	if teams := orZero(w.view().Organization(acme)).DeriveAccess(w.user("bob"), w.view().Timestamp()).Teams; len(teams) != 1 {
		t.Errorf("bob is in the teams %+v", teams)
	}
}

func TestRecover_restoresInvitationWithReusedEmail(t *testing.T) {
	w := newWorld(t)
	w.MustApply(acme, newCreateUserCommand("dan", directory.SourceInvited))
	name := w.takeBackup()
	w.MustApply(acme, &command.DeleteUser{ID: "dan"})
	provisioned := newCreateUserCommand("login", directory.SourceSCIM)
	provisioned.Emails = []string{"dan@acme.example"}
	w.applyAsIdP(provisioned)
	w.restore(api.Recovery{Backup: name, RemoveNewer: true, ExtraIDs: []string{"login"}})
	if _, invited := w.organization().Invitation("dan"); !invited || w.user("login").Active {
		t.Errorf("dan is invited: %t; the provisioned user is %+v", invited, w.user("login"))
	}
}

func TestRecover_restoresTeamWithPreexistingDuplicateName(t *testing.T) {
	w := newWorld(t)
	twin := &command.PutTeam{ID: "twin", TeamFields: directory.TeamFields{Name: "Support"}, NameKey: "support", ShareName: true}
	w.MustApply(acme, twin)
	name := w.takeBackup()
	w.MustApply(acme, &command.DeleteTeam{ID: twin.ID})
	w.restore(api.Recovery{Backup: name})
	if _, ok := w.organization().StoredTeam(twin.ID); !ok {
		t.Error("the team is missing")
	}
}

func TestRecover_restoresTeamNamedAfterDeletedGroup(t *testing.T) {
	w := newWorld(t)
	w.MustApply(acme, &command.PutAccess{ExpectVersion: orZero(w.view().Organization(acme)).Rules().Settings().Version})
	twin := &command.PutTeam{ID: "twin", TeamFields: directory.TeamFields{Name: "Devs"}, NameKey: "devs", ShareName: true}
	w.MustApply(acme, twin)
	name := w.takeBackup()
	w.MustApply(acme, &command.ConvertUsers{IDs: []directory.ResourceID{"bob"}, To: directory.SourceInvited})
	w.applyAsIdP(&command.DeleteGroup{ID: "devs"})
	w.MustApply(acme, &command.DeleteTeam{ID: twin.ID})
	w.restore(api.Recovery{Backup: name})
	if _, ok := w.organization().StoredTeam(twin.ID); !ok {
		t.Error("the team is missing")
	}
}

func TestRecover_mentionsMoveIfOrganizationIsFrozen(t *testing.T) {
	w := newWorld(t)
	name := w.takeBackup()
	destination := directory.Cluster{
		ID: "two", Region: directory.Region{
			ID: "eu", Name: "EU", URL: "https://eu.example.com", LoginURL: "https://eu.example.com/login",
		},
	}
	for _, state := range []directory.MoveState{directory.MoveRequested, directory.MoveConsented, directory.MoveFrozen} {
		w.MustApply(acme, &command.StepMove{To: state, Destination: destination})
	}
	_, err := w.previewRecovery(t.Context(), asOperator, api.Recovery{Backup: name})
	if refusal, ok := errors.AsType[*directory.Error](err); !ok || refusal.RetryAfter < api.BackupLocationRetry ||
		!strings.Contains(refusal.Detail, "move") {
		t.Errorf("the preview returned %v", err)
	}
}

func TestRecover_keepsPersonErasedIfCopyIsMissing(t *testing.T) {
	w := newWorld(t)
	const address = "late@acme.example"
	w.MustApply(acme, &command.RecordRefusals{Rows: []directory.SignIn{
		{Method: directory.SignInProvider, Reason: "not_provisioned", Email: address},
		{Method: directory.SignInProvider, Reason: "not_provisioned", Email: "other@acme.example"},
	}})
	w.MustApply(acme, &command.AppendSyncLog{Rows: []directory.SyncRow{{
		Actor: "token:token", Resource: "User", Name: address, Status: 400, Document: `{"userName":"` + address + `"}`,
	}}})
	name := w.takeBackup()
	w.MustApply(acme, newCreateUserCommand("late", directory.SourceInvited))
	w.MustApply(acme, &command.DeleteUser{ID: "late", Erase: true})
	w.MustApply(acme, &command.DeleteOrganization{})
	w.restore(api.Recovery{Backup: name})
	stored := string(statetest.Decoded(t, w.view()))
	if erased, other := strings.Contains(stored, address), strings.Contains(stored, "other@"); erased || !other {
		t.Errorf("the ledger has the erased address: %t, and the other one: %t", erased, other)
	}
}

func TestRecover_undoKeepsAnInvitationToADeactivatedUsersAddress(t *testing.T) {
	w := newWorld(t)
	provisioned := newCreateUserCommand("login", directory.SourceSCIM)
	provisioned.Emails = append(provisioned.Emails, "dan@acme.example") // An invitation to the primary address would replace the user.
	w.applyAsIdP(provisioned)
	name := w.takeBackup()
	w.applyAsIdP(&command.ReplaceUser{ID: "login", UserFields: provisioned.WithActive(false)})
	invited := newCreateUserCommand("dan", directory.SourceInvited)
	invited.Invitation.Confirmed = true
	w.MustApply(acme, invited)
	done := w.restore(api.Recovery{Backup: name, ExtraIDs: []string{"login"}})
	if !w.user("login").Active {
		t.Fatalf("the user was not activated: %+v", done.Steps)
	}
	w.undo(done)
	if _, pending := w.organization().Invitation("dan"); !pending || w.user("login").Active {
		t.Errorf("dan is invited: %t; the provisioned user is %+v", pending, w.user("login"))
	}
}

func TestRecover_undoGivesAConvertedUserAllAddressesBack(t *testing.T) {
	w := newWorld(t)
	provisioned := newCreateUserCommand("dan", directory.SourceSCIM)
	w.applyAsIdP(provisioned)
	name := w.takeBackup()
	renamed := newCreateUserCommand("dlee", directory.SourceSCIM).UserFields
	renamed.Emails = append(renamed.Emails, "alias@acme.example")
	w.applyAsIdP(&command.ReplaceUser{ID: "dan", UserFields: renamed})
	w.MustApply(acme, &command.ConvertUsers{IDs: []directory.ResourceID{"dan"}, To: directory.SourceInvited})
	done := w.restore(api.Recovery{Backup: name, ExtraIDs: []string{"dan"}})
	if w.user("dan").UserName != provisioned.UserName {
		t.Fatalf("the user was not renamed: %+v", done.Steps)
	}
	if w.undo(done); len(w.user("dan").Emails) != 2 {
		t.Errorf("the user is %+v", w.user("dan"))
	}
}

func TestRecover_undoBringsBackAnInvitedUserWhoMadeRoomForAProvisionedOne(t *testing.T) {
	w := newWorld(t)
	w.applyAsIdP(newCreateUserCommand("dan", directory.SourceSCIM))
	name := w.takeBackup()
	w.applyAsIdP(&command.DeleteUser{ID: "dan"})
	invited := newCreateUserCommand("dan", directory.SourceInvited)
	invited.ID, invited.Confirmed = "invited", true
	w.MustApply(acme, invited)
	done := w.restore(api.Recovery{Backup: name, RemoveNewer: true, ExtraIDs: []string{"dan"}})
	if w.user("invited").Active || !w.user("dan").Active {
		t.Fatalf("the restore did not exchange the users: %+v", done.Steps)
	}
	if undone := w.undo(done); !w.user("invited").Active {
		t.Errorf("the invited user is missing: %+v", undone.Steps)
	}
}

func TestRecover_undoGivesADeactivatedAndDeletedUserTheirAddressBack(t *testing.T) {
	w := newWorld(t)
	name := w.takeBackup()
	renamed := newCreateUserCommand("lee", directory.SourceInvited).UserFields
	w.MustApply(acme, &command.MoveUser{ID: "ann", UserFields: renamed})
	w.MustApply(acme, &command.ReplaceUser{ID: "ann", UserFields: renamed.WithActive(false)})
	w.MustApply(acme, &command.DeleteUser{ID: "ann"})
	undone := w.undo(w.restore(api.Recovery{Backup: name, ExtraIDs: []string{"ann"}}))
	if deleted, ok := w.organization().DeletedUser("ann"); !ok || deleted.User.Email() != "lee@acme.example" || deleted.User.Active {
		t.Errorf("the deleted user is %+v; steps: %+v", deleted, undone.Steps)
	}
}

func TestRecover_undoReactivatesAUserWhomItHasDeactivatedAndDeleted(t *testing.T) {
	w := newWorld(t)
	w.MustApply(acme, newReplaceUserCommand(w.user("ann"), w.user("ann"), false))
	w.MustApply(acme, &command.DeleteUser{ID: "ann"})
	name := w.takeBackup()
	w.MustApply(acme, &command.RestoreUser{ID: "ann"})
	w.MustApply(acme, newReplaceUserCommand(w.user("ann"), w.user("ann"), true))
	undone := w.undo(w.restore(api.Recovery{Backup: name, RemoveNewer: true}))
	if !w.user("ann").Active {
		t.Errorf("Ann is not active after the undo: %+v", undone.Steps)
	}
}
