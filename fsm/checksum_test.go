package fsm

import (
	"bytes"
	"testing"

	"github.com/hashicorp/raft"

	"domicile/fsm/command"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func TestChecksum_startsWithV0_19(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_11})
	seen := map[state.Checksum]bool{l.fsm.View().Checksum(): true}
	if !seen[state.Checksum{}] {
		t.Error("a ledger at level 8 has a checksum, which the release for that level cannot read")
	}
	for range 2 {
		l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
		if sum := l.fsm.View().Checksum(); seen[sum] {
			t.Errorf("an entry did not change the checksum %x", sum)
		}
		seen[l.fsm.View().Checksum()] = true
	}

	var snapshot bytes.Buffer
	if err := l.fsm.View().WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	restored, err := state.Restore(&snapshot, testIdentity, levels.Max)
	if err != nil || restored.Checksum() != l.fsm.View().Checksum() {
		t.Errorf("the snapshot lost the checksum: %v", err)
	}
}

func TestEmptyEntry_isIgnoredFromV0_19(t *testing.T) {
	marker := &raft.Log{Index: 100, Type: raft.LogCommand}
	if applied := New(testIdentity, func(error) {}).Apply(marker).(ApplyResult); applied.Err == nil {
		t.Error("a ledger at level 1 accepted an empty entry")
	}
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	before := l.fsm.View().Digest()
	if applied := l.fsm.Apply(marker).(ApplyResult); applied.Err != nil || l.fsm.View().Digest() != before {
		t.Errorf("the marker changed the ledger, or failed: %v", applied.Err)
	}
}
