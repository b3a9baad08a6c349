package cli

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestImport_makesNoRestoredAccessPermanent(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	args := []string{writeFile(t, "t.csv", "id,email,role\n1,ann@acme.example,admin\n"), "--organization", "acme"}
	s.runImport(0, args...)
	o, ann := s.importedUser("acme", "1")
	s.ledger.MustApply(o.Record().ID, &command.ChangeGrants{Drop: []command.Grant{{User: ann.ID, Role: directory.RoleAdministrator}}})
	o, _ = s.importedUser("acme", "1")
	for loss := range o.Losses() {
		s.ledger.MustApply(o.Record().ID, &command.RestoreLoss{Loss: loss.Seq, Users: []directory.ResourceID{ann.ID}})
	}
	s.assertImportedRole("1", directory.RoleAdministrator)

	s.runImport(1, args...)
	s.ledger.Advance(31 * 24 * time.Hour)
	s.run("org", "create", "globex") // A write moves the ledger's time.
	s.runImport(1, args...)
	s.assertImportedRole("1", directory.RoleMember)
}
