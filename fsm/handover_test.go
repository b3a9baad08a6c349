package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// sortedTeamNames returns the names of a user's teams in sorted order.
func (l *ledger) sortedTeamNames(id directory.ResourceID) []string {
	l.Helper()
	o := l.organization("acme")
	user, ok := o.User(id)
	if !ok {
		l.Fatalf("no user %s", id)
	}
	names := []string{}
	for _, team := range o.DeriveAccess(user, l.now).Teams {
		names = append(names, team.Name)
	}
	slices.Sort(names)
	return names
}

// When the ledger reaches level 5, users who were already converted to manual management keep the access that they had
// from groups. The same applies to deleted users who are restored later.
func TestRaiseLevel_convertedUsersKeepTheirTeams(t *testing.T) {
	l := newLedger(t).withAcme(3)
	for _, name := range []string{"design", "sales"} {
		l.mustApply("acme", &command.CreateGroup{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM, Members: userIDs(0, 3),
			GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: name},
		})
	}
	l.mustApply("acme", &command.ConvertUsers{IDs: userIDs(1, 3), To: directory.SourceInvited})
	l.mustApply("acme", &command.DeleteUser{ID: userID(2)})
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	l.mustApply("acme", &command.RestoreUser{ID: userID(2)})
	l.fsm = cloneViaSnapshot(t, l.fsm)
	for i := range 3 {
		if teams := l.sortedTeamNames(userID(i)); !slices.Equal(teams, []string{"design", "sales"}) {
			t.Errorf("user %d is in %q", i, teams)
		}
	}
}
