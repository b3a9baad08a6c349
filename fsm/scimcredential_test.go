package fsm

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// playCredentialStory applies steps such as "use a". The tokens a, b and c exist from the start. It returns the reported tokens.
func (l *ledger) playCredentialStory(steps string) string {
	l.mustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", SCIM: directory.SCIMActive}})
	for _, id := range []string{"a", "b", "c"} {
		l.mustApply("acme", bearerTokenCommand(directory.TokenID(id), int(id[0])))
	}
	for step := range strings.SplitSeq(steps, ", ") {
		l.now += 1_000_000
		switch verb, id, _ := strings.Cut(step, " "); verb {
		case "use":
			l.mustApply("", &command.TouchTokens{Uses: []command.TokenUse{{Organization: "acme", ID: directory.TokenID(id), At: l.now}}})
		case "revoke":
			l.mustApply("acme", &command.RevokeToken{ID: directory.TokenID(id)})
		case "reject":
			l.recordRejection(testHash(int(id[0])))
		case "mark":
			l.mustApply("acme", &command.MarkCredentialRetired{ID: id})
		case "wait":
			l.now += directory.RotationGrace
		}
	}
	l.assertConsistent()
	var reported []string
	for c := range l.organization("acme").RetiredCredentials() {
		if l.organization("acme").IsReported(c) {
			reported = append(reported, c.ID)
		}
	}
	slices.Sort(reported)
	return strings.Join(reported, " ")
}

func TestRetiredCredential_isReportedUntilAnotherTakesItsPlace(t *testing.T) {
	for name, test := range map[string]struct {
		level           uint64
		steps, reported string
		emails          int
	}{
		"rotation":                    {levels.V0_42, "use a, use b, revoke a, use b", "", 0},
		"rotation with a gap":         {levels.V0_42, "use a, revoke a, reject a, use b", "", 1},
		"stray request after a gap":   {levels.V0_42, "use a, revoke a, use b, reject a", "", 0},
		"still sent after a rotation": {levels.V0_42, "use a, revoke a, use b, reject a, wait, reject a, use b", "a", 1},
		"older of two providers":      {levels.V0_42, "use a, use b, revoke a, reject a, use b", "a", 1},
		"newer of two providers":      {levels.V0_42, "use a, use b, revoke b, reject b, use a, reject b, use a", "b", 1},
		"both providers":              {levels.V0_42, "use a, use b, revoke a, revoke b, reject a, reject b", "a b", 2},
		"other provider rotates":      {levels.V0_42, "use a, use b, revoke a, reject a, use c, wait, reject a", "a", 1},
		"repaired":                    {levels.V0_42, "use a, use b, revoke b, reject b, wait, reject b, use c", "", 1},
		"marked":                      {levels.V0_42, "use a, revoke a, reject a, mark a, reject a", "", 1},
		"marked beforehand":           {levels.V0_42, "use a, revoke a, mark a, mark a, wait, reject a", "", 0},
		"during an upgrade":           {levels.V0_41, "use a, revoke a, reject a", "a", 1},
		"resolved during an upgrade":  {levels.V0_41, "use a, use b, revoke b, reject b, use a", "", 1},
	} {
		l := newLedger(t)
		l.mustApply("", &command.RaiseLevel{Level: test.level})
		reported := l.playCredentialStory(test.steps)
		emails := strings.Count(l.formatMessages(directory.MessageRetiredCredential), "bearer_token")
		if reported != test.reported || emails != test.emails {
			t.Errorf("%s: %q is reported with %d emails, want %q with %d", name, reported, emails, test.reported, test.emails)
		}
	}
}

func TestRetiredCredential_staysResolvedAfterUpgrade(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	l.playCredentialStory("use a, revoke a, reject a, use b")
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_42})
	if c, _ := l.organization("acme").RetiredCredentialByID("a"); l.organization("acme").IsReported(c) {
		t.Error("the upgrade brought the report back")
	}
}

func TestMarkCredentialRetired_revokesNothing(t *testing.T) {
	l := newLedgerAt(t, levels.V0_42)
	l.mustApply("acme", bearerTokenCommand("a", 1))
	l.mustReject("acme", &command.MarkCredentialRetired{ID: "a"}, directory.KindConflict)
	l.mustReject("acme", &command.MarkCredentialRetired{ID: "unknown"}, directory.KindNotFound)
	l.mustApply("acme", &command.CreateSCIMClient{ID: "client", Name: "Okta", SecretHash: testHash(3)})
	l.mustApply("acme", tokenPairCommand(5))
	l.mustApply("acme", &command.RevokeToken{ID: "refresh-5"})
	l.mustApply("acme", &command.MarkCredentialRetired{ID: "client"})
	_, exists := l.organization("acme").SCIMClient("client")
	if c, _ := l.organization("acme").RetiredCredentialByID("refresh-5"); !exists || !c.IsMarked {
		t.Errorf("the client exists: %t, its refresh token: %+v", exists, c)
	}
}

func TestSyncLog_recordsChangedMembersFromV0_42(t *testing.T) {
	for level, want := range map[uint64][3]int{levels.V0_41: {}, levels.V0_42: {149, directory.MaxSyncMembers, 1}} {
		l := newLedgerAt(t, level)
		var ids []directory.ResourceID
		for n := range 151 {
			name := "u" + strconv.Itoa(n)
			ids = append(ids, directory.ResourceID(name))
			l.mustApply("acme", &command.CreateUser{
				ID: ids[n], Source: directory.SourceSCIM, UserFields: command.UserFields{UserName: name, UserNameKey: name, Attributes: "{}"},
			})
		}
		l.mustApply("acme", &command.CreateGroup{
			ID: "it", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "IT", DisplayNameKey: "it"}, Members: ids[:2],
		})
		l.applyWithNote(&command.UpdateGroup{ID: "it", Mode: command.MembersReplace, Add: ids[1:]}, directory.SyncNote{Method: directory.SyncPut})
		l.assertConsistent()
		row := l.syncLog()[0]
		if got := [3]int{int(row.Added.Count), len(row.Added.First), len(row.Removed.First)}; got != want {
			t.Errorf("level %d: added, identified and removed are %v, want %v", level, got, want)
		}
	}
}
