package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
)

// mirror is what an application knows of a region that reads its feed and nothing else. It believes every event.
type mirror struct {
	at      directory.EventPosition
	people  map[string]string // "organization person": record and roles
	groups  map[string]string
	members map[string]string // "organization group person"
	teams   map[string]string
	places  map[string]string // "organization team person": the role

	connections map[string]string
}

func newMirror() *mirror {
	return &mirror{
		people: map[string]string{}, groups: map[string]string{}, members: map[string]string{}, teams: map[string]string{}, places: map[string]string{},
		connections: map[string]string{},
	}
}

// follow applies all events that are new in a view.
func (m *mirror) follow(t *testing.T, v *state.View) {
	t.Helper()
	for row := range v.Events(m.at) {
		for i := range uint32(row.Events()) {
			at := directory.EventPosition{Seq: row.Seq, Ordinal: row.Ordinal + i}
			if !m.at.Before(at) {
				continue
			}
			m.at = at
			who := ""
			if len(row.People) > 0 {
				o, ok := v.Organization(row.Organization)
				id, known := directory.ResourceID(""), false
				if ok {
					id, _, known = o.IDsByNumber(row.People[i])
				}
				if ok && !known {
					t.Fatalf("%s at %+v is about number %d, who is nobody", row.Kind, at, row.People[i])
				}
				who = string(id)
			}
			m.apply(row, who)
		}
	}
}

func (m *mirror) apply(row *directory.EventRow, who string) {
	organization, id := string(row.Organization)+" ", string(row.ID)
	switch row.Kind {
	case directory.UserCreated, directory.UserRestored, directory.UserUpdated, directory.UserActivated, directory.UserDeactivated:
		roles := m.people[organization+id]
		if _, after, known := strings.Cut(roles, " | "); known {
			roles = after
		}
		m.people[organization+id] = "erased | " + roles
		if row.User != nil {
			m.people[organization+id] = recordOf(row.User, row.Phone) + row.Reference + " | " + roles
		}
	case directory.UserDeleted, directory.UserErased:
		delete(m.people, organization+id)
	case directory.RoleChanged:
		record, _, _ := strings.Cut(m.people[organization+who], " | ")
		m.people[organization+who] = record + " | " + rolesOf(row.Role, row.Roles)
	case directory.GroupCreated, directory.GroupUpdated:
		m.groups[organization+id] = row.Name
	case directory.GroupDeleted:
		delete(m.groups, organization+id)
	case directory.GroupMemberAdded:
		m.members[organization+id+" "+who] = ""
	case directory.GroupMemberRemoved:
		delete(m.members, organization+id+" "+who)
	case directory.TeamCreated, directory.TeamUpdated:
		m.teams[organization+id] = row.Name + row.Reference
	case directory.TeamDeleted:
		delete(m.teams, organization+id)
	case directory.TeamMemberAdded, directory.TeamMemberChanged:
		m.places[organization+id+" "+who] = string(row.Role)
	case directory.TeamMemberRemoved:
		delete(m.places, organization+id+" "+who)
	case directory.ConnectionCreated, directory.ConnectionUpdated:
		m.connections[organization+id] = fmt.Sprint(row.Name, " ", !row.Suspended)
	case directory.ConnectionDeleted:
		delete(m.connections, organization+id)
	case directory.OrganizationDeleted:
		for _, of := range []map[string]string{m.people, m.groups, m.members, m.teams, m.places, m.connections} {
			maps.DeleteFunc(of, func(key, _ string) bool { return strings.HasPrefix(key, organization) })
		}
	}
}

func recordOf(u *directory.User, phone *directory.Phone) string {
	if phone == nil {
		phone = new(directory.Phone)
	}
	return fmt.Sprint(u.UserName, " ", u.Active, " ", u.Version, " ", phone.Own, phone.Confirmed)
}

func rolesOf(role directory.RoleID, more []directory.RoleID) string {
	if role == "" {
		return ""
	}
	return fmt.Sprint(role, more)
}

// snapshotOfView is what the mirror should hold.
func snapshotOfView(v *state.View) *mirror {
	m := newMirror()
	for o := range v.Organizations() {
		organization := string(o.Record().ID) + " "
		for c := range o.Connections() {
			m.connections[organization+string(c.ID)] = fmt.Sprint(c.Issuer, " ", c.Enabled)
		}
		for group := range o.AllGroups() {
			m.groups[organization+string(group.ID)] = group.DisplayName
			for member := range o.MembersOf(group.Number) {
				id, _, _ := o.IDsByNumber(member)
				m.members[organization+string(group.ID)+" "+string(id)] = ""
			}
		}
		for group := range o.LeadingGroupsFromName("") { // also deleted ones through which somebody is led
			if team, made := o.Rules().TeamOf(group); made {
				m.teams[organization+string(team)] = group.DisplayName + o.ReferenceID(directory.OfTeam, string(team))
			}
		}
		for team := range o.KeptTeamsFromName("") {
			if _, made := m.teams[organization+string(team.ID)]; !made {
				m.teams[organization+string(team.ID)] = team.Name + o.ReferenceID(directory.OfTeam, string(team.ID))
			}
		}
		for user := range o.AllUsers() {
			access := o.Access(user, 0) // what has ended counts until it is swept
			m.people[organization+string(user.ID)] = recordOf(user, o.Phone(user.Number)) + o.ReferenceID(directory.OfUser, string(user.ID)) +
				" | " + rolesOf(access.Role, access.Roles)
			for _, team := range access.Teams {
				m.places[organization+string(team.ID)+" "+string(user.ID)] = string(team.Role)
			}
		}
	}
	return m
}

