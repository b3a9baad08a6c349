package recovery

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestRecover_distrustsABackupThatIsOlderThanTheRecordsOfErasures(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	name := w.takeBackup()
	w.Advance(time.Duration(directory.ErasedRetention) * time.Microsecond)
	w.MustApply(acme, &command.DeleteUser{ID: "ann"})
	w.wantHeldBack(w.restore(api.Recovery{Backup: name}), "ann")
	w.MustApply(acme, &command.DeleteOrganization{})
	if _, err := w.runRecovery(t.Context(), asOperator, api.Recovery{Backup: name}); directory.KindOf(err) != directory.KindConflict {
		t.Errorf("restoring the deleted organization returned %v", err)
	}
}

func TestRecover_findsChangesWithALowerSeqThanTheBackup(t *testing.T) {
	t.Parallel()
	abandoned, w := newWorld(t), newWorld(t) // The second world is the region after its restore.
	for range 9 {
		abandoned.MustApply("", &command.NoteBackup{Began: abandoned.view().Timestamp(), Seq: abandoned.view().Seq(), Size: 1})
	}
	abandoned.backupDir = w.backupDir
	name := abandoned.takeBackup()
	w.Advance(time.Hour)
	w.changeWebhook(func(hook *command.PutWebhook) { hook.Secret = []byte("rotated") })
	w.MustApply(acme, &command.DeleteUser{ID: "ann"})
	w.applyAsIdP(&command.CreateUser{ID: "ann-2", Source: directory.SourceSCIM, UserFields: fieldsWithTitle("ann", "Chef", true)})
	w.applyAsIdP(&command.DeleteUser{ID: "ann-2"})
	for range 9 {
		w.MustApply("", &command.NoteBackup{Began: w.view().Timestamp(), Seq: w.view().Seq(), Size: 1})
	}
	w.MustApply(acme, &command.DeleteWebhook{ID: "hook"})
	w.wantHeldBack(w.restore(api.Recovery{Backup: name}), "ann", "hook")
}
