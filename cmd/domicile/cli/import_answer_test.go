package cli

import (
	"slices"
	"strings"
	"testing"

	"domicile/admin/importer/importfile"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func (r importResult) assertInDoubt(t *testing.T, where, candidate string) {
	t.Helper()
	if !slices.ContainsFunc(r.Findings, func(f importfile.Finding) bool {
		return f.Location == where && f.Refused && f.InDoubt && strings.Contains(f.Reason, candidate) && strings.Contains(f.Reason, "same_as")
	}) {
		t.Errorf("%s is not in doubt with the candidate %s: %+v", where, candidate, r.Findings)
	}
}

// newShellWithRenamedUser returns a shell in which ann@ has become ann.lee@, and Ann's user ID.
func newShellWithRenamedUser(t *testing.T) (*shell, string) {
	s := newShell(t)
	s.run("org", "create", "acme")
	s.importTable(0, "email,team ann@, bob@,Sales")
	s.run("user", "update", "acme", "ann@acme.example", "--email", "ann.lee@acme.example")
	return s, s.getUser("acme", "ann.lee@acme.example").ID
}

func TestImport_rowInDoubtChangesNothing(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.importTable(0, "email,team,ACCOUNT ann@,,SAML,a old@,Sales,SAML,b")
	s.run("user", "update", "acme", "old@acme.example", "--email", "bob@acme.example")
	before := s.ledgerView().Seq()
	report := s.importTable(1, "id,email,role,team,ACCOUNT 1,ann@,owner,Sales,SAML,x 2,old@,owner,Sales,SAML,y")
	report.assertInDoubt(t, "t.csv:2", s.getUser("acme", "ann@acme.example").ID)
	report.assertInDoubt(t, "t.csv:3", s.getUser("acme", "bob@acme.example").ID)
	if after := s.ledgerView().Seq(); after != before {
		t.Errorf("the import wrote %d commands", after-before)
	}
	out, _, _ := s.runRaw("", "import", writeFile(t, "t.csv", "email\nold@acme.example\n"), "--organization", "acme",
		"--url", s.url, "--token-file", s.tokenFile)
	if !strings.Contains(out, "in doubt") || !strings.Contains(out, "bob@acme.example") {
		t.Errorf("the report is:\n%s", out)
	}
}

func TestImport_sameAsGivesTheRowToAUser(t *testing.T) {
	t.Parallel()
	s, ann := newShellWithRenamedUser(t)
	s.importTable(1, "id,email,team 1,ann@,Sales").assertInDoubt(t, "t.csv:2", ann)
	answered := []string{"id,email,team 1,ann@,Sales", "id,same_as 1," + ann} // The answer may be in a file of its own.
	s.importTable(0, answered...).assertCounts(t, "people", map[string]int{"completed": 1})
	s.importTable(0, answered...).assertCounts(t, "people", map[string]int{"unchanged": 1})
	s.assertTeamMembers("acme", "Sales", "ann.lee@acme.example member", "bob@acme.example member")
	if _, user := s.importedUser("acme", "1"); string(user.ID) != ann {
		t.Errorf("the reference ID went to %s", user.UserName)
	}
}

func TestImport_tableAnswersARowOfAKeycloakExport(t *testing.T) {
	t.Parallel()
	r := newRealmFixture(t)
	r.provisionUser("acme", "ann", "ann@acme.example")
	ann := r.getUser("acme", "ann").ID
	export := r.writeRealmExport("s3cret",
		`{"id":"1","username":"ann","enabled":true,"federatedIdentities":[{"identityProvider":"idp","userId":"sub-ann"}]}`)
	r.runImport(1, export...).assertInDoubt(t, "realm.json:#1", ann)
	r.runImport(0, append(export, writeFile(t, "t.csv", "id,same_as\n1,"+ann+"\n"))...).assertCounts(t, "people", map[string]int{"completed": 1})
	if o, user := r.importedUser("acme", "1"); string(user.ID) != ann || len(slices.Collect(o.LinksOf(user.ID))) != 1 {
		t.Errorf("the row went to %s, or its account was not linked", user.UserName)
	}
}

func TestImport_doubtsAnActiveRecordWhoseOldRecordCameEarlier(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.importTable(0, "scim_id,user_name,email,active 1,old,ann@,false")
	s.importTable(1, "scim_id,user_name,email 2,ann,ann@").assertInDoubt(t, "t.csv:2", s.getUser("acme", "old").ID)
	s.importTable(0, "scim_id,user_name,email,same_as 2,ann,ann@,new").assertCounts(t, "people", map[string]int{"created": 1})
}

func TestImport_sameAsNewCreatesOneUser(t *testing.T) {
	t.Parallel()
	for _, table := range []string{"id,email,team,same_as 1,ann@,Sales,new", "email,team,same_as ann@,Sales,New"} {
		s, _ := newShellWithRenamedUser(t)
		s.importTable(0, table).assertCounts(t, "people", map[string]int{"created": 1})
		s.importTable(0, table).assertCounts(t, "people", map[string]int{"unchanged": 1})
		s.assertTeamMembers("acme", "Sales", "bob@acme.example member", "ann@acme.example member")
	}
}

func TestImport_sameAsSettlesAnAddressThatIsAnotherUsers(t *testing.T) {
	t.Parallel()
	s, ann := newShellWithRenamedUser(t)
	s.importTable(0, "id,email 1,ann.lee@")
	s.importTable(1, "id,email,team 1,bob@,Ops").assertInDoubt(t, "t.csv:2", ann)
	s.importTable(0, "id,email,team,same_as 1,bob@,Ops,"+ann)
	s.assertTeamMembers("acme", "Ops", "ann.lee@acme.example member")
}

func TestImport_rejectsAnAnswerThatContradictsTheRegion(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.importTable(0, "id,email,ACCOUNT 1,ann@,SAML,ID1 2,bob@,SAML, 3,gone@,SAML,ID3 4,erased@,SAML,ID4")
	bob, gone := s.getUser("acme", "bob@acme.example").ID, s.getUser("acme", "gone@acme.example").ID
	s.run("user", "delete", "acme", gone, "--yes")
	s.run("user", "delete", "acme", "erased@acme.example", "--erase", "--yes")
	s.run("org", "create", "beta")
	s.run("user", "invite", "beta", "cy@beta.example", "--no-email")
	before := s.ledgerView().Seq()
	for table, reason := range map[string]string{
		"email,role,same_as cy@,owner,yes":                                        "must be new or the ID of an existing user",
		"email,role,same_as cy@,owner," + gone:                                    "must be new or the ID of an existing user",
		"email,role,same_as cy@,owner," + s.getUser("beta", "cy@beta.example").ID: "must be new or the ID of an existing user",
		"id,role,same_as 1,owner," + bob:                                          "same_as names another user",
		"email,role,same_as bob@,owner,new":                                       "has the row's email address",
		"id,email,same_as 3,cy@,new":                                              "was deleted",
		"email,same_as,ACCOUNT cy@,new,SAML,ID3":                                  "was deleted",
		"id,email,same_as 4,cy@,new":                                              "was deleted",
		"email,same_as erased@,new":                                               "was erased",
		"email,role,same_as erased@,owner," + bob:                                 "was erased",
		"email,same_as,ACCOUNT cy@,new,SAML,ID4":                                  "was erased",
		"email,role,same_as,ACCOUNT bob@,owner," + bob + ",SAML,ID4":              "was erased",
	} {
		s.importTable(1, table).assertFinding(t, "t.csv:2", reason)
	}
	s.importTable(1, "email,same_as bob@,"+bob+" bob@,new").assertFinding(t, "t.csv:3", "another value in same_as")
	if after := s.ledgerView().Seq(); after != before {
		t.Errorf("the imports wrote %d commands", after-before)
	}
}

func TestImport_sameAsNewReusesTheAddressOfAUserWhomAnOwnerDeleted(t *testing.T) {
	t.Parallel()
	s, ann := newShellWithRenamedUser(t)
	s.run("user", "delete", "acme", ann, "--yes")
	s.importTable(1, "email ann.lee@").assertInDoubt(t, "t.csv:2", ann+", deleted")
	s.importTable(0, "email,same_as ann.lee@,new").assertCounts(t, "people", map[string]int{"created": 1})
}

func TestImport_sameAsReactivatesNobody(t *testing.T) {
	t.Parallel()
	s, ann := newShellWithRenamedUser(t)
	s.run("user", "update", "acme", ann, "--active", "false")
	s.importTable(0, "scim_id,email,active,same_as s1,ann@,true,"+ann).assertFinding(t, "t.csv:2", "was not reactivated")
	if s.getUser("acme", ann).Active {
		t.Error("Ann is active")
	}
}

// An answer can give an account to an owner, so no key may import that cannot change owners.
func TestImport_permissionIncludesChangingOwners(t *testing.T) {
	t.Parallel()
	caller := api.Caller{Authority: api.Do.ImportPart.Spec.MinAuthority, Permissions: []string{api.Do.ImportPart.Spec.Scope}}
	if !caller.CanChangeOwners() {
		t.Errorf("%+v may import, but not change owners", caller)
	}
}

func TestImport_keepsABlockAndTheSourcesState(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.importTable(0, "id,email,ACCOUNT 1,ann@,SAML,a")
	o, ann := s.importedUser("acme", "1")
	s.ledger.MustApply(o.Record().ID, &command.BlockUser{ID: ann.ID, Blocked: true})

	s.importTable(1, "email,ACCOUNT alee@,SAML,a").assertInDoubt(t, "t.csv:2", string(ann.ID))
	// The role would apply as soon as the block is lifted.
	s.importTable(0, "email,active,role ann@,false,owner").assertCounts(t, "people", map[string]int{"unchanged": 1})
	s.importTable(0, "scim_id,email s1,ann@").assertFinding(t, "t.csv:2", "stays blocked")
	if _, ann = s.importedUser("acme", "1"); ann.Source != directory.SourceSCIM || ann.Active || !ann.IsActiveAtSource() {
		t.Errorf("Ann is %+v", ann)
	}
}
