package backup

import (
	"slices"
	"testing"
)

func TestUndoFiles_areDeletedOnlyAfterTheirBackup(t *testing.T) {
	names := []string{
		"eu-20300101T000000Z.backup", "eu-20300101T000000Z.undo", "eu-20300102T000000Z.undo", "notes.undo",
		"us-20300103T000000Z.undo",
	}
	if got := findOrphanedUndoFiles(names, "eu"); !slices.Equal(got, []string{"eu-20300102T000000Z.undo"}) {
		t.Errorf("the orphaned files are %q", got)
	}
}
