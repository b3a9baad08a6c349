package cli

import (
	"strings"
	"testing"

	"domicile/internal/api"
)

func TestDirectorySyncCommand_listsAndRetiresCredentials(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("settings", "set", "--scim-without-sign-in")
	s.run("org", "create", "acme", "--scim", "active")
	if out := s.run("directory-sync", "credentials", "acme"); out != "No SCIM credentials.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	wantRow := func(row string) {
		t.Helper()
		if out := s.run("directory-sync", "credentials", "acme"); !strings.Contains(collapseSpaces(out), row) {
			t.Fatalf("no %q in\n%s", row, out)
		}
	}
	var token api.CreatedScimToken
	s.runJSON(&token, "token", "create", "acme", "--name", "Okta")
	wantRow("Okta token unused")
	s.assertError(1, "still works", "directory-sync", "retire", "acme", token.ID)
	s.run("token", "revoke", "acme", token.ID, "--yes")
	wantRow("Okta token ended")
	if out := s.run("directory-sync", "retire", "acme", token.ID); !strings.Contains(out, "Marked "+token.ID+" as retired.") {
		t.Fatalf("unexpected output: %s", out)
	}
	wantRow("Okta token retired")
}
