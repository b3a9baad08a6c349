package recovery

import (
	"testing"

	"domicile/admin/importer"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// stubUserParser parses every SCIM resource as the user "ann".
type stubUserParser struct{ importer.Resources }

func (stubUserParser) ParseImportedUser(*state.Organization, []byte) (command.UserFields, []string, error) {
	return newCreateUserCommand("ann", directory.SourceSCIM).UserFields, nil, nil
}

// An import must reject a user whom the identity provider deleted, even after the organization is restored from an
// older backup that has no record of the deletion.
func TestImport_rejectsDeprovisionedUserAfterRecovery(t *testing.T) {
	w := newWorld(t)
	name := w.takeBackup()
	w.MustApply(acme, &command.ConvertUsers{IDs: []directory.ResourceID{"ann"}, To: directory.SourceSCIM})
	w.applyAsIdP(&command.DeleteUser{ID: "ann"})
	w.MustApply(acme, &command.DeleteOrganization{})
	w.restore(api.Recovery{Backup: name})

	part := importer.Part{Draft: importer.NewDraft(w.view(), fsm.DryRunImportStep), Organization: acme, Resources: stubUserParser{}}
	in := api.ImportPart{People: []api.ImportPerson{{SCIMID: "scim-ann", Resource: []byte("{}")}}}
	var out api.ImportOutcomes
	if err := part.Import(t.Context(), &in, &out); err != nil || out.People[0].Outcome != api.ImportRefused {
		t.Errorf("the import returned %+v, %v", out.People, err)
	}
}
