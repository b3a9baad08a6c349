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
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/test/tier"
)

// A mirror is an application's copy of a region, built only from the feed. It applies every event without checking it.
type mirror struct {
	at        directory.EventPosition
	users     map[string]string // record and roles, keyed by "organization user"
	groups    map[string]string
	members   map[string]string // keyed by "organization group user"
	teams     map[string]string
	teamRoles map[string]string // role, keyed by "organization team user"

	connections map[string]string
}

func newMirror() *mirror {
	return &mirror{
		users: map[string]string{}, groups: map[string]string{}, members: map[string]string{},
		teams: map[string]string{}, teamRoles: map[string]string{},
		connections: map[string]string{},
	}
}

// catchUp applies the view's events that the mirror has not seen yet.
func (m *mirror) catchUp(t *testing.T, v *state.View) {
	t.Helper()
	for row := range v.Feed().After(m.at) {
		for i := range uint32(row.EventCount()) {
			at := directory.EventPosition{Seq: row.Seq, Ordinal: row.Ordinal + i}
			if !m.at.Before(at) {
				continue
			}
			m.at = at
			memberID := ""
			if len(row.People) > 0 {
				o, ok := v.Organization(row.Organization)
				id, known := directory.ResourceID(""), false
				if ok {
					id, _, known = o.IDsByNumber(row.People[i])
				}
				if ok && !known {
					t.Fatalf("%s at %+v refers to the unknown number %d", row.Kind, at, row.People[i])
				}
				memberID = string(id)
			}
			m.apply(row, memberID)
		}
	}
}

func (m *mirror) apply(row *directory.EventRow, memberID string) {
	organization, id := string(row.Organization)+" ", string(row.ID)
	switch row.Kind {
	case directory.UserCreated, directory.UserRestored, directory.UserUpdated, directory.UserActivated,
		directory.UserDeactivated:
		roles := m.users[organization+id]
		if _, after, known := strings.Cut(roles, " | "); known {
			roles = after
		}
		m.users[organization+id] = "erased | " + roles
		if row.User != nil {
			m.users[organization+id] = formatMirrorUser(row.User, row.Phone) + row.Reference + " | " + roles
		}
	case directory.UserDeleted, directory.UserErased:
		delete(m.users, organization+id)
	case directory.RoleChanged:
		record, _, _ := strings.Cut(m.users[organization+memberID], " | ")
		m.users[organization+memberID] = record + " | " + formatMirrorRoles(row.Role, row.Roles)
	case directory.GroupCreated, directory.GroupUpdated:
		m.groups[organization+id] = row.Name
	case directory.GroupDeleted:
		delete(m.groups, organization+id)
	case directory.GroupMemberAdded:
		m.members[organization+id+" "+memberID] = ""
	case directory.GroupMemberRemoved:
		delete(m.members, organization+id+" "+memberID)
	case directory.TeamCreated, directory.TeamUpdated:
		m.teams[organization+id] = row.Name + row.Reference
	case directory.TeamDeleted:
		delete(m.teams, organization+id)
	case directory.TeamMemberAdded, directory.TeamMemberChanged:
		m.teamRoles[organization+id+" "+memberID] = string(row.Role)
	case directory.TeamMemberRemoved:
		delete(m.teamRoles, organization+id+" "+memberID)
	case directory.ConnectionCreated, directory.ConnectionUpdated:
		m.connections[organization+id] = fmt.Sprint(row.Name, " ", !row.Suspended)
	case directory.ConnectionDeleted:
		delete(m.connections, organization+id)
	case directory.OrganizationDeleted:
		for _, records := range []map[string]string{m.users, m.groups, m.members, m.teams, m.teamRoles, m.connections} {
			maps.DeleteFunc(records, func(key, _ string) bool { return strings.HasPrefix(key, organization) })
		}
	}
}

func formatMirrorUser(u *directory.User, phone *directory.Phone) string {
	if phone == nil {
		phone = new(directory.Phone)
	}
	return fmt.Sprint(u.UserName, " ", u.Active, " ", u.Version, " ", phone.Own, phone.Confirmed)
}

