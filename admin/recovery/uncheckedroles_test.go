package recovery

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// newWorldWithFormerOwner returns a world that was restored with its connection, from a backup in which bob was still an owner.
func newWorldWithFormerOwner(t *testing.T) *world {
	w := newWorld(t)
	w.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{{User: "bob", Role: directory.RoleOwner}}})
	backup := w.takeBackup()
	w.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{{User: "bob", Role: directory.RoleAdministrator}}})
	w.deleteOrganizationWithoutCopy()
	w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"entra"}})
	return w
}

func (w *world) canSignInAtProvider(user directory.ResourceID) bool {
	hash := directory.Hash{8}
	_, err := w.ProposeCommand(w.t.Context(), command.Command{Organization: acme, Actor: directory.ActorRegion, Payload: &command.OpenSession{
		ID: directory.SessionID(user), Hash: hash, User: user,
		Connection: "entra", ConnectionVersion: w.connection().Version, Issuer: w.connection().Issuer, Subject: string(user),
		Transaction: hash, TransactionExpiry: w.view().Timestamp() + 600_000_000, Lifetime: time.Hour.Microseconds(),
	}})
	return err == nil
}

func TestRecover_withoutCopyKeepsOwnersOutUntilTheSuspensionEnds(t *testing.T) {
	w := newWorldWithFormerOwner(t)
	if !w.connection().Enabled || w.canSignInAtProvider("bob") {
		t.Fatalf("the former owner has signed in, or the connection is disabled: %+v", w.connection())
	}
	w.changeSettings(func(s *settings) { s.Name = "Acme Inc." })
	w.deleteOrganization()
	if w.restore(api.Recovery{}); w.canSignInAtProvider("bob") {
		t.Fatal("the former owner has signed in after a change of the settings and a restore from a copy")
	}
	w.changeSettings(func(s *settings) { s.Suspended = false })
	w.changeSettings(func(s *settings) { s.Suspended = true })
	if !w.canSignInAtProvider("bob") {
		t.Error("a later suspension has kept an owner out")
	}
}

func TestRecover_withoutCopyLetsANewRootUserCheckTheRoles(t *testing.T) {
	w := newWorldWithFormerOwner(t)
	w.changeSettings(func(s *settings) { s.RootEmail = "root@acme.example" })
	w.MustApply(acme, &command.OpenLocalSession{
		ID: "session", Hash: directory.Hash{7}, Email: "root@acme.example", User: "root",
		Challenge: directory.Hash{7}, ChallengeExpiry: w.view().Timestamp() + 60_000_000, Lifetime: time.Hour.Microseconds(),
	})
	if role := w.organization().ConsoleRole(w.user("root"), w.view().Timestamp()); role != directory.RoleOwner {
		t.Errorf("the root user has the role %q in the console", role)
	}
}
