package cli

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

func (s *shell) assertImportedRole(referenceID string, want directory.RoleID) {
	s.t.Helper()
	o, user := s.importedUser("acme", referenceID)
	if got := o.DeriveAccess(user, s.ledgerView().Timestamp()).Role; got != want {
		s.t.Errorf("%s has the role %s, want %s", user.UserName, got, want)
	}
}

func TestImport_givesBackLostAccessOnlyOnRequest(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	args := []string{
		writeFile(t, "t.csv", "id,email,role,teams\n1,ann@acme.example,admin,Sales\n2,bob@acme.example,,Sales;Support\n"), "--organization", "acme",
	}
	s.runImport(0, args...)
	o, ann := s.importedUser("acme", "1")
	var sales directory.TeamID
	for team := range o.StoredTeamsStartingAt("sales") {
		sales = team.ID
		break
	}
	s.ledger.MustApply(o.Record().ID, &command.ChangeGrants{Drop: []command.Grant{
		{User: ann.ID, Role: directory.RoleAdministrator}, {User: ann.ID, Team: sales, Role: directory.RoleMember},
	}})
	s.run("team", "delete", "acme", "Support", "--yes")

	report := s.runImport(1, args...)
	report.assertFinding(t, "t.csv:2", "skipped the role administrator because the user has lost it")
	report.assertFinding(t, "t.csv:2", `team "Sales" because the user has lost it`)
	report.assertFinding(t, "t.csv:3", `team "Support" because the user has lost it`)
	s.assertImportedRole("1", directory.RoleMember)
	s.assertTeamMembers("acme", "Sales", "bob@acme.example member")
	s.assertTeamMembers("acme", "Support")

	s.runImport(0, writeFile(t, "t.csv", "id,email,teams\n1,ann@acme.example,Finance\n"), "--organization", "acme")
	s.assertTeamMembers("acme", "Finance", "ann@acme.example member")

	s.runImport(0, append(args, "--regrant")...)
	s.assertImportedRole("1", directory.RoleAdministrator)
	s.assertTeamMembers("acme", "Support", "bob@acme.example member")
}

func TestImport_asksBeforeGrantingOnceLossesMayBeForgotten(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	args := []string{writeFile(t, "t.csv", "id,email,role\n1,ann@acme.example,admin\n2,bob@acme.example,admin\n"), "--organization", "acme"}
	s.runImport(0, args...)
	o, ann := s.importedUser("acme", "1")
	s.ledger.MustApply(o.Record().ID, &command.ChangeGrants{Drop: []command.Grant{{User: ann.ID, Role: directory.RoleAdministrator}}})
	s.ledger.Advance(31 * 24 * time.Hour)
	_, bob := s.importedUser("acme", "2")
	// A new loss sweeps the expired ones.
	s.ledger.MustApply(o.Record().ID, &command.ChangeGrants{Drop: []command.Grant{{User: bob.ID, Role: directory.RoleAdministrator}}})

	s.runImport(1, args...).assertFinding(t, "t.csv:2", "no longer knows")
	s.assertImportedRole("1", directory.RoleMember)
	s.runImport(0, append(args, "--regrant")...)
	s.assertImportedRole("1", directory.RoleAdministrator)
}

func TestImport_failsWhileALeaverIsActive(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	table := func(content string) []string {
		return []string{writeFile(t, "t.csv", content), "--organization", "acme"}
	}
	s.runImport(0, table("id,email\n1,ann@acme.example\n")...)
	leavers := []string{
		"id,email,active\n1,ann@acme.example,false\n", "email,deleted\nann@acme.example,true\n", "organization,id,active\nacme,1,false\n",
	}
	for _, content := range leavers {
		s.runImport(1, table(content)...).assertFinding(t, "t.csv:2", "an import deactivates nobody")
	}
	// The source has deleted an earlier record with Ann's address.
	s.runImport(0, table("id,email,deleted\n0,ann@acme.example,true\n")...)
	s.runImport(0, table("email,deleted\nann@acme.example,true\nann@acme.example,false\n")...)

	s.run("user", "update", "acme", "ann@acme.example", "--active", "false")
	for _, content := range leavers {
		s.runImport(0, table(content)...)
	}
}