func formatMirrorRoles(role directory.RoleID, more []directory.RoleID) string {
	if role == "" {
		return ""
	}
	return fmt.Sprint(role, more)
}

// mirrorFromView builds the expected mirror directly from a view.
func mirrorFromView(v *state.View) *mirror {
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
		for group := range o.EffectiveGroupsStartingAt("") { // includes deleted groups whose memberships an owner has restored
			if team, ok := o.Rules().AutoTeamOf(group); ok {
				m.teams[organization+string(team)] = group.DisplayName + o.ReferenceID(directory.ReferenceTeam, string(team))
			}
		}
		for team := range o.StoredTeamsStartingAt("") {
			if _, fromGroup := m.teams[organization+string(team.ID)]; !fromGroup {
				m.teams[organization+string(team.ID)] = team.Name + o.ReferenceID(directory.ReferenceTeam, string(team.ID))
			}
		}
		for user := range o.AllUsers() {
			access := o.DeriveAccess(user, 0) // expired grants still apply until the ledger removes them
			if absence, _ := o.Absence(user.ID); v.Level() >= levels.V0_43 && o.HasAskedAbsence(user.ID) && absence.Blocked == nil {
				user = new(*user)
				user.UserName = absence.Former.UserName
			}
			m.users[organization+string(user.ID)] = formatMirrorUser(user, o.Phone(user.Number)) +
				o.ReferenceID(directory.ReferenceUser, string(user.ID)) +
				" | " + formatMirrorRoles(access.Role, access.Roles)
			for _, team := range access.Teams {
				m.teamRoles[organization+string(team.ID)+" "+string(user.ID)] = string(team.Role)
			}
		}
	}
	return m
}

func (m *mirror) diff(want *mirror) string {
	for i, pair := range [][2]map[string]string{
		{m.users, want.users}, {m.groups, want.groups}, {m.members, want.members}, {m.teams, want.teams},
		{m.teamRoles, want.teamRoles}, {m.connections, want.connections},
	} {
		if maps.Equal(pair[0], pair[1]) {
			continue
		}
		kind := [...]string{"person", "group", "member", "team", "team member", "connection"}[i]
		for _, key := range slices.Sorted(maps.Keys(pair[1])) {
			if got, ok := pair[0][key]; !ok || got != pair[1][key] {
				return fmt.Sprintf("%s %q is %q (exists: %v), want %q", kind, key, got, ok, pair[1][key])
			}
		}
		for _, key := range slices.Sorted(maps.Keys(pair[0])) {
			if _, ok := pair[1][key]; !ok {
				return fmt.Sprintf("unexpected %s %q", kind, key)
			}
		}
	}
	return ""
}

// After every entry, a consumer of the feed has the same data as the region. This holds even if snapshots are restored
// between entries.
func TestFeed_reproducesState(t *testing.T) {
	t.Parallel()
	for seed := range tier.Count[uint64](2, 12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			f := newFSM(t)
			gen := newGenerator(seed)
			m := newMirror()
			gen.level = []uint64{levels.V0_5, levels.Max}[seed%2]
			for i := range tier.Count(150, 400) {
				data, commands := gen.nextEntry(f.View())
				apply(t, f, uint64(i+1), data)
				if f.View().Level() < levels.V0_5 {
					continue
				}
				if m.at.Seq == 0 { // start from a snapshot
					m = mirrorFromView(f.View())
					m.at = directory.EventPosition{Seq: f.View().Seq(), Ordinal: 1 << 31}
					continue
				}
				if gen.IntN(40) == 0 {
					f = cloneViaSnapshot(t, f)
				}
				m.catchUp(t, f.View())
				if diff := m.diff(mirrorFromView(f.View())); diff != "" {
					var kinds []string
					for _, c := range commands {
						kinds = append(kinds, c.Payload.Kind().String())
					}
					t.Fatalf("after entry %d (%s): %s", i, strings.Join(kinds, ", "), diff)
				}
				if err := f.View().Check(); err != nil {
					t.Fatalf("after entry %d: %v", i, err)
				}
			}
		})
	}
}

