package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestSettledAccess_isRestoredOnlyOnRequest(t *testing.T) {
	loseGroupTwice := func(l restoredLedger) {
		l.setMember("staff", false)
		l.pass(restoredDay)
		l.setMember("staff", true)
		l.setMember("staff", false)
	}
	loseTeam := func(l restoredLedger) { l.changeMappings(unmapTeams) }
	endRestored := func(l restoredLedger) {
		l.mustApply("acme", &command.EndRestored{Loss: l.newestLoss(), Users: firstUser})
	}
	makeManualAndRemove := func(l restoredLedger) {
		loss := l.newestLoss()
		l.mustApply("acme", &command.KeepRestored{Loss: loss, Users: firstUser, Manual: true})
		l.putGrant(command.Grant{Role: directory.RoleAdministrator, Expires: l.now + restoredDay})
		l.pass(restoredDay)
	}
	for name, test := range map[string]struct{ lose, end func(restoredLedger) }{
		"an owner ends a membership":        {loseGroupTwice, endRestored},
		"the provider names the member":     {loseGroupTwice, func(l restoredLedger) { l.setMember("staff", false) }},
		"a membership became manual":        {loseGroupTwice, makeManualAndRemove},
		"an owner ends a grant":             {loseTeam, endRestored},
		"the user is removed from the team": {loseTeam, restoredLedger.dropGrant},
		"a grant became manual":             {loseTeam, makeManualAndRemove},
	} {
		t.Run(name, func(t *testing.T) {
			l := newRestoredLedger(t, levels.V0_44)
			unrelated := l.newestLoss()
			test.lose(l)
			loss := l.newestLoss()
			l.restore(loss)
			l.pass(restoredDay)
			test.end(l)
			l.fsm = cloneViaSnapshot(t, l.fsm)
			for _, each := range slices.Collect(l.organization("acme").Losses()) {
				if each.Seq != unrelated {
					l.restore(each.Seq)
				}
			}
			l.wantRole("")
			l.mustApply("acme", &command.RestoreLoss{Loss: loss, Users: firstUser, IncludeSettled: true})
			l.wantRole(directory.RoleAdministrator)
		})
	}
}

func TestSettledAccess_isOpenIfItIsLostAgain(t *testing.T) {
	l := newRestoredLedger(t, levels.V0_44)
	l.setMember("staff", false)
	l.restore(l.newestLoss())
	l.setMember("staff", false)
	l.setMember("staff", true)
	l.setMember("staff", false)
	l.restore(l.newestLoss())
	l.wantRole(directory.RoleAdministrator)
}

func TestSettledAccess_staysOutOfATeamThatWasDeleted(t *testing.T) {
	l := newRestoredLedger(t, levels.V0_44)
	l.changeMappings(unmapTeams)
	first := l.newestLoss()
	l.restore(first)
	l.pass(restoredDay)
	l.mustApply("acme", &command.DeleteTeam{ID: "pay"})
	l.restore(first)
	l.wantRole("")
	l.restore(l.newestLoss())
	l.wantRole(directory.RoleAdministrator)
}
