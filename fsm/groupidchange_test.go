package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// newLedgerWithIT returns a ledger whose group "it" has a team, the external ID "a", and the first
// two of four users.
func newLedgerWithIT(t *testing.T, level uint64) *ledger {
	l := newLedgerAtLevel(t, level, 4)
	create := newGroupCommand("it", userID(0), userID(1))
	create.ExternalID = "a"
	l.mustApply("acme", create)
	return l
}

func (l *ledger) updateIT(externalID string, add, remove []directory.ResourceID) {
	fields := newGroupCommand("it").GroupFields
	fields.ExternalID = externalID
	l.mustApply("acme", &command.UpdateGroup{ID: "it", Fields: &fields, Mode: command.MembersDelta, Add: add, Remove: remove})
}

func (l *ledger) confirmIT(id directory.ResourceID) {
	l.mustApply("acme", &command.ConfirmGroupIDs{Groups: []directory.ResourceID{id}, Seen: l.fsm.View().Seq()})
}

func onlyUser(i int) []directory.ResourceID { return []directory.ResourceID{userID(i)} }

func TestChangedGroup_grantsNothingToNewMembersUntilItIsConfirmed(t *testing.T) {
	l := newLedgerWithIT(t, levels.Max)
	l.updateIT("b", onlyUser(2), onlyUser(1))
	l.fsm = cloneViaSnapshot(t, l.fsm)
	l.updateIT("b", onlyUser(3), nil)
	l.updateIT("a", []directory.ResourceID{userID(0), userID(1)}, nil)
	l.mustApply("acme", &command.DeleteUser{ID: userID(2)})
	l.mustApply("acme", &command.RestoreUser{ID: userID(2)})
	l.wantTeams(0, "it member")
	for i := 1; i < 4; i++ {
		l.wantTeams(i)
	}
	l.confirmIT("it")
	for i := range 4 {
		l.wantTeams(i, "it member")
	}
}

func TestChangedGroup_keepsWithholdingWhenItIsCreatedAgain(t *testing.T) {
	l := newLedgerWithIT(t, levels.Max)
	l.updateIT("b", nil, nil)
	l.mustApply("acme", &command.DeleteGroup{ID: "it"})
	create := newGroupCommand("it", userID(0), userID(2))
	create.ID, create.ExternalID = "it again", "b"
	l.mustApply("acme", create)
	l.wantTeams(0)
	l.wantTeams(2)
	l.confirmIT("it again")
	l.wantTeams(2, "it member")
}

func TestChangedGroup_onlyWarnsAboutAChangeBeforeTheUpgrade(t *testing.T) {
	l := newLedgerWithIT(t, levels.V0_43)
	l.updateIT("b", nil, nil)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_44})
	l.updateIT("b", onlyUser(2), nil)
	l.updateIT("c", onlyUser(3), nil)
	l.wantTeams(2, "it member")
	l.wantTeams(3)
}

func TestChangedGroup_keepsARestoredMemberWhomTheProviderAddsAgain(t *testing.T) {
	l := newLedgerWithIT(t, levels.Max)
	fields := newGroupCommand("it").GroupFields
	fields.ExternalID = "b"
	l.mustApplyChangeAs("token:idp", "acme", &command.UpdateGroup{ID: "it", Fields: &fields, Mode: command.MembersDelta, Remove: onlyUser(1)})
	for loss := range l.organization("acme").Losses() {
		l.mustApply("acme", &command.RestoreLoss{Loss: loss.Seq, Users: onlyUser(1)})
	}
	l.wantTeams(1, "it member")
	l.updateIT("a", onlyUser(1), nil)
	l.wantTeams(1, "it member")
}
