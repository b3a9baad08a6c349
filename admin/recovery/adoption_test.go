package recovery

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

var oldSecret, newSecret = directory.Hash{20}, directory.Hash{21}

func (w *world) applyAs(actor string, p command.Payload) {
	w.t.Helper()
	if _, err := w.ProposeCommand(w.t.Context(), command.Command{Organization: acme, Actor: actor, Payload: p}); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) newKeyFields(creators ...string) directory.KeyFields {
	return directory.KeyFields{
		Name: "Payroll", Rights: []string{"keys:write"}, Expires: w.view().Timestamp() + directory.DeletedRetention, Creators: creators,
	}
}

// createPayrollKey makes Ann a second owner, and gives her a key with oldSecret.
func (w *world) createPayrollKey() {
	w.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{{User: "ann", Role: directory.RoleOwner}}})
	w.applyAs("user:ann", &command.CreateKey{ID: "payroll", Hash: oldSecret, KeyFields: w.newKeyFields("user:ann")})
}

func (w *world) adoptPayrollKey() {
	w.applyAs("user:cat", &command.AdoptKey{ID: "payroll", Hash: newSecret})
}

func (w *world) wantPayrollKeyAdopted(status directory.KeyStatus) {
	w.t.Helper()
	view := w.view()
	key, ok := view.Key(acme, "payroll")
	if !ok || key.Hash != newSecret || view.HolderOf(key) != "user:cat" || view.KeyStatus(key, view.Timestamp()) != status {
		w.t.Errorf("the key is %+v, want it %s with Cat as its holder and the new secret", key, status)
	}
}

func (w *world) wantStep(done api.Recovered, id, outcome, reason string) {
	w.t.Helper()
	if !slices.ContainsFunc(done.Steps, func(s api.RecoveryStep) bool { return s.ID == id && s.Outcome == outcome && s.Reason == reason }) {
		w.t.Errorf("no step about %s is %s with the reason %q: %+v", id, outcome, reason, done.Steps)
	}
}

func TestRecover_keepsAnAdoption(t *testing.T) {
	for _, isDeleted := range []bool{false, true} {
		w := newWorld(t)
		w.createPayrollKey()
		name := w.takeBackup()
		w.adoptPayrollKey()
		w.MustApply(acme, &command.DeleteUser{ID: "ann"})
		if isDeleted {
			w.deleteOrganization()
		}
		done := w.restore(api.Recovery{Backup: name, RemoveNewer: true, ExtraIDs: []string{"payroll"}})
		w.wantPayrollKeyAdopted(directory.KeyActive)
		w.undo(done)
		w.wantPayrollKeyAdopted(directory.KeyActive)
	}
}

func TestRecover_bringsBackARevokedKeyOnlyFromAfterItsAdoption(t *testing.T) {
	w := newWorld(t)
	w.createPayrollKey()
	before := w.takeBackup()
	w.adoptPayrollKey()
	after := w.takeBackup()
	w.MustApply(acme, &command.DeleteKey{ID: "payroll"})

	w.wantStep(w.restore(api.Recovery{Backup: before, ExtraIDs: []string{"payroll"}}), "payroll", outcomeSkipped, reasonKeyAdopted)
	if _, works := w.view().KeyByHash(oldSecret); works {
		t.Fatal("the secret from before the adoption works again")
	}
	w.wantStep(w.restore(api.Recovery{Backup: after}), "payroll", outcomeHeldBack, reasonRevoked)
	w.restore(api.Recovery{Backup: after, ExtraIDs: []string{"payroll"}})
	w.wantPayrollKeyAdopted(directory.KeyActive)
}

func TestUndo_bringsBackAKeyWithItsAdopter(t *testing.T) {
	w := newWorld(t)
	name := w.takeBackup()
	w.createPayrollKey()
	w.adoptPayrollKey()
	done := w.restore(api.Recovery{Backup: name, RemoveNewer: true})
	if _, exists := w.view().Key(acme, "payroll"); exists {
		t.Fatal("the restore has kept the newer key")
	}
	w.undo(done)
	w.wantPayrollKeyAdopted(directory.KeyActive)
}

func TestRecover_keepsTheCreatorOfATokenWhoseKeyReturnsToo(t *testing.T) {
	w := newWorld(t)
	w.createPayrollKey()
	w.applyAs("key:payroll", &command.CreateKey{ID: "child", Hash: newSecret, KeyFields: w.newKeyFields("key:payroll", "user:ann")})
	w.applyAs("key:child", &command.CreateToken{Tokens: []command.NewToken{{ID: "okta", Hash: directory.Hash{22}, Name: "Okta", Kind: directory.TokenBearer}}})
	before, _ := orZero(w.view().Organization(acme)).Token("okta")
	name := w.takeBackup()
	w.MustApply(acme, &command.RevokeToken{ID: "okta"})
	w.MustApply(acme, &command.DeleteKey{ID: "child"})
	w.MustApply(acme, &command.DeleteKey{ID: "payroll"})
	w.restore(api.Recovery{Backup: name, ExtraIDs: []string{"payroll", "child", "okta"}})
	if after, ok := orZero(w.view().Organization(acme)).Token("okta"); !ok || after.Author != before.Author {
		t.Errorf("the token is %+v, want the author %+v", after, before.Author)
	}
}

func TestRecover_withoutCopySaysThatAKeyMayHaveBeenAdopted(t *testing.T) {
	w := newWorld(t)
	w.createPayrollKey()
	name := w.takeBackup()
	w.adoptPayrollKey()
	w.MustApply(acme, &command.DeleteOrganization{})
	w.wantStep(w.restore(api.Recovery{Backup: name}), "payroll", outcomeHeldBack, reasonKeyMayBeStale)
	w.wantStep(w.restore(api.Recovery{Backup: name, ExtraIDs: []string{"payroll"}}), "payroll", outcomeDone, reasonKeyMayBeStale)
}

func TestRecover_keepsAnAdoptedKeyWhoseCreatorWasRevoked(t *testing.T) {
	w := newWorld(t)
	w.MustApply("", &command.CreateKey{ID: "parent", Hash: directory.Hash{8}, KeyFields: w.newKeyFields("operator")})
	w.applyAs("key:parent", &command.CreateKey{ID: "payroll", Hash: oldSecret, KeyFields: w.newKeyFields("operator", "key:parent")})
	w.adoptPayrollKey()
	w.deleteOrganization()
	w.MustApply("", &command.DeleteKey{ID: "parent"})
	w.wantHeldBack(w.restore(api.Recovery{}))
	w.wantPayrollKeyAdopted(directory.KeyActive)
}

func TestRecover_leavesAnAdoptedKeyStoppedOnlyByTheErasureOfItsAdopter(t *testing.T) {
	for erased, status := range map[directory.ResourceID]directory.KeyStatus{"ann": directory.KeyActive, "cat": directory.KeyStopped} {
		w := newWorld(t)
		w.createPayrollKey()
		name := w.takeBackup()
		w.adoptPayrollKey()
		w.MustApply(acme, &command.DeleteUser{ID: erased, Erase: true})
		w.wantPayrollKeyAdopted(status)
		w.restore(api.Recovery{Backup: name, RemoveNewer: true})
		w.wantPayrollKeyAdopted(status)
	}
}