func TestImport_matchesAnOrganizationByItsNameOnlyOnRequest(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "mallory", "--name", "Globex Inc.")
	file := writeFile(t, "t.csv", "organization,id,email\nGlobex Inc.,1,hank@globex.example\nInitech Inc.,2,peter@initech.example\n")
	for range 2 {
		s.runImport(1, file, "--create-organizations").assertFinding(t, "t.csv:2", "only by its name")
		s.importedUser("initech-inc", "2")
	}
	if o, _ := s.ledgerView().OrganizationBySlug("mallory"); o.UserCount(directory.SourceInvited) > 0 {
		t.Error("the organization has got another one's user")
	}
	s.runImport(0, file, "--trust-names")
	s.importedUser("mallory", "1")
}

func TestImport_rejectsADisabledOrganizationThatIsNotSuspended(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	file := writeFile(t, "realm.json", `{"realm":"saas","users":[{"id":"1","username":"ann","email":"ann@acme.example","enabled":true}],
		"organizations":[{"id":"o1","alias":"acme","enabled":false,"members":[{"username":"ann"}]}]}`)
	report := s.runImport(1, file)
	report.assertFinding(t, "realm.json", "disabled in the source")
	report.assertCounts(t, "people", map[string]int{"refused": 1})
}

func TestImport_revokedTokenStaysRevokedAfterAMove(t *testing.T) {
	t.Parallel()
	s, eu := newShell(t), newOtherCluster(t, 1)
	s.run("org", "create", "acme")
	args := []string{"--scim-token-file", writeFile(t, "token", "old-token-of-acme"), "--organization", "acme"}
	s.runImport(0, args...)
	hash := seal.HashToken("old-token-of-acme")
	token, _ := s.ledgerView().TokenByHash(hash)
	s.run("token", "revoke", "acme", string(token.ID), "--yes")
	move := []string{"org", "move", "acme", "--to-url", eu.url, "--to-token-file", eu.tokenFile}
	s.assertError(1, "Ask an owner to give consent", move...)
	s.consentToMove("eu")
	s.run(move...)

	eu.runImport(1, args...).assertFinding(t, "--organization", "whether this token was revoked")
	if _, isValid := eu.ledgerView().TokenByHash(hash); isValid {
		t.Error("the revoked token is valid")
	}
}

func TestImport_repeatsAnUnchangedFileAfterLossesAreForgotten(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	file := writeFile(t, "t.csv", "organization,id,email,active,role,team,team_role\nAcme,1,ann@acme.example,true,admin,Sales,admin\n"+
		"Acme,2,bob@acme.example,false,admin,Sales,\nAcme,3,cy@acme.example,true,admin,Sales,\n")
	s.runImport(0, file, "--create-organizations")
	o, ann := s.importedUser("acme", "1")
	s.ledger.MustApply(o.Record().ID, &command.ChangeGrants{Put: []command.Grant{{User: ann.ID, Role: directory.RoleOwner}}})
	s.run("user", "update", "acme", "cy@acme.example", "--active", "false")
	s.ledger.Advance(31 * 24 * time.Hour)
	s.runImport(0, file, "--create-organizations").assertCounts(t, "people", map[string]int{"unchanged": 3})
}

func TestImport_namesAWayToStopALeaverWhomSCIMManages(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "t.csv", "id,email\n1,ann@acme.example\n"), "--organization", "acme")
	args := []string{writeFile(t, "t.csv", "id,scim_id,email,active\n1,7,ann@acme.example,false\n"), "--organization", "acme"}
	s.runImport(1, args...).assertFinding(t, "t.csv:2", "domicile user block")
	s.assertError(1, "managed by SCIM", "user", "update", "acme", "ann@acme.example", "--active", "false")
	s.run("user", "block", "acme", "ann@acme.example")
	s.runImport(0, args...)
}
