package fsm_test

import (
	"bytes"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// A brand is written only if the expected version matches and the limits are met. It is included in archives, but not
// in test copies.
func TestBrand_isValidatedAndArchived(t *testing.T) {
	ledger := fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, levels.Max)
	ledger.MustApply("acme", &command.CreateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: "acme", Name: "Acme"},
	})
	brand := directory.BrandFields{Name: "Harbour", Color: "#7a1fa2", Support: "mailto:it@harbour.example", Logo: "\x89PNG"}
	version := ledger.MustApply("acme", &command.PutBrand{BrandFields: brand}).Version
	for want, p := range map[directory.Kind]*command.PutBrand{
		directory.KindStale: {BrandFields: directory.BrandFields{Name: "Other"}},
		directory.KindTooLarge: {
			ExpectVersion: version, BrandFields: directory.BrandFields{Logo: strings.Repeat("x", 256<<10+1)},
		},
	} {
		if result, _ := ledger.Propose(t.Context(),
			command.Command{Organization: "acme", Payload: p}); directory.KindOf(result.Err()) != want {
			t.Errorf("%v, want %v", result.Err(), want)
		}
	}
	if repeated := ledger.MustApply("acme",
		&command.PutBrand{ExpectVersion: version, BrandFields: brand}); repeated.Changed || repeated.Version != version {
		t.Errorf("repeating the command changed the brand: %+v", repeated)
	}
	view := ledger.FSM.View()
	o, _ := view.Organization("acme")
	for purpose, want := range map[state.ArchivePurpose]directory.BrandFields{state.ForAnotherRegion: brand, state.ForTestCopy: {}} {
		var archive bytes.Buffer
		if err := view.WriteArchive(&archive, o, purpose); err != nil {
			t.Fatal(err)
		}
		if arrived, err := state.ReadArchive(&archive, "acme", levels.Max); err != nil ||
			arrived.Organization.Brand().BrandFields != want {
			t.Errorf("purpose %d: %v", purpose, err)
		}
	}
}
