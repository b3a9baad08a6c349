package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// newLedgerWithStaff returns a ledger whose n users are all in the group "staff".
func newLedgerWithStaff(t *testing.T, n int) *ledger {
	l := newLedgerAtMaxLevel(t)
	staff := &command.CreateGroup{
		ID: "staff", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "Staff", DisplayNameKey: "staff", Attributes: "{}"},
	}
	for i := range n {
		l.mustApply("acme", createUserCommand(i))
		staff.Members = append(staff.Members, userID(i))
	}
	l.mustApply("acme", staff)
	return l
}

func (l *ledger) switchProvider() {
	l.Helper()
	l.mustApply("acme", l.switchProviderCommand())
}

func (l *ledger) switchProviderCommand() *command.PutConnection {
	connection, _ := l.organization("acme").Connection("connection")
	return &command.PutConnection{
		ID: "connection", ExpectVersion: connection.Version, Issuer: "https://new.example", ClientID: connection.ClientID + "+", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	}
}

func (l *ledger) startHandover() {
	l.Helper()
	l.mustApply("acme", &command.StartReplacement{Connection: "connection", Provider: "entra"})
	l.switchProvider()
	l.mustApply("acme", new(command.StartHandover))
}

// claim claims users or groups, or their memberships if the group is not empty.
func (l *ledger) claim(group directory.ResourceID, ids ...directory.ResourceID) command.Result {
	l.Helper()
	claims := new(command.RecordClaims)
	claims.Group, _ = l.organization("acme").NumberOf(group)
	claims.Numbers, _ = l.organization("acme").ResolveIDsToNumbers(ids)
	return l.mustApply("acme", claims)
}

func TestReplacement_takesItsStepsInOrder(t *testing.T) {
	l := newLedgerWithStaff(t, 1)
	l.mustReject("acme", new(command.StartHandover), directory.KindNotFound)
	l.mustReject("acme", &command.StartReplacement{Connection: "other"}, directory.KindNotFound)
	l.mustApply("acme", &command.StartReplacement{Connection: "connection", Provider: "okta"})
	l.mustReject("acme", new(command.StartHandover), directory.KindConflict)
	l.switchProvider()
	l.mustReject("acme", &command.RemoveLeftover{User: userID(0)}, directory.KindConflict)
	if l.claim("", userID(0)).Changed {
		t.Error("a claim was stored before the handover")
	}
	// Neither repetition may forget the former client, or which users are old.
	l.mustApply("acme", &command.StartReplacement{Connection: "connection", Provider: "entra"})
	l.mustApply("acme", new(command.StartHandover))
	l.mustApply("acme", createUserCommand(1))
	l.mustApply("acme", new(command.StartHandover))
	l.mustReject("acme", &command.RemoveLeftover{User: userID(1)}, directory.KindConflict)
	l.mustApply("acme", &command.RemoveLeftover{User: userID(0)})

	l.mustApply("acme", &command.DeleteConnection{ID: "connection"})
	l.mustReject("acme", new(command.EndReplacement), directory.KindNotFound)
}

func TestRemoveLeftover_sparesWhatIsClaimed(t *testing.T) {
	const users = 2*directory.ClaimBlockSize + 2
	l := newLedgerWithStaff(t, users)
	l.startHandover()
	for i := 0; i < users; i += 3 {
		l.claim("", userID(i))
	}
	l.claim("", "staff")
	l.claim("staff", userID(0))
	l.fsm = cloneViaSnapshot(l, l.fsm)
	for i := range users {
		if removal := (&command.RemoveLeftover{User: userID(i)}); i%3 == 0 {
			l.mustReject("acme", removal, directory.KindConflict)
		} else {
			l.mustApply("acme", removal)
		}
	}
	for _, spared := range []*command.RemoveLeftover{{}, {Group: "staff"}, {Group: "staff", User: userID(0)}, {Group: "gone", User: userID(3)}} {
		l.mustReject("acme", spared, directory.KindConflict)
	}
	l.mustApply("acme", &command.RemoveLeftover{Group: "staff", User: userID(3)})
	l.mustReject("acme", &command.RemoveLeftover{Group: "staff", User: userID(3)}, directory.KindConflict)
	if l.storedUser(userID(3)) == nil || l.organization("acme").IsMember(l.storedGroup("staff").Number, l.storedUser(userID(3)).Number) {
		t.Error("the removal of a membership has deleted the user, or left the membership")
	}

	l.mustApply("acme", new(command.EndReplacement))
	l.startHandover()
	l.mustApply("acme", &command.RemoveLeftover{Group: "staff"}) // The first task's claims are forgotten.
}

