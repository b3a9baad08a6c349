package fsm

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"domicile/fsm/command"
	"domicile/fsm/dedup"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func TestLevels_betweenReleasesAreRefused(t *testing.T) {
	released := []uint64{levels.First, levels.V0_2, levels.V0_5, levels.V0_11, levels.V0_19, levels.V0_41, levels.V0_42, levels.V0_43, levels.V0_44}
	for level := uint64(levels.First); level <= levels.Max; level++ {
		var snapshot bytes.Buffer
		stored := state.New(testIdentity)
		stored.SetLevel(level)
		if err := stored.Publish().WriteSnapshot(&snapshot); err != nil {
			t.Fatal(err)
		}
		_, loadErr := state.Restore(&snapshot, testIdentity, levels.Max)

		l, f := newLedger(t), New(testIdentity, func(error) {})
		raise := l.encodeEntry(l.newCommand("", &command.RaiseLevel{Level: level}))
		applyErr := f.Apply(&raft.Log{Index: 1, Data: raise}).(ApplyResult).Err

		for _, err := range []error{loadErr, applyErr} {
			if isRefused := err != nil && strings.Contains(err.Error(), "run v0.42 first"); isRefused == slices.Contains(released, level) {
				t.Errorf("level %d: %v", level, err)
			}
		}
	}
}

// A released ledger may have imported such an archive, and its log must replay as it did then.
func TestImportArchive_acceptsLevelBetweenReleases(t *testing.T) {
	l := newLedgerAt(t, levels.V0_42)
	fork := l.fsm.View().Fork()
	fork.SetLevel(20)
	var archive bytes.Buffer
	if err := fork.Publish().WriteArchive(&archive, l.organization("acme"), state.ForSameHost); err != nil {
		t.Fatal(err)
	}
	l.mustApply("acme", &command.DeleteOrganization{})
	part := directory.PartIDOf(archive.Bytes())
	l.mustApply("acme", &command.StagePart{ID: part, Content: archive.String()})
	l.mustApply("acme", &command.Arrive{Reason: directory.ArrivalMoved, Parts: []directory.PartID{part}})
}

func TestMigrate_convertsBackupAndKeepsItsPosition(t *testing.T) {
	l := newLedgerAt(t, levels.V0_11)
	backup := l.fsm.View()
	digest := backup.Digest()
	migrated := Migrate(backup, levels.V0_42)
	o, _ := migrated.Organization("acme")
	if _, isCounted := o.ActivityStart(); !isCounted || migrated.Level() != levels.V0_42 {
		t.Errorf("the view has level %d, and counts activity: %t", migrated.Level(), isCounted)
	}
	if migrated.Seq() != backup.Seq() || migrated.Timestamp() != backup.Timestamp() || backup.Digest() != digest {
		t.Error("the migration has moved or changed the backup")
	}
	if got := Migrate(migrated, levels.V0_19).Level(); got != levels.V0_42 {
		t.Errorf("a newer backup was lowered to level %d", got)
	}
}

func TestDigest_ignoresErrorTexts(t *testing.T) {
	digest := func(level uint64, refusal *directory.Error) [32]byte {
		s := state.New(testIdentity)
		s.SetLevel(level)
		s.StoreResult(dedup.Result{Result: encodeResult(&command.Result{Seq: 300, Created: -1, Error: refusal})})
		return s.Publish().Digest()
	}
	refusal := directory.Errorf(directory.KindInvalid, "name", "one wording")
	for name, test := range map[string]struct {
		level   uint64
		other   *directory.Error
		isEqual bool
	}{
		"another text":          {levels.V0_43, directory.Errorf(directory.KindInvalid, "name", "a longer wording"), true},
		"another text in v0.42": {levels.V0_42, directory.Errorf(directory.KindInvalid, "name", "a longer wording"), true},
		"another kind":          {levels.V0_43, directory.Errorf(directory.KindConflict, "name", "one wording"), false},
		"another field":         {levels.V0_43, directory.Errorf(directory.KindInvalid, "slug", "one wording"), false},
		"no error":              {levels.V0_43, nil, false},
	} {
		if isEqual := digest(test.level, refusal) == digest(test.level, test.other); isEqual != test.isEqual {
			t.Errorf("%s: the digests are equal: %t", name, isEqual)
		}
	}
}
