package cli

import (
	"strings"
	"testing"
)

const linkedAnn = "email,ACCOUNT ann@,SAML,ID1a"

// eraseAnnAfterHandover imports Ann with a linked account, gives her address to a new user, and then erases her.
func (s *shell) eraseAnnAfterHandover(table string) {
	s.t.Helper()
	s.run("org", "create", "acme")
	s.importTable(0, table)
	leaver := s.getUser("acme", "ann@acme.example").ID
	s.run("user", "delete", "acme", leaver, "--yes")
	s.run("user", "invite", "acme", "ann@acme.example", "--no-email", "--confirm")
	s.run("user", "erase", "acme", leaver, "--yes")
}

func TestImport_givesNoRoleToTheNextHolderOfAnErasedUsersAddress(t *testing.T) {
	t.Parallel()
	// An erasure can remember only an account that was linked.
	for leaver, reason := range map[string]string{"email ann@": "Answer in the column same_as", linkedAnn: "was erased"} {
		s := newShell(t)
		s.eraseAnnAfterHandover(leaver)
		s.importTable(0, "email,ACCOUNT bob@,SAML,ID2")
		s.importTable(1, "email,role,ACCOUNT ann@,owner,SAML,ID1a").assertFinding(t, "t.csv:2", reason)
		s.importTable(0, "email,role ann@,owner").assertCounts(t, "people", map[string]int{"completed": 1})
	}
}

func TestImport_recognizesAnErasedUsersAccountUnderAnotherAddress(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.eraseAnnAfterHandover(linkedAnn)
	s.importTable(0, "id,email k1,bob@")
	for _, table := range []string{
		"email,ACCOUNT alee@,SAML,ID1a", "email,external_id alee@,ID1a", "email,role,ACCOUNT bob@,owner,SAML,ID1a",
	} {
		s.importTable(1, table).assertCounts(t, "people", map[string]int{"refused": 1})
	}
	s.importTable(0, "id,email,ACCOUNT k1,bob@,SAML,ID1a")
	if out := s.run("link", "list", "acme"); !strings.HasPrefix(out, "No links") {
		t.Errorf("the erased user's account was linked again:\n%s", out)
	}
	// Subjects that differ in case are different accounts.
	s.importTable(0, "email,ACCOUNT cy@,SAML,ID1A").assertCounts(t, "people", map[string]int{"created": 1})
}