func TestRemoveLeftover_sparesAnotherConnectionsUsersAndGroups(t *testing.T) {
	l := newLedgerWithStaff(t, 1)
	l.mustApply("acme", &command.PutConnection{
		ID: "subsidiary", Issuer: "https://subsidiary.example", ClientID: "client", Enabled: true, Domains: []string{"acme.example"},
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	l.startHandover()
	l.mustReject("acme", &command.StartReplacement{Connection: "subsidiary"}, directory.KindConflict)
	l.mustReject("acme", &command.RemoveLeftover{User: userID(0)}, directory.KindConflict)
	l.mustReject("acme", &command.RemoveLeftover{Group: "staff"}, directory.KindConflict)
}

func TestRemoveLeftover_neverLocksOutTheOwners(t *testing.T) {
	l := newLedgerWithStaff(t, 2)
	l.mustApply("acme", &command.PutAccess{Settings: directory.AccessSettings{
		OwnerByGroup: true, Auto: directory.AccessRules{Roles: []directory.GroupRole{{Group: "staff", Role: directory.RoleOwner}}},
	}})
	l.startHandover()
	mustRefuse := func(actor string, protectOwners bool, removal *command.RemoveLeftover, want directory.Kind) {
		t.Helper()
		c := l.newCommand("acme", removal)
		c.Actor, c.ProtectOwners = actor, protectOwners
		if err := l.send(c)[0].Err(); directory.KindOf(err) != want {
			t.Errorf("%s removes %+v: got %v", actor, removal, err)
		}
		o := l.organization("acme")
		if user := l.storedUser(userID(0)); user == nil || o.DeriveAccess(user, l.now).Role != directory.RoleOwner {
			t.Fatalf("%s removes %+v: the owner is gone", actor, removal)
		}
	}
	self := directory.ActorUserPrefix + string(userID(0))
	mustRefuse(self, false, &command.RemoveLeftover{User: userID(0)}, directory.KindConflict)
	mustRefuse("operator", false, &command.RemoveLeftover{Group: "staff"}, directory.KindConflict)
	mustRefuse("key:1", true, &command.RemoveLeftover{User: userID(1)}, directory.KindForbidden)
	l.claim("", "staff", userID(0))
	mustRefuse(self, false, &command.RemoveLeftover{Group: "staff", User: userID(0)}, directory.KindConflict)
	// A deleted user keeps this role for a restore, but is no owner who could sign in.
	l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: userID(1), Role: directory.RoleOwner}}})
	l.mustApply("acme", &command.RemoveLeftover{User: userID(1)})
	mustRefuse("operator", false, &command.RemoveLeftover{Group: "staff", User: userID(0)}, directory.KindConflict)
	if deleted := state.DeletedUsers.Count(l.organization("acme")); deleted != 1 || l.fsm.View().Check() != nil {
		t.Errorf("%d users can be restored; the check says %v", deleted, l.fsm.View().Check())
	}
}

func TestRecordClaims_hasALimit(t *testing.T) {
	l := newLedgerWithStaff(t, 1)
	l.startHandover()
	l.mustReject("acme", &command.RecordClaims{Numbers: make([]directory.Number, command.MaxClaims+1)}, directory.KindTooLarge)
}
