package importer_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/admin/importer"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

const generatedID = "00u1a2b3c4d5e6f7g8h9"

// identifiedFields reads an email address and an external ID. A third word makes the user inactive.
func identifiedFields(row string) command.UserFields {
	words := strings.Fields(row)
	fields := userFields(words[0])
	fields.ExternalID, fields.Active = words[1], len(words) == 2
	return fields
}

type externalIDParser struct{ importer.Resources }

func (externalIDParser) ParseImportedUser(_ *state.Organization, resource []byte) (command.UserFields, []string, error) {
	return identifiedFields(string(resource)), nil, nil
}

func TestImport_recognizesALeaverByAGeneratedExternalID(t *testing.T) {
	for name, leave := range map[string]func(id string) command.Payload{
		"deleted": func(string) command.Payload { return &command.DeleteUser{ID: "ann"} },
		"erased":  func(string) command.Payload { return &command.EraseUser{ID: "ann"} },
		"deactivated": func(id string) command.Payload {
			return &command.ReplaceUser{ID: "ann", UserFields: identifiedFields("ann@acme.example " + id + " inactive")}
		},
		"deactivated with another ID": func(string) command.Payload {
			return &command.ReplaceUser{ID: "ann", UserFields: identifiedFields("ann@acme.example gone inactive")}
		},
	} {
		for _, id := range []string{generatedID, "4711"} {
			t.Run(name+"/"+id, func(t *testing.T) {
				l := newLedgerWithBob(t)
				l.MustApply("acme", &command.CreateUser{
					ID: "ann", Source: directory.SourceSCIM, UserFields: identifiedFields("ann@acme.example " + id),
				})
				l.Advance(time.Hour)
				if name == "erased" {
					l.MustApply("acme", &command.DeleteUser{ID: "ann"})
				}
				l.MustApply("acme", leave(id))
				for _, address := range []string{"ann.lee@acme.example", "bob@acme.example"} {
					got := importPeople(t, l, api.ImportPerson{ReferenceID: "7", Resource: []byte(address + " " + id)})[0]
					if (got.Outcome == api.ImportRefused) != (id == generatedID) {
						t.Errorf("the row for %s returned %+v", address, got)
					}
				}
			})
		}
	}
}

func TestImport_ignoresAnExternalIDThatManyUsersHave(t *testing.T) {
	l := newLedgerWithBob(t)
	for i := range 21 {
		l.MustApply("acme", &command.CreateUser{
			ID: directory.ResourceID(seal.NewID()), Source: directory.SourceSCIM,
			UserFields: identifiedFields(fmt.Sprintf("u%d@acme.example %s inactive", i, generatedID)),
		})
	}
	if got := importPeople(t, l, api.ImportPerson{Resource: []byte("ann@acme.example " + generatedID)})[0]; got.Outcome != api.ImportCreated {
		t.Errorf("the row returned %+v", got)
	}
}

func newLedgerWithBob(t *testing.T) *fsmtest.Ledger {
	l := admintest.NewLedger(t)
	l.MustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme"}})
	l.MustApply("acme", &command.CreateUser{ID: "bob", Source: directory.SourceSCIM, UserFields: userFields("bob@acme.example")})
	return l
}

func importPeople(t *testing.T, l *fsmtest.Ledger, people ...api.ImportPerson) []api.ImportOutcome {
	t.Helper()
	part := importer.Part{
		Draft: importer.NewDraft(l.FSM.View(), fsm.DryRunImportStep), Organization: "acme", Resources: externalIDParser{}, NewID: seal.NewID,
	}
	var out api.ImportOutcomes
	if err := part.Import(t.Context(), &api.ImportPart{People: people}, &out); err != nil {
		t.Fatal(err)
	}
	return out.People
}
