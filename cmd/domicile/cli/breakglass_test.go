package cli

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestBreakGlassCommand_listsAndClearsAMark(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var org api.Organization
	s.runJSON(&org, "org", "create", "acme", "--domain", "acme.example", "--root-email", "root@acme.example", "--break-glass", "ann@acme.example")
	s.ledger.MustApply(directory.OrganizationID(org.ID), &command.CreateUser{ID: "ann-id", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "ann@acme.example", UserNameKey: "ann@acme.example", Attributes: "{}",
	}})
	s.ledger.MustApply(directory.OrganizationID(org.ID), &command.DeleteUser{ID: "ann-id"})
	if out := s.run("break-glass", "list", "acme"); !strings.Contains(out, "stopped") || !strings.Contains(out, "ann-id") {
		t.Errorf("after the deletion: %s", out)
	}
	s.assertError(1, "no break-glass account", "break-glass", "clear-mark", "acme", "bob@acme.example")
	s.run("break-glass", "clear-mark", "acme", "ann@acme.example")
	if out := s.run("break-glass", "list", "acme"); !strings.Contains(out, "active") {
		t.Errorf("after clearing: %s", out)
	}
}
