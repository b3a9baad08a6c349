package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func newRestrictedLedger(t *testing.T, expires directory.Time) restoredLedger {
	l := newRestoredLedger(t, levels.V0_44)
	if expires != 0 {
		expires += l.now
	}
	l.putGrant(command.Grant{Override: true, Role: directory.RoleMember, Expires: expires})
	return l
}

func (l restoredLedger) dropOverride() {
	l.mustApply("acme", &command.ChangeGrants{Drop: []command.Grant{{User: userID(0), Team: "pay", Override: true}}})
}

func TestOverrideToMember_staysWhileTheUserIsOutOfTheTeam(t *testing.T) {
	for name, leaveAndReturn := range map[string]func(restoredLedger){
		"the group is emptied": func(l restoredLedger) {
			l.setMember("staff", false)
			l.pass(100 * restoredDay)
			l.wantRole("")
			l.setMember("staff", true)
		},
		"the group is created again": func(l restoredLedger) {
			l.applyAsProvider(&command.DeleteGroup{ID: "staff"})
			l.wantRole("")
			l.applyAsProvider(createStaffGroupCommand("staff-2", 3))
		},
		"the mappings change": func(l restoredLedger) {
			l.changeMappings(unmapTeams)
			l.setMember("other", true)
			l.wantRole("")
			l.mapGroups(nil)
		},
		"restored access expires": func(l restoredLedger) {
			l.setMember("staff", false)
			l.restore(l.newestLoss())
			l.pass(30 * restoredDay)
			l.wantRole("")
			l.setMember("staff", true)
		},
		"a manual membership agrees, and expires": func(l restoredLedger) {
			l.setMember("staff", false)
			l.putGrant(command.Grant{Role: directory.RoleMember, Expires: l.now + restoredDay})
			l.pass(restoredDay)
			l.wantRole("")
			l.setMember("staff", true)
		},
		"the user is deleted": func(l restoredLedger) {
			l.setMember("staff", false)
			l.applyAsProvider(&command.DeleteUser{ID: userID(0)})
			l.mustApply("acme", &command.RestoreUser{ID: userID(0)})
			l.wantRole("")
			l.setMember("staff", true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newRestrictedLedger(t, 0)
			leaveAndReturn(l)
			l.wantRole(directory.RoleMember)
		})
	}
}

func TestOverrideToMember_endsByRemovalExpiryOrContradiction(t *testing.T) {
	for name, end := range map[string]func(restoredLedger){
		"removal":       restoredLedger.dropOverride,
		"expiry":        func(l restoredLedger) { l.pass(2 * restoredDay) },
		"contradiction": func(l restoredLedger) { l.putGrant(command.Grant{Role: directory.RoleAdministrator}) },
	} {
		for _, isInTeam := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				l := newRestrictedLedger(t, restoredDay)
				l.setMember("staff", isInTeam)
				end(l)
				l.setMember("staff", true)
				l.wantRole(directory.RoleAdministrator)
			})
		}
	}
}

func TestOverrideToMember_returnsWithARestoreOnlyIfThatRaisesTheRole(t *testing.T) {
	for hasReturned, want := range map[bool]directory.RoleID{false: directory.RoleMember, true: directory.RoleAdministrator} {
		l := newRestrictedLedger(t, 0)
		l.setMember("staff", false)
		loss := l.newestLoss()
		l.setMember("staff", hasReturned)
		l.dropOverride()
		l.countTeamsAfterSnapshotRestore(0)
		l.restore(loss)
		l.wantRole(want)
	}
}

func TestOverrideToAdministrator_endsWithTheMembership(t *testing.T) {
	l := newRestoredLedger(t, levels.V0_44)
	l.putGrant(command.Grant{Override: true, Role: directory.RoleAdministrator})
	l.setMember("staff", false)
	l.setMember("other", true)
	l.wantRole(directory.RoleMember)
}
