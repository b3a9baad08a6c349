package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// applyAsProvider applies a command on behalf of the organization's identity provider.
func (l *ledger) applyAsProvider(p command.Payload) {
	l.Helper()
	c := l.newCommand("acme", p)
	c.Actor = "token:okta"
	if r := l.send(c)[0]; r.Error != nil {
		l.Fatalf("%s: %v", p.Kind(), r.Error)
	}
}

// newLossLedger returns a ledger at level 5 in which acme has n users, all in the group "staff".
func newLossLedger(t *testing.T, n int) *ledger {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	l.withAcme(n)
	l.applyAsProvider(createStaffGroupCommand("staff", n))
	return l
}

func newestLoss(o *state.Organization) (*directory.Loss, bool) {
	for loss := range o.Losses() {
		return loss, true
	}
	return nil, false
}

func createStaffGroupCommand(id directory.ResourceID, n int) *command.CreateGroup {
	group := &command.CreateGroup{ID: id, Source: directory.SourceSCIM, GroupFields: command.GroupFields{
		DisplayName: "Staff", DisplayNameKey: "staff", ExternalID: "x", Attributes: "{}",
	}}
	for i := range n {
		group.Members = append(group.Members, userID(i))
	}
	return group
}

func (l *ledger) removeFromStaff(i int) {
	l.Helper()
	l.applyAsProvider(&command.UpdateGroup{ID: "staff", Mode: command.MembersDelta, Remove: []directory.ResourceID{userID(i)}})
}

func (l *ledger) countLossAlertEmails() (n int) {
	for message := range l.fsm.View().Messages() {
		if message.Kind == directory.MessageLoss {
			n++
		}
	}
	return n
}

// countTeamsAfterSnapshotRestore restores the FSM from a snapshot and then counts the i-th user's teams.
func (l *ledger) countTeamsAfterSnapshotRestore(i int) int {
	l.Helper()
	before := l.fsm.View().Digest()
	l.fsm = cloneViaSnapshot(l, l.fsm)
	if l.fsm.View().Digest() != before {
		l.Error("the digest changed after restoring from a snapshot")
	}
	o := l.organization("acme")
	user, _ := o.User(userID(i))
	return len(o.DeriveAccess(user, l.now).Teams)
}

// A loss triggers one alert email, and only if it exceeds both the count and percentage thresholds within the time
// window.
func TestMassLossAlert_isSentOncePerLoss(t *testing.T) {
	l := newLossLedger(t, 50)
	for i := range 10 {
		l.removeFromStaff(i)
	}
	if l.countLossAlertEmails() != 0 {
		t.Fatal("got an email for ten users, which does not exceed the threshold")
	}
	for i := 10; i < 30; i++ {
		l.removeFromStaff(i)
	}
	if l.countLossAlertEmails() != 1 {
		t.Errorf("got %d emails for one loss, want 1", l.countLossAlertEmails())
	}
	l = newLossLedger(t, 50)
	for i := range 20 { // spread the removals out, to fewer than ten per hour
		l.now += 7 * 60_000_000
		l.removeFromStaff(i)
	}
	if l.countLossAlertEmails() != 0 {
		t.Error("got an email for removals that were spread over time")
	}
	l = newLossLedger(t, 50)
	l.mustApply("acme", &command.DeleteGroup{ID: "staff"}) // by the operator, not the identity provider
	if _, lost := newestLoss(l.organization("acme")); lost || l.countLossAlertEmails() != 0 {
		t.Error("a manual deletion was recorded as a loss")
	}
}

// A restored group membership is stored separately from the identity provider's data. It lasts until the identity
// provider adds the user to the group again. A membership can be restored even if its group was deleted.
func TestRestoreLoss(t *testing.T) {
	l := newLossLedger(t, 3)
	l.applyAsProvider(&command.DeleteGroup{ID: "staff"})
	l.applyAsProvider(&command.ReplaceUser{ID: userID(2), UserFields: testUserFields(2, false)})
	loss, _ := newestLoss(l.organization("acme"))
	if loss.People != 3 || loss.Memberships != 3 || l.countTeamsAfterSnapshotRestore(0) != 0 {
		t.Fatalf("unexpected loss %+v", loss)
	}
	restore := &command.RestoreLoss{Loss: loss.Seq, Users: []directory.ResourceID{userID(0), userID(1), userID(2)}}
	l.mustApply("acme", restore)
	if repeated := l.mustApply("acme", restore); repeated.Changed {
		t.Error("the second restore reported a change")
	}
	if user, _ := l.organization("acme").User(userID(2)); user.Active || l.organization("acme").RestoredMembershipCount() != 2 {
		t.Error("access was restored for a deactivated user")
	}
	if l.countTeamsAfterSnapshotRestore(0) != 1 || l.countTeamsAfterSnapshotRestore(1) != 1 {
		t.Error("the restored memberships have no effect")
	}
	group := createStaffGroupCommand("staff-2", 1) // contains only the first user
	l.applyAsProvider(group)
	o := l.organization("acme")
	found, _ := o.Group("staff-2")
	if o.CountMembersUpTo(found.Number, 9) != 1 || o.RestoredMembershipCount() != 1 ||
		l.countTeamsAfterSnapshotRestore(0) != 1 || l.countTeamsAfterSnapshotRestore(1) != 1 {
		t.Error("provisioned and restored memberships are mixed up")
	}
	l.mustApply("acme", &command.EndRestored{Loss: loss.Seq, Users: restore.Users})
	if l.countTeamsAfterSnapshotRestore(0) != 1 || l.countTeamsAfterSnapshotRestore(1) != 0 {
		t.Error("EndRestored removed a provisioned membership or kept a restored one")
	}
	l.mustReject("acme", &command.RestoreLoss{Loss: 1}, directory.KindNotFound)
	l.mustReject("acme", &command.RestoreLoss{
		Loss: loss.Seq, Users: make([]directory.ResourceID, directory.MaxLossBatch+1),
	}, directory.KindTooLarge)
	l.now += directory.LossRetention
	l.mustReject("acme", restore, directory.KindNotFound)
}
