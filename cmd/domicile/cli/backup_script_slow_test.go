//go:build slow

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestDocumentedScript_listsRevocationsSinceBackup(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	create := func(args ...string) string {
		var created struct {
			ID       string `json:"id"`
			ClientID string `json:"client_id"`
		}
		s.runJSON(&created, args...)
		if created.ID == "" {
			return created.ClientID
		}
		return created.ID
	}
	acme := create("org", "create", "acme")
	early := create("token", "create", "acme")
	token := create("token", "create", "acme")
	client := create("scim-client", "create", "acme")
	key := create("key", "create", "--name", "Region", "--right", "people:read")
	orgKey := create("key", "create", "--name", "Own", "--right", "people:read", "--of", "acme")
	ann := create("user", "invite", "acme", "ann@acme.example")
	bob := s.provisionUser("acme", "bob@acme.example", "bob@acme.example")
	s.run("token", "revoke", "acme", early, "--yes")
	since := time.Now().Add(time.Hour)
	s.ledger.Stop(since)
	s.run("token", "revoke", "acme", token, "--yes")
	s.run("scim-client", "delete", "acme", client, "--yes")
	s.run("key", "revoke", key, "--yes")
	s.run("key", "adopt", orgKey, "--of", "acme")
	s.run("key", "revoke", orgKey, "--of", "acme", "--yes")
	s.run("user", "block", "acme", ann)
	s.ledger.MustApply(directory.OrganizationID(acme), &command.ConfirmUser{ID: directory.ResourceID(bob), NewID: "new-hire"})
	dir := t.TempDir()
	s.run("audit", "export", "acme", "--out", filepath.Join(dir, "acme.jsonl"))
	s.run("audit", "export", "--out", filepath.Join(dir, "region.jsonl"))

	manual, err := os.ReadFile("../../../docs/operate/after-restore.md")
	if err != nil {
		t.Fatal(err)
	}
	script := regexp.MustCompile("(?s)```sh\nsince=\\S+(.*?)```").FindSubmatch(manual)
	if script == nil {
		t.Fatal("script not found in docs/operate/after-restore.md")
	}
	shell := exec.CommandContext(t.Context(), "sh", "-ec", "since="+since.UTC().Format(time.RFC3339)+string(script[1]))
	shell.Dir = dir
	out, err := shell.CombinedOutput()
	var got []string
	for line := range strings.Lines(string(out)) {
		got = append(got, strings.Join(strings.Fields(line)[1:], " "))
	}
	want := []string{
		"token.revoked " + acme + " " + token, "client.deleted " + acme + " " + client,
		"key.adopted " + acme + " " + orgKey, "key.deleted " + acme + " " + orgKey, "user.blocked " + acme + " " + ann,
		"user.replaced " + acme + " took the place of " + bob, "key.deleted region " + key,
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
