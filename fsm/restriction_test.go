package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// provision replaces the i-th user as SCIM would.
func (l *ledger) provision(i int, externalID string, active bool) {
	l.Helper()
	fields := testUserFields(i, active)
	fields.ExternalID = externalID
	if _, exists := l.organization("acme").User(userID(i)); exists {
		l.mustApply("acme", &command.ReplaceUser{ID: userID(i), UserFields: fields})
	} else {
		l.mustApply("acme", &command.CreateUser{ID: userID(i), Source: directory.SourceSCIM, UserFields: fields})
	}
}

func (l *ledger) assertStatus(i int, active, atSource bool) {
	l.Helper()
	l.fsm = cloneViaSnapshot(l, l.fsm)
	if user := l.storedUser(userID(i)); user.Active != active || user.IsActiveAtSource() != atSource {
		l.Errorf("user %d: active %t, at the source %t; want %t and %t", i, user.Active, user.IsActiveAtSource(), active, atSource)
	}
}

func (l *ledger) eventsOfKind(kind directory.EventKind) (names []string) {
	for row := range l.organization("acme").Feed().After(directory.EventPosition{}) {
		if row.Kind == kind {
			names = append(names, row.Name)
		}
	}
	return names
}

func TestBlock_endsSessionsAndOutlastsTheProvidersRequests(t *testing.T) {
	l := newLedgerAtMaxLevel(t)
	l.provision(0, "ann", true)
	l.mustApply("acme", l.signInCommand(0, 0))
	l.mustApply("acme", &command.BlockUser{ID: userID(0), Blocked: true})
	if l.fsm.View().SessionCount() != 0 || len(l.eventsOfKind(directory.UserDeactivated)) != 1 {
		t.Error("the block left a session, or was no deactivation in the feed")
	}
	l.mustReject("acme", l.signInCommand(0, 1), directory.KindForbidden)
	l.provision(0, "ann", false)
	l.assertStatus(0, false, false)
	l.provision(0, "ann", true)
	l.assertStatus(0, false, true)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.mustApply("acme", &command.RestoreUser{ID: userID(0)})
	l.assertStatus(0, false, true)
	l.mustApply("acme", &command.BlockUser{ID: userID(0)})
	l.assertStatus(0, true, true)
}

func TestUnblock_activatesNoLeaver(t *testing.T) {
	l := newLedgerAtMaxLevel(t)
	l.provision(0, "ann", true)
	l.mustApply("acme", &command.BlockUser{ID: userID(0), Blocked: true})
	l.provision(0, "ann", false)
	l.mustApply("acme", &command.BlockUser{ID: userID(0)})
	l.assertStatus(0, false, false)
}

func TestBlock_passesToANewUserWithTheSameExternalID(t *testing.T) {
	l := newLedgerAtMaxLevel(t)
	l.provision(0, "ann", true)
	l.mustApply("acme", &command.BlockUser{ID: userID(0), Blocked: true})
	l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
	l.provision(1, "ann", true)
	l.assertStatus(1, false, true)
	l.provision(2, "", true)
	l.assertStatus(2, true, true)
	l.provision(2, "ann", true)
	l.assertStatus(2, false, true)

	l.mustApply("acme", &command.BlockUser{ID: userID(1)})
	l.mustApply("acme", &command.BlockUser{ID: userID(2)})
	l.provision(3, "ann", true)
	l.assertStatus(3, true, true)
}

func TestBlock_sparesTheLastOwner(t *testing.T) {
	l := newLedgerAtMaxLevel(t)
	for i := range 2 {
		l.provision(i, "", true)
		l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: userID(i), Role: directory.RoleOwner}}})
	}
	l.mustApply("acme", &command.BlockUser{ID: userID(0), Blocked: true})
	l.mustReject("acme", &command.BlockUser{ID: userID(1), Blocked: true}, directory.KindConflict)
}

