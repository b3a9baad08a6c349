package fsm

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func newGroupCommand(name string, members ...directory.ResourceID) *command.CreateGroup {
	return &command.CreateGroup{
		ID: directory.ResourceID(name), Source: directory.SourceSCIM, Members: members,
		GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: name},
	}
}

func teamOfGroup(group directory.ResourceID) directory.TeamID {
	return directory.AutomaticTeamID("acme", group)
}

// switchModeCommand returns a command that changes only the mode of acme's mappings.
func (l *ledger) switchModeCommand(mode directory.AccessMode, keepTeams bool) *command.PutAccess {
	settings := *l.organization("acme").Rules().Settings()
	settings.Mode = mode
	return &command.PutAccess{ExpectVersion: settings.Version, Settings: settings, KeepTeams: keepTeams}
}

// wantTeams compares a user's teams, each in the form "name role".
func (l *ledger) wantTeams(user int, want ...string) {
	l.Helper()
	o := l.organization("acme")
	u, _ := o.User(userID(user))
	var got []string
	for _, team := range o.DeriveAccess(u, l.now).Teams {
		got = append(got, team.Name+" "+string(team.Role))
	}
	if err := l.fsm.View().Check(); err != nil || !slices.Equal(got, want) {
		l.Errorf("user %d has the teams %q, want %q: %v", user, got, want, err)
	}
}

func TestKeepTeams_keepsRolesOverridesAndManualMembersOfFilteredTeams(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.mustApply("acme", createUserCommand(2))
	l.mustApply("acme", newGroupCommand("eng-web", userID(0), userID(1)))
	l.mustApply("acme", newGroupCommand("sales", userID(0)))
	l.mustApply("acme", &command.PutAccess{Settings: directory.AccessSettings{
		Auto: directory.AccessRules{Filter: []string{"eng-*"}, TeamRole: directory.RoleAdministrator},
	}})
	team := teamOfGroup("eng-web")
	l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{
		{User: userID(1), Team: team, Role: directory.RoleMember, Override: true},
		{User: userID(2), Team: team, Role: directory.RoleMember},
	}})
	for _, mode := range []directory.AccessMode{directory.AccessManual, directory.AccessAuto, directory.AccessManual} {
		l.mustApply("acme", l.switchModeCommand(mode, mode == directory.AccessManual))
		l.wantTeams(0, "eng-web administrator")
		l.wantTeams(1, "eng-web member")
		l.wantTeams(2, "eng-web member")
		o := l.organization("acme")
		want := []directory.GroupTeam{{Group: "eng-web", Team: team, Role: directory.RoleAdministrator}}
		if got := o.Rules().Settings().Manual.Teams; !slices.Equal(got, want) || o.GrantCount() != 2 {
			t.Errorf("in %s mode, the mappings are %v, and there are %d grants", mode, got, o.GrantCount())
		}
	}
}

func TestKeepTeams_teamFollowsMembersButNotNameOfItsGroup(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.mustApply("acme", newGroupCommand("staff", userID(0)))
	l.mustApply("acme", l.switchModeCommand(directory.AccessManual, true))
	l.mustApply("acme", &command.UpdateGroup{
		ID: "staff", Fields: &newGroupCommand("crew").GroupFields, Mode: command.MembersReplace, Add: []directory.ResourceID{userID(1)},
	})
	l.wantTeams(0)
	l.wantTeams(1, "staff member")

	l.mustApply("acme", l.switchModeCommand(directory.AccessAuto, false))
	l.wantTeams(1, "crew member")
	l.mustApply("acme", l.switchModeCommand(directory.AccessManual, true))
	l.wantTeams(1, "crew member")

	l.mustApply("acme", &command.DeleteGroup{ID: "staff"})
	l.wantTeams(1)
	if !l.organization("acme").CurrentTeam(teamOfGroup("staff")).Exists {
		t.Error("the team was deleted with its group")
	}
}

func TestKeepTeams_teamOutlastsRestoredAccess(t *testing.T) {
	for _, keep := range []bool{true, false} {
		l := newLedgerAt(t, levels.V0_41)
		l.mustApply("acme", newGroupCommand("staff", userID(0)))
		loss := l.mustApply("acme", l.switchModeCommand(directory.AccessManual, keep)).Seq
		if keep {
			unmap := l.switchModeCommand(directory.AccessManual, false)
			unmap.Settings.Manual.Teams = nil
			loss = l.mustApply("acme", unmap).Seq
		}
		l.now += 1_000_000
		users := []directory.ResourceID{userID(0)}
		l.mustApply("acme", &command.RestoreLoss{Loss: loss, Users: users})
		l.wantTeams(0, "staff member")
		l.mustApply("acme", &command.EndRestored{Loss: loss, Users: users})
		l.wantTeams(0)
		if _, stored := l.organization("acme").StoredTeam(teamOfGroup("staff")); stored != keep {
			t.Errorf("kept: %t, but the team exists: %t", keep, stored)
		}
	}
}

