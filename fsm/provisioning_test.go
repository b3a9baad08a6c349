package fsm

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// raiseToLevel5 raises the ledger to level 5 and returns l.
func (l *ledger) raiseToLevel5() *ledger {
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	return l
}

func TestStepProvisioning(t *testing.T) {
	l := newLedger(t).raiseToLevel5().withAcme(0)
	step := func(from, to directory.ProvisioningState, note string) *command.StepProvisioning {
		return &command.StepProvisioning{From: from, To: to, Note: note}
	}
	l.mustReject("acme", step(directory.SCIMRequested, directory.SCIMApproved, ""), directory.KindConflict)
	l.mustApply("acme", step(directory.SCIMOff, directory.SCIMRequested, ""))
	// SCIM has already been requested.
	l.mustReject("acme", step(directory.SCIMOff, directory.SCIMRequested, ""), directory.KindConflict)
	// The request has not been reviewed yet.
	l.mustReject("acme", step(directory.SCIMApproved, directory.SCIMActive, ""), directory.KindConflict)
	// The new state must differ from the old one.
	l.mustReject("acme", step(directory.SCIMRequested, directory.SCIMRequested, ""), directory.KindConflict)
	// The note is too long.
	l.mustReject("acme", step(directory.SCIMRequested, directory.SCIMOff, strings.Repeat("x", 2001)), directory.KindTooLarge)
	l.mustApply("acme", step(directory.SCIMRequested, directory.SCIMOff, "first the contract"))
	if org := l.acmeRecord(); org.SCIM != directory.SCIMOff || org.SCIMNote != "first the contract" || org.SCIMSince != l.now {
		t.Errorf("returned: %+v", org)
	}
	l.mustApply("acme", step(directory.SCIMOff, directory.SCIMRequested, ""))
	l.mustApply("acme", step(directory.SCIMRequested, directory.SCIMOff, "")) // withdrawn by an owner
	l.mustApply("acme", step(directory.SCIMOff, directory.SCIMRequested, ""))
	// Operators can also set the state directly.
	l.updateAcme(func(f *command.OrganizationFields) { f.SCIM = directory.SCIMApproved })
	l.mustApply("acme", step(directory.SCIMApproved, directory.SCIMActive, ""))
	l.updateAcme(func(f *command.OrganizationFields) { f.SCIM = directory.SCIMActive })
	if org := l.acmeRecord(); org.SCIM != directory.SCIMActive || org.SCIMSince != l.now || org.SCIMNote != "" {
		t.Errorf("active: %+v", org)
	}
	messages := strings.Split(l.formatMessages(directory.MessageDirectorySync), "; ")
	assertList(t, "messages", messages, "acme   requested", "acme   returned", "acme   requested", "acme   requested",
		"acme   approved", "acme   active")
	l.checkAndReloadFromSnapshot()
}

// If a connection request includes directory sync, activating the request approves the sync, but only the first time.
func TestStepConnectionRequest_firstActivationApprovesSync(t *testing.T) {
	l := newLedger(t).raiseToLevel5().withAcme(0)
	l.mustApply("acme", &command.PutConnectionRequest{
		ID: "r", Connection: "new",
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "https://new.example", ClientID: "c",
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
			DirectorySync:      true,
		},
	})
	step := func(to directory.ConnectionRequestState, want directory.ProvisioningState) {
		t.Helper()
		l.mustApply("acme", &command.StepConnectionRequest{ID: "r", To: to})
		if got := l.acmeRecord().SCIM; got != want {
			t.Errorf("the request is %s, and SCIM %s, want %s", to, got, want)
		}
	}
	step(directory.ConnectionRequestSubmitted, directory.SCIMOff)
	step(directory.ConnectionRequestApproved, directory.SCIMOff)
	step(directory.ConnectionRequestActive, directory.SCIMApproved)
	l.updateAcme(func(*command.OrganizationFields) {}) // turns SCIM off again
	step(directory.ConnectionRequestDisabled, directory.SCIMOff)
	step(directory.ConnectionRequestActive, directory.SCIMOff)
	if messages := l.formatMessages(directory.MessageDirectorySync); messages != "acme   approved" {
		t.Errorf("messages %q", messages)
	}
	l.checkAndReloadFromSnapshot()
}