func (m *mirror) differs(want *mirror) string {
	for i, pair := range [][2]map[string]string{{m.people, want.people}, {m.groups, want.groups}, {m.members, want.members}, {m.teams, want.teams}, {m.places, want.places}, {m.connections, want.connections}} {
		what := [...]string{"person", "group", "member", "team", "place", "connection"}[i]
		for _, key := range slices.Sorted(maps.Keys(pair[1])) {
			if got, there := pair[0][key]; !there || got != pair[1][key] {
				return fmt.Sprintf("%s %q is %q (there: %v), want %q", what, key, got, there, pair[1][key])
			}
		}
		for _, key := range slices.Sorted(maps.Keys(pair[0])) {
			if _, there := pair[1][key]; !there {
				return fmt.Sprintf("%s %q is there and should not be", what, key)
			}
		}
	}
	return ""
}

// A consumer that believes the feed knows at every moment what the region knows, also when snapshots are restored in between.
func TestFeed_isTheState(t *testing.T) {
	for seed := range uint64(12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			f, w, m := newFSM(t), newWorld(seed), newMirror()
			w.level = []uint64{command.FifthLevel, command.MaxLevel}[seed%2]
			for i := range 400 {
				data, commands := w.entry(f.View())
				apply(t, f, uint64(i+1), data)
				if f.View().Level() < command.FifthLevel {
					continue
				}
				if m.at.Seq == 0 { // a snapshot to start from
					m = snapshotOfView(f.View())
					m.at = directory.EventPosition{Seq: f.View().Seq(), Ordinal: 1 << 31}
					continue
				}
				if w.IntN(40) == 0 {
					f = reborn(t, f)
				}
				m.follow(t, f.View())
				if differs := m.differs(snapshotOfView(f.View())); differs != "" {
					var kinds []string
					for _, c := range commands {
						kinds = append(kinds, c.Payload.Kind().String())
					}
					t.Fatalf("after entry %d (%s): %s", i, strings.Join(kinds, ", "), differs)
				}
				if err := f.View().Check(); err != nil {
					t.Fatalf("after entry %d: %v", i, err)
				}
			}
		})
	}
}

func TestFeed_reportsTheTeamOfADeletedGroupWhenRulesChange(t *testing.T) {
	l := newLedger(t)
	l.do("", &command.RaiseLevel{Level: command.TenthLevel})
	l.acme(2)
	l.provider(staff("staff", 2))
	l.provider(&command.DeleteGroup{ID: "staff"})
	loss, _ := newestLoss(l.organization("acme"))
	l.do("acme", &command.RestoreLoss{Loss: loss.Seq, Users: []directory.ResourceID{userID(0)}})
	m := newMirror()
	for _, mode := range []directory.AccessMode{directory.AccessManual, directory.AccessAuto} {
		l.do("acme", &command.PutAccess{ExpectVersion: l.organization("acme").Rules().Settings().Version, Settings: directory.AccessSettings{Mode: mode}})
		m.follow(t, l.fsm.View())
		if differs := m.differs(snapshotOfView(l.fsm.View())); differs != "" {
			t.Errorf("in mode %v: %s", mode, differs)
		}
	}
}

// What random histories seldom come to: places that an owner gives back and takes again, a group that takes another one's place, telephone
// numbers, and people who are erased.
func TestFeed_isTheState_seldom(t *testing.T) {
	l := newLedger(t)
	l.do("", &command.RaiseLevel{Level: command.FifthLevel})
	m := newMirror()
	l.acme(3)
	l.provider(staff("staff", 3))
	l.remove(1)
	loss, _ := newestLoss(l.organization("acme"))
	lost := loss.Seq
	l.phonePolicy(directory.PhonePolicy{MayChange: true})
	people := []directory.ResourceID{userID(1)}
	for _, p := range []command.Payload{
		&command.RestoreLoss{Loss: lost, Users: people},
		&command.DeleteGroup{ID: "staff"}, &command.EndRestored{Loss: lost, Users: people},
		&command.RestoreLoss{Loss: lost, Users: people}, staff("staff-2", 1), &command.EndRestored{Loss: lost, Users: people},
		&command.PutPhone{User: userID(0), Number: ownPhone}, &command.PutPhone{User: userID(0)},
		&command.DeleteUser{ID: userID(2)}, &command.EraseUser{ID: userID(2)},
	} {
		l.provider(p)
		m.follow(t, l.fsm.View())
		if differs := m.differs(snapshotOfView(l.fsm.View())); differs != "" {
			t.Errorf("after %s: %s", p.Kind(), differs)
		}
	}
	told := m.at
	l.do("acme", &command.PutPhone{User: userID(0), Number: ownPhone})
	m.follow(t, l.fsm.View())
	if l.phonePolicy(directory.PhonePolicy{}); !told.Before(m.at) {
		t.Error("nobody hears of a telephone number")
	}
	updated := 0
	for row := range l.fsm.View().Events(m.at) {
		if row.Kind == directory.UserUpdated && row.ID == userID(0) {
			updated++
		}
	}
	if updated != 1 {
		t.Errorf("a number that does not count any more is in %d events", updated)
	}
	for row := range l.fsm.View().Events(directory.EventPosition{}) {
		if row.ID == userID(2) && row.User != nil {
			t.Errorf("%s still has the record of somebody who is erased", row.Kind)
		}
	}
}

// A snapshot for applications needs nothing of what the writer notes: a node that has just started gives the same.
func TestFeed_snapshotAfterRestart(t *testing.T) {
	f, _ := lived(t, 0, 100)
	for restarted := range reborn(t, f).View().Organizations() {
		o, _ := f.View().Organization(restarted.Record().ID)
		if got, want := feed.Snapshot(restarted, 0), feed.Snapshot(o, 0); len(got) != len(want) || len(got) == 0 {
			t.Errorf("%d rows after a restart, %d before", len(got), len(want))
		}
	}
}