func TestFeed_handlesMappingChangeAfterGroupDeletion(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.withAcme(2)
	l.applyAsProvider(createStaffGroupCommand("staff", 2))
	l.applyAsProvider(&command.DeleteGroup{ID: "staff"})
	loss, _ := newestLoss(l.organization("acme"))
	l.mustApply("acme", &command.RestoreLoss{Loss: loss.Seq, Users: []directory.ResourceID{userID(0)}})
	m := newMirror()
	for _, mode := range []directory.AccessMode{directory.AccessManual, directory.AccessAuto} {
		l.mustApply("acme", &command.PutAccess{
			ExpectVersion: l.organization("acme").Rules().Settings().Version, Settings: directory.AccessSettings{Mode: mode},
		})
		m.catchUp(t, l.fsm.View())
		if diff := m.diff(mirrorFromView(l.fsm.View())); diff != "" {
			t.Errorf("in mode %v: %s", mode, diff)
		}
	}
}

// This test covers cases that random command sequences rarely produce:
//   - memberships that an owner restores and then removes
//   - a group that replaces a deleted group
//   - phone numbers
//   - erased users
func TestFeed_reproducesStateInRareCases(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	m := newMirror()
	l.withAcme(3)
	l.applyAsProvider(createStaffGroupCommand("staff", 3))
	l.removeFromStaff(1)
	loss, _ := newestLoss(l.organization("acme"))
	lost := loss.Seq
	l.setPhonePolicy(directory.PhonePolicy{MayChange: true})
	people := []directory.ResourceID{userID(1)}
	for _, p := range []command.Payload{
		&command.RestoreLoss{Loss: lost, Users: people},
		&command.DeleteGroup{ID: "staff"}, &command.EndRestored{Loss: lost, Users: people},
		&command.RestoreLoss{Loss: lost, Users: people}, createStaffGroupCommand("staff-2", 1),
		&command.EndRestored{Loss: lost, Users: people},
		&command.PutPhone{User: userID(0), Number: ownPhone}, &command.PutPhone{User: userID(0)},
		&command.DeleteUser{ID: userID(2)}, &command.EraseUser{ID: userID(2)},
	} {
		l.applyAsProvider(p)
		m.catchUp(t, l.fsm.View())
		if diff := m.diff(mirrorFromView(l.fsm.View())); diff != "" {
			t.Errorf("after %s: %s", p.Kind(), diff)
		}
	}
	before := m.at
	l.mustApply("acme", &command.PutPhone{User: userID(0), Number: ownPhone})
	m.catchUp(t, l.fsm.View())
	if l.setPhonePolicy(directory.PhonePolicy{}); !before.Before(m.at) {
		t.Error("setting a phone number produced no event")
	}
	updated := 0
	for row := range l.fsm.View().Feed().After(m.at) {
		if row.Kind == directory.UserUpdated && row.ID == userID(0) {
			updated++
		}
	}
	if updated != 1 {
		t.Errorf("got %d events for a phone number that no longer applies, want 1", updated)
	}
	for row := range l.fsm.View().Feed().After(directory.EventPosition{}) {
		if row.ID == userID(2) && row.User != nil {
			t.Errorf("%s still contains the record of an erased user", row.Kind)
		}
	}
}

// A restarted node returns the same feed snapshot, because the snapshot does not depend on the writer's in-memory
// change tracking.
func TestFeed_snapshotIsUnchangedAfterRestart(t *testing.T) {
	f, _ := newRandomRegion(t, 0, 100)
	for restarted := range cloneViaSnapshot(t, f).View().Organizations() {
		o, _ := f.View().Organization(restarted.Record().ID)
		if got, want := feed.SnapshotEvents(restarted, levels.Max, 0), feed.SnapshotEvents(o, levels.Max, 0); len(got) != len(want) || len(got) == 0 {
			t.Errorf("%d rows after a restart, %d before", len(got), len(want))
		}
	}
}
