package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// newLedgerWithUnverifiedMember returns a ledger in which user 1 has joined the group "staff" by signing in through an
// account that was imported with an unverified email address.
func newLedgerWithUnverifiedMember(t *testing.T) *ledger {
	l := newUnverifiedEmailLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.replaceGroupClaim(directory.GroupClaim{Name: "groups"})
	signIn := l.signInCommand(1, 5)
	signIn.GroupStatus = directory.GroupsChanged
	signIn.Groups = []command.SignInGroup{{ID: "staff", Name: "Staff", NameKey: "staff"}}
	l.mustApply("acme", signIn)
	l.assertInStaff(true)
	return l
}

func (l *ledger) replaceGroupClaim(claim directory.GroupClaim) {
	connection, _ := l.organization("acme").Connection("connection")
	put := command.NewPutConnection(connection)
	put.Groups = claim
	l.mustApply("acme", put)
}

func (l *ledger) assertInStaff(want bool) {
	l.Helper()
	o := l.organization("acme")
	user, _ := o.User(userID(1))
	if teams := o.DeriveAccess(user, l.now).Teams; (len(teams) > 0) != want {
		l.Errorf("the user is in the teams %v; want a team: %t", teams, want)
	}
}

func TestSignInGroups_endWithUnverifiedLink(t *testing.T) {
	l := newLedgerWithUnverifiedMember(t)
	signIn := l.localSignInCommand(6, testUserFields(1, true).UserName)
	signIn.User = userID(1)
	l.mustApply("acme", signIn)
	l.assertInStaff(false)
}

func TestSignInGroups_shorterTTLEndsOverdueMembershipsInSameCommand(t *testing.T) {
	const hour = 3600
	l := newLedgerWithUnverifiedMember(t)
	l.now += 2 * hour * 1_000_000
	l.replaceGroupClaim(directory.GroupClaim{Name: "groups", TTL: 3 * hour})
	l.assertInStaff(true)
	l.replaceGroupClaim(directory.GroupClaim{Name: "groups", TTL: hour})
	l.assertInStaff(false)
}
