package recovery

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func gusFields() command.UserFields {
	fields := fieldsWithTitle("gus", "Chef", true)
	fields.ExternalID = "00u1a2b3c4d5e6f7g8h9"
	return fields
}

func TestRecover_removesAReturnedUserOnlyIfSelected(t *testing.T) {
	w := newWorld(t)
	w.applyAsIdP(&command.CreateUser{ID: "gus", Source: directory.SourceSCIM, UserFields: gusFields()})
	w.applyAsIdP(&command.DeleteUser{ID: "gus"})
	name := w.takeBackup()
	w.applyAsIdP(&command.ReplaceUser{ID: "gus", UserFields: gusFields(), ReturnAs: "gus-again"})
	done := w.restore(api.Recovery{Backup: name, RemoveNewer: true})
	if !w.user("gus").Active || !slices.Contains(heldBackIDs(done), "gus") {
		t.Errorf("the user was removed, or is not listed among %v", heldBackIDs(done))
	}
}

// The identity provider knows the user by an ID that the older backup lacks, so it could never deactivate them.
func TestRecover_deactivatesAUserWhoReturnedAfterTheBackup(t *testing.T) {
	for name, hasReturn := range map[string]bool{"backup before the return": false, "backup after the return": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.applyAsIdP(&command.CreateUser{ID: "gus", Source: directory.SourceSCIM, UserFields: gusFields()})
			backup := w.takeBackup()
			w.applyAsIdP(&command.DeleteUser{ID: "gus"})
			w.applyAsIdP(&command.ReplaceUser{ID: "gus", UserFields: gusFields(), ReturnAs: "gus-again"})
			if hasReturn {
				backup = w.takeBackup()
			}
			w.MustApply(acme, &command.DeleteOrganization{})
			if w.restore(api.Recovery{Backup: backup}); w.user("gus").Active != hasReturn {
				t.Errorf("the user is %+v", w.user("gus"))
			}
		})
	}
}