func TestKeepTeams_teamKeepsNameThatItLastHadInAutoMode(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.mustApply("acme", newGroupCommand("staff", userID(0)))
	l.mustApply("acme", l.switchModeCommand(directory.AccessManual, true))
	l.mustApply("acme", &command.UpdateGroup{ID: "staff", Fields: &newGroupCommand("crew").GroupFields, Mode: command.MembersDelta})
	l.mustApply("acme", l.switchModeCommand(directory.AccessAuto, false))
	l.mustApply("acme", l.switchModeCommand(directory.AccessManual, false))
	l.wantTeams(0, "crew member")
}

func TestKeepTeams_canBeUndoneAndRedone(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.mustApply("acme", newGroupCommand("staff", userID(0)))
	kept := l.mustApply("acme", l.switchModeCommand(directory.AccessManual, true))
	settings := *l.organization("acme").Rules().Settings()
	undone := l.mustApply("acme", &command.PutAccess{ExpectVersion: kept.Version})
	if n := l.organization("acme").StoredTeamCount(); n != 0 {
		t.Errorf("%d teams would outlast their groups", n)
	}
	l.mustApply("acme", &command.PutAccess{ExpectVersion: undone.Version, Settings: settings})
	l.wantTeams(0, "staff member")
}

func TestPutAccess_rejectsMappingToDerivedTeamBeforeV0_41(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	l.mustApply("acme", newGroupCommand("staff"))
	p := l.switchModeCommand(directory.AccessManual, false)
	p.Settings.Manual.Teams = []directory.GroupTeam{{Group: "staff", Team: teamOfGroup("staff"), Role: directory.RoleMember}}
	l.mustReject("acme", p, directory.KindInvalid)
}

func TestKeepTeams_respectsLimitsOnTeamsAndMappings(t *testing.T) {
	l := newLedgerAt(t, levels.V0_41)
	l.mustApply("acme", &command.PutTeam{ID: "own", TeamFields: directory.TeamFields{Name: "own"}, NameKey: "own"})
	var groups []command.Command
	for i := range directory.MaxTeams {
		groups = append(groups, l.newCommand("acme", newGroupCommand(fmt.Sprint("group ", i))))
	}
	l.send(groups...)
	l.mustReject("acme", l.switchModeCommand(directory.AccessManual, true), directory.KindTooLarge)

	l.mustApply("acme", &command.DeleteTeam{ID: "own"})
	extra := l.switchModeCommand(directory.AccessManual, true)
	extra.Settings.Manual.Teams = []directory.GroupTeam{{Group: "group 0", Team: teamOfGroup("group 1"), Role: directory.RoleMember}}
	l.mustReject("acme", extra, directory.KindTooLarge)
	l.mustApply("acme", l.switchModeCommand(directory.AccessManual, true))
}

func TestKeepTeams_usesPreparationAndKeepsGroupThatArrivesAfterIt(t *testing.T) {
	l := newLedgerAt(t, levels.Max)
	l.mustApply("acme", newGroupCommand("staff", userID(0)))
	tw := twins{t, l.fsm, cloneViaSnapshot(t, l.fsm)}
	change := tw.newCommand("acme", l.switchModeCommand(directory.AccessManual, true))
	l.fsm.Prepare(&change)
	tw.applyCommand(tw.newCommand("acme", newGroupCommand("late", userID(1))))
	tw.applyCommand(change)
	l.wantTeams(1, "late member")
	if l.fsm.PreparedCount() != 1 {
		t.Error("the preparation was not used")
	}
}

func TestPutAccess_lossNamesGroupEvenIfTeamRecordIsDeleted(t *testing.T) {
	for level, want := range map[uint64]directory.LossCause{levels.V0_41: directory.LossRules, levels.V0_42: directory.LossMapping} {
		l := newLedgerAt(t, level)
		l.mustApply("acme", newGroupCommand("eng", userID(0)))
		l.mustApply("acme", newGroupCommand("sales", userID(1)))
		manual := l.mustApply("acme", &command.PutAccess{Settings: directory.AccessSettings{
			Mode:   directory.AccessManual,
			Manual: directory.AccessRules{Teams: []directory.GroupTeam{{Group: "sales", Team: teamOfGroup("eng"), Role: directory.RoleMember}}},
		}})
		l.mustApply("acme", &command.PutAccess{ExpectVersion: manual.Version})
		o := l.organization("acme")
		steps := slices.Collect(o.LossSteps(manual.Version))
		if last := steps[len(steps)-1]; last.Team != teamOfGroup("eng") || last.Cause != want || o.StoredTeamCount() != 0 {
			t.Errorf("at level %d, the last step is %+v, and %d teams are stored", level, last, o.StoredTeamCount())
		}
	}
}