func TestExternalID_changeBetweenDeactivationAndSignInNeedsAnAnswer(t *testing.T) {
	type step struct {
		externalID      string
		active, signsIn bool
	}
	for name, test := range map[string]struct {
		steps []step
		asks  bool
	}{
		"same ID":                    {[]step{{"a", false, false}, {"a", true, false}}, false},
		"while active":               {[]step{{"b", true, false}}, false},
		"with the reactivation":      {[]step{{"a", false, false}, {"b", true, false}}, true},
		"before the reactivation":    {[]step{{"a", false, false}, {"b", false, false}, {"b", true, false}}, true},
		"after the reactivation":     {[]step{{"a", false, false}, {"a", true, false}, {"b", true, false}}, true},
		"with the deactivation":      {[]step{{"b", false, false}, {"b", true, false}}, true},
		"after the next sign-in":     {[]step{{"a", false, false}, {"a", true, true}, {"b", true, false}}, false},
		"only while inactive":        {[]step{{"b", false, false}, {"a", true, false}}, false},
		"removed":                    {[]step{{"a", false, false}, {"", true, false}}, false},
		"removed, and then another":  {[]step{{"a", false, false}, {"", true, false}, {"b", true, false}}, true},
		"another, and then removed":  {[]step{{"a", false, false}, {"b", true, false}, {"", true, false}}, true},
		"another, and then restored": {[]step{{"a", false, false}, {"b", true, false}, {"a", true, false}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedgerAtMaxLevel(t)
			l.provision(0, "a", true)
			for _, s := range test.steps {
				if l.provision(0, s.externalID, s.active); s.signsIn {
					l.mustApply("acme", l.signInCommand(0, 0))
				}
			}
			l.assertStatus(0, !test.asks, true)
			if open := len(l.eventsOfKind(directory.HoldCreated)) - len(l.eventsOfKind(directory.HoldResolved)); (open == 1) != test.asks {
				t.Errorf("the feed has %d open questions", open)
			}
			if test.asks {
				l.mustApply("acme", &command.ConfirmUser{ID: userID(0)})
				l.assertStatus(0, true, true)
			}
		})
	}
}

func TestExternalID_upgradeCoversInactiveUsersButNoEarlierReactivation(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	l.withAcme(0)
	l.provision(0, "a", false)
	l.provision(1, "c", false)
	l.provision(1, "c", true)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_42})
	l.provision(0, "b", true)
	l.provision(1, "d", true)
	l.assertStatus(0, false, true)
	l.assertStatus(1, true, true)
}

func TestConfirmUser_differentPersonGetsTheSCIMIDAndGroupsButNoAccessOfTheLeaver(t *testing.T) {
	l := newLedgerAtMaxLevel(t)
	l.provision(0, "ann", true)
	l.mustApply("acme", l.signInCommand(0, 0))
	l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: userID(0), Role: directory.RoleOwner}}})
	l.mustApply("acme", &command.CreateGroup{
		ID: "sales", Source: directory.SourceSCIM, Members: []directory.ResourceID{userID(0)},
		GroupFields: command.GroupFields{DisplayName: "Sales", DisplayNameKey: "sales", Attributes: "{}"},
	})
	l.provision(0, "ann", false)
	l.provision(0, "andre", true)
	l.mustReject("acme", &command.ConfirmUser{ID: userID(0), ExpectVersion: 1, NewID: userID(1)}, directory.KindStale)
	l.mustApply("acme", &command.ConfirmUser{ID: userID(0), NewID: userID(1)})
	l.assertStatus(1, true, true)

	o := l.organization("acme")
	andre := l.storedUser(userID(1))
	access := o.DeriveAccess(andre, l.now)
	if andre.ExternalID != "andre" || o.SCIMID(andre.ID) != string(userID(0)) || access.Role != directory.RoleMember {
		t.Errorf("the new user is %+v, with the SCIM ID %s and the role %s", andre, o.SCIMID(andre.ID), access.Role)
	}
	if groups, links := slices.Collect(o.GroupsOf(andre.Number)), slices.Collect(o.LinksOf(andre.ID)); len(groups) != 1 || len(links) != 0 {
		t.Errorf("the new user has the groups %v and the links %v", groups, links)
	}
	ann, ok := o.DeletedUser(userID(0))
	if !ok || ann.User.ExternalID != "ann" || ann.User.Active || len(ann.Groups) != 0 {
		t.Errorf("the former user is %+v", ann)
	}
	l.mustApply("acme", &command.EraseUser{ID: userID(0)})
	l.assertStatus(1, true, true)
}

func TestRestoreLoss_skipsABlockedUserUntilTheBlockIsLifted(t *testing.T) {
	l := newLossLedger(t, 1)
	l.mustApply("", &command.RaiseLevel{Level: levels.Max})
	l.applyAsProvider(&command.DeleteGroup{ID: "staff"})
	loss, _ := newestLoss(l.organization("acme"))
	for _, isBlocked := range []bool{true, false} {
		l.mustApply("acme", &command.BlockUser{ID: userID(0), Blocked: isBlocked})
		result := l.mustApply("acme", &command.RestoreLoss{Loss: loss.Seq, Users: []directory.ResourceID{userID(0)}})
		if result.Changed == isBlocked {
			t.Errorf("blocked: %t, restored: %t", isBlocked, result.Changed)
		}
	}
}
