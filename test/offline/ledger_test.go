package offline

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func newTestLedger(level uint64) *Ledger {
	l := NewLedger(state.Identity{Region: "us", Cluster: "cluster"}, level)
	l.MoveClock(second)
	l.AddAsOperator("", &command.RaiseLevel{Level: level})
	return l
}

func createOrganization(l *Ledger, id directory.OrganizationID, slug string) {
	l.AddAsOperator(id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: slug, Name: slug, Profile: directory.ProfileInterop, SCIM: directory.SCIMActive,
	}})
}

func TestLedger_appliesCommandsAtChosenTimes(t *testing.T) {
	l := newTestLedger(levels.Max)
	createOrganization(l, "1", "first")
	l.MoveClock(60 * second)
	createOrganization(l, "2", "second")
	view := l.Flush()
	for id, want := range map[directory.OrganizationID]directory.Time{"1": second, "2": 60 * second} {
		if o, ok := view.Organization(id); !ok || o.Record().Created != want {
			t.Errorf("organization %s was not created at %d: %v", id, want, l.Err())
		}
	}
}

func TestLedger_appliesNothingAfterRefusal(t *testing.T) {
	l := newTestLedger(levels.Max)
	createOrganization(l, "1", "same")
	createOrganization(l, "2", "same")
	l.Flush()
	createOrganization(l, "3", "other")
	if _, exists := l.Flush().Organization("3"); exists || l.Err() == nil || !strings.Contains(l.Err().Error(), "refused") {
		t.Errorf("the later organization exists: %t; the error is %v", exists, l.Err())
	}
}

func TestLedger_rejectsCommandAboveItsLevel(t *testing.T) {
	l := newTestLedger(levels.V0_2)
	l.AddAsOperator("", &command.DropProviders{})
	if l.Flush(); l.Err() == nil || !strings.Contains(l.Err().Error(), "but the ledger has level 2") {
		t.Errorf("the error is %v", l.Err())
	}
}
