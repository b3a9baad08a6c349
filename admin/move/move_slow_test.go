//go:build slow

package move

import (
	"testing"

	"domicile/fsm/command"
	"domicile/internal/api"
)

func TestArchive_sendsOnlyChangedParts(t *testing.T) {
	one, two := newSourceCluster(t, 10_000), newCluster(t, "us", "two")
	one.requestAndConsentToMove(two)
	first := parseEnvelopes(one.writeArchive(api.ArchiveOrder{}))
	if arrival := must(two.importArchive(first)); arrival.Outcome != "checked" || two.describe() != "nothing" {
		t.Errorf("an archive that is not final: %+v", arrival)
	}
	one.log.MustApply(acme, &command.DeleteUser{ID: "5000"})
	have := must(two.listArchiveParts(t.Context(), operator, none)).Parts
	must(two.deleteArchiveParts(t.Context(), operator, none))
	must(one.freezeOrganization(t.Context(), operator, none))
	rest := parseEnvelopes(one.writeArchive(api.ArchiveOrder{Have: have}))
	if len(rest) > len(first)/2 {
		t.Errorf("%d of %d parts are sent again", len(rest), len(first))
	}
	wantError(t, "import the earlier archive")(two.importArchive(rest))
	must(two.importArchive(first))
	if arrival := must(two.importArchive(rest)); arrival.Users != 10_000 || two.view().PendingArchiveBytes() != 0 {
		t.Errorf("%+v, and %d bytes are still staged", arrival, two.view().PendingArchiveBytes())
	}
}
