package fsm

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// eventsAfter returns the events after a position. It omits events that report the creation or update of a user or
// group.
func (l *ledger) eventsAfter(after directory.EventPosition) (list []string) {
	for row := range l.fsm.View().Feed().After(after) {
		switch row.Kind {
		case directory.UserCreated, directory.UserUpdated, directory.GroupCreated, directory.GroupUpdated:
		default:
			list = append(list, fmt.Sprint(row.Kind, " ", row.Name, " ", row.Role, row.People))
		}
	}
	return list
}

// When users join a group, the feed reports all resulting changes, whether or not the users' access had to be
// recomputed.
func TestFeed_reportsEffectsOfJoiningGroup(t *testing.T) {
	type steps = []command.Payload
	add := func(fields *command.GroupFields, users ...int) *command.UpdateGroup {
		update := &command.UpdateGroup{ID: "staff", Mode: command.MembersDelta, Fields: fields}
		for _, i := range users {
			update.Add = append(update.Add, userID(i))
		}
		return update
	}
	groupFields := func(name string) *command.GroupFields {
		return &command.GroupFields{DisplayName: name, DisplayNameKey: name}
	}
	filter := func(names ...string) *command.PutAccess {
		return &command.PutAccess{
			Settings: directory.AccessSettings{Mode: directory.AccessAuto, Auto: directory.AccessRules{Filter: names}},
		}
	}
	team := directory.AutomaticTeamID("acme", "staff")
	for name, c := range map[string]struct {
		before steps
		update *command.UpdateGroup
		want   []string
	}{
		"joins the group's team": {
			nil, add(nil, 2, 3), []string{"group.member.added Staff [3 4]", "team.member.added Staff member[3 4]"},
		},
		"renamed into a team": {steps{filter("crew")}, add(groupFields("crew"), 2), []string{
			"team.created crew []", "group.member.added crew [3]", "team.member.added crew member[1 2 3]",
		}},
		"renamed out of its team": {steps{filter("staff")}, add(groupFields("crew"), 2), []string{
			"group.member.added crew [3]", "team.member.removed Staff [1 2]", "team.deleted Staff []",
		}},
		"one user is already a member": {
			nil, add(nil, 1, 2), []string{"group.member.added Staff [3]", "team.member.added Staff member[3]"},
		},
		"one user is deactivated": {steps{
			&command.ReplaceUser{ID: userID(2), UserFields: command.UserFields{UserName: "x", UserNameKey: "x"}},
		}, add(nil, 2, 3), []string{
			"group.member.added Staff [3 4]", "team.member.added Staff member[4]",
		}},
		"one user has another role in the team": {
			steps{
				&command.ChangeGrants{Put: []command.Grant{{User: userID(2), Team: team, Role: directory.RoleAdministrator}}},
			}, add(nil, 2, 3), []string{
				"group.member.added Staff [3 4]", "team.member.added Staff member[4]",
			}},
		"group is mapped to a role": {steps{&command.PutAccess{Settings: directory.AccessSettings{Mode: directory.AccessAuto, Auto: directory.AccessRules{
			Roles: []directory.GroupRole{{Group: "staff", Role: directory.RoleAdministrator}},
		}}}}, add(nil, 2),
			[]string{"group.member.added Staff [3]", "role.changed  administrator[3]", "team.member.added Staff member[3]"}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t)
			l.mustApply("", &command.RaiseLevel{Level: levels.Max})
			l.withAcme(4)
			l.applyAsProvider(createStaffGroupCommand("staff", 2))
			for _, p := range c.before {
				l.mustApply("acme", p)
			}
			newest := directory.EventPosition{Seq: l.fsm.View().Seq(), Ordinal: 1 << 31}
			l.applyAsProvider(c.update)
			if got := l.eventsAfter(newest); !slices.Equal(got, c.want) {
				t.Errorf("got events\n%q, want\n%q", got, c.want)
			}
		})
	}
}
