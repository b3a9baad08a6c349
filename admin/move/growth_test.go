package move

import (
	"testing"

	"domicile/internal/api"
)

func TestImport_waitsUntilRegionHasRoom(t *testing.T) {
	one, two := newSourceCluster(t, 0), newCluster(t, "us", "two")
	archive, isFull := one.createFinalArchive(two), true
	two.RefusesGrowth = func() bool { return isFull }
	wantError(t, "low on memory")(two.addArchivePart(t.Context(), operator, archive[0]))

	isFull = false
	for _, part := range archive[:len(archive)-1] {
		must(two.addArchivePart(t.Context(), operator, part))
	}
	isFull = true
	index := api.Import{Index: archive[len(archive)-1]}
	wantError(t, "low on memory")(two.receiveArchive(t.Context(), operator, index))

	isFull = false
	must(two.receiveArchive(t.Context(), operator, index))
	isFull = true
	if must(two.receiveArchive(t.Context(), operator, index)).Receipt == nil {
		t.Error("an import that filled the region does not repeat its receipt")
	}
}
