package recovery

import (
	"slices"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestRecover_preservesAPIKeyPermissionsAndCreator(t *testing.T) {
	w := newWorld(t)
	for i, id := range []directory.KeyID{"existing", "new"} {
		fields := directory.KeyFields{
			Name: string(id), Rights: []string{"people:write"},
			Expires: directory.Time(time.Now().Add(time.Hour).UnixMicro()), SeparateOwners: id == "new",
		}
		create := command.Command{
			Organization: acme, Actor: "user:cat",
			Payload: &command.CreateKey{ID: id, Hash: directory.Hash{byte(10 + i)}, KeyFields: fields},
		}
		if _, err := w.Ledger.Propose(t.Context(), create); err != nil {
			t.Fatal(err)
		}
	}
	name := w.takeBackup()
	w.MustApply(acme, &command.DeleteKey{ID: "existing"})
	w.MustApply(acme, &command.DeleteKey{ID: "new"})
	w.run(w.runRecovery, api.Recovery{Backup: name, ExtraIDs: []string{"existing", "new"}})
	for id, changesOwners := range map[directory.KeyID]bool{"existing": true, "new": false} {
		key, ok := w.view().Key(acme, id)
		if !ok || slices.Contains(key.EffectivePermissions(), "owners:write") != changesOwners ||
			w.view().CreatorsOf(key)[0] != "user:cat" {
			t.Errorf("API key %s was restored as %+v", id, key)
		}
	}
}
