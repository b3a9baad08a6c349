package fsm

import (
	"bytes"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func TestBootstrapTime_isSetOnlyForNewLedgers(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	founded := l.fsm.View().BootstrappedAt()
	if founded != l.now {
		t.Errorf("a new ledger was founded at %d, want %d", founded, l.now)
	}

	l.now += 1_000_000
	l.mustApply("", &command.RaiseLevel{Level: levels.Max})
	var snapshot bytes.Buffer
	if err := l.fsm.View().WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	restored, err := state.Restore(&snapshot, testIdentity, levels.Max)
	if err != nil {
		t.Fatal(err)
	}
	if got := restored.BootstrappedAt(); got != founded {
		t.Errorf("the restored ledger was founded at %d, want %d", got, founded)
	}

	for _, level := range []uint64{levels.V0_2, levels.V0_5, levels.V0_11} {
		upgraded := newLedger(t)
		upgraded.mustApply("", &command.RaiseLevel{Level: level})
		upgraded.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
		if got := upgraded.fsm.View().BootstrappedAt(); got != 0 {
			t.Errorf("a ledger that was upgraded from level %d was founded at %d, want 0", level, got)
		}
	}
}
