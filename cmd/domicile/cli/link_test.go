package cli

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// newShellWithWrongLink returns a shell whose organization has one link, which leads Bob's account to Ann.
func newShellWithWrongLink(t *testing.T) *shell {
	s := newShell(t)
	s.run("org", "create", "acme")
	var org api.Organization
	s.runJSON(&org, "org", "get", "acme")
	apply := func(p command.Payload) command.Result { return s.ledger.MustApply(directory.OrganizationID(org.ID), p) }
	connection := apply(&command.PutConnection{
		ID: "idp", Issuer: "https://idp.example", ClientID: "client", Enabled: true, ClientSecret: []byte("sealed"),
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	for _, name := range []string{"ann", "bob"} {
		apply(&command.CreateUser{ID: directory.ResourceID(name), Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: name, UserNameKey: name, ExternalID: "id-" + name, Attributes: "{}",
		}})
	}
	apply(&command.OpenSession{
		ID: "session", Hash: seal.HashToken("session"), User: "ann", Connection: "idp", ConnectionVersion: connection.Version,
		Transaction: seal.HashToken("transaction"), TransactionExpiry: directory.Time(s.ledger.Now().UnixMicro()) + 60e6,
		Lifetime: 60e6, Issuer: "https://idp.example", Subject: "id-bob",
	})
	return s
}

func TestLinkCheck_printsARepairThatWorks(t *testing.T) {
	t.Parallel()
	s := newShellWithWrongLink(t)
	if out := collapseSpaces(s.run("link", "check", "--all")); !strings.Contains(out, "acme ann id-bob other_users_id bob") {
		t.Errorf("the region's list is %q", out)
	}
	_, repair, _ := strings.Cut(s.run("link", "check", "acme"), "domicile ")
	s.run(append(strings.Fields(repair), "--yes")...)
	if out := s.run("link", "check", "acme"); out != "No links look wrong.\n" {
		t.Errorf("after the repair, the list is %q", out)
	}
	s.assertError(2, "either an organization or --all", "link", "check")
	s.assertError(2, "either an organization or --all", "link", "check", "acme", "--all")
}

func TestLinkReset_needsConfirmation(t *testing.T) {
	t.Parallel()
	s := newShellWithWrongLink(t)
	s.assertError(2, "add --yes to unlink and sign out the connection's users (1)", "link", "reset", "acme", "idp")
	s.assertError(1, "not found", "link", "reset", "acme", "nothing", "--yes")
	for _, step := range [][2]string{
		{"--dry-run", "users to unlink 1"}, {"--yes", "users unlinked 1"}, {"--dry-run", "users to unlink 0"},
	} {
		if out := collapseSpaces(s.run("link", "reset", "acme", "idp", step[0])); out != step[1] {
			t.Errorf("%s: got %q, want %q", step[0], out, step[1])
		}
	}
}
