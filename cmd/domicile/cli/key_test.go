package cli

import (
	"strings"
	"testing"

	"domicile/internal/api"
)

func TestConsoleCommand_createsAndRevokesNamedLinks(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	var link api.ConsoleLink
	s.runJSON(&link, "console", "--name", "ann", "--set", "support", "--permission", "received-values:read", "--organization", "acme",
		"--lifetime", "5m")
	if len(link.Permissions) != len(api.PermissionSets[api.SetSupport])+1 || len(link.Organizations) != 1 || !link.Ends.Equal(link.Expires) {
		t.Errorf("the link is %+v", link)
	}
	if out := s.run("console", "revoke", "--name", "ann", "--yes"); !strings.Contains(out, "Links revoked: 1") {
		t.Error(out)
	}
	for _, flag := range []string{"--name", "--set", "--permission", "--organization"} {
		if out, stderr, code := s.runRaw("", "console", flag, ""); code != 2 || !strings.Contains(stderr, "must not be empty") {
			t.Errorf("an empty %s: exit %d: %s%s", flag, code, out, stderr)
		}
	}
}

func TestKeyCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.run("org", "create", "other")
	var key, owned api.CreatedKey
	s.runJSON(&key, "key", "create", "--name", "Payroll", "--right", "people:read", "--right", "organizations:read",
		"--organization", "acme", "--expires-in", "90d")
	file := writeFile(t, "key", string(key.Secret)+"\n") // used instead of the operator token
	if out, stderr, code := s.runRaw("", "user", "list", "acme", "--url", s.url, "--token-file", file); code != 0 {
		t.Errorf("with the key: exit %d: %s%s", code, out, stderr)
	}
	if _, stderr, code := s.runRaw("", "key", "list", "--url", s.url, "--token-file", file); code != 1 ||
		!strings.Contains(stderr, "limited to specific organizations") {
		t.Errorf("request without permission: exit %d: %s", code, stderr)
	}
	s.runJSON(&owned, "key", "create", "--of", "acme", "--name", "Personnel", "--right", "people:write")
	if list := s.run("key", "list"); !strings.Contains(list, "Payroll") || strings.Contains(list, "Personnel") ||
		strings.Contains(list, string(key.Secret)) {
		t.Errorf("keys of the region:\n%s", list)
	}
	if list := s.run("key", "list", "--of", "acme"); strings.Contains(list, "Payroll") || !strings.Contains(list, "Personnel") {
		t.Errorf("keys of acme:\n%s", list)
	}
	s.run("key", "revoke", key.ID, "--yes")
	s.assertError(1, `key "`+owned.ID+`" not found`, "key", "revoke", owned.ID, "--yes")
	s.run("key", "revoke", owned.ID, "--of", "acme", "--yes")
	s.assertError(2, "right", "key", "create", "--name", "x")
}

func TestKeyRevoke_listsDescendantKeys(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var first api.CreatedKey
	s.runJSON(&first, "key", "create", "--name", "First", "--right", "keys:write")
	program := *s
	program.tokenFile = writeFile(t, "key", string(first.Secret))
	program.run("key", "create", "--name", "Second", "--right", "keys:read")
	if out := s.run("key", "descendants", first.ID); !strings.Contains(out, "Second") {
		t.Errorf("descendants:\n%s", out)
	}
	if _, stderr, code := s.runRaw("", "key", "revoke", first.ID, "--yes", "--url", s.url, "--token-file", s.tokenFile); code != 1 || !strings.Contains(stderr, "Second") ||
		!strings.Contains(stderr, "--cascade=false") {
		t.Errorf("revoke: exit %d: %s", code, stderr)
	}
	if out := s.run("key", "revoke", first.ID, "--cascade=false", "--yes"); !strings.Contains(out, "still work") {
		t.Errorf("revoke --cascade=false:\n%s", out)
	}
	var revoked struct {
		Message string
		api.KeyDescendants
	}
	if s.runJSON(&revoked, "key", "revoke", first.ID, "--cascade", "--yes"); revoked.Message == "" ||
		len(revoked.Descendants) != 1 {
		t.Errorf("revoke --cascade: %+v", revoked)
	}
	if out := s.run("key", "list"); !strings.Contains(out, "No API keys.") {
		t.Errorf("keys:\n%s", out)
	}
}

func TestSetupLinkCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	created := s.run("setup-link", "create", "acme", "--step", "sign-in", "--name", "it@acme.example", "--return-url",
		"https://product.example/")
	if !strings.Contains(created, "https://us.example.com/enter/dom_us_link_") {
		t.Errorf("unexpected output:\n%s", created)
	}
	var links []api.SetupLink
	if s.runJSON(&links, "setup-link", "list", "acme"); len(links) != 1 || links[0].Name != "it@acme.example" {
		t.Fatalf("links %+v", links)
	}
	s.run("setup-link", "revoke", "acme", links[0].ID, "--yes")
	if list := s.run("setup-link", "list", "acme"); !strings.Contains(list, "No setup links.") {
		t.Errorf("links\n%s", list)
	}
}

func TestConsoleCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	link := s.run("console")
	if !strings.HasPrefix(link, "https://us.example.com/enter/dom_us_link_") || strings.Count(link, "\n") != 1 {
		t.Errorf("printed %q", link)
	}
}

func TestKeyAdopt_revivesTheKeyThatABlockNames(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var acme api.Organization
	s.runJSON(&acme, "org", "create", "acme", "--root-email", "root@acme.example")
	id, secret := s.createOwnersKey()
	if out := s.run("user", "block", "acme", "olga@acme.example"); !strings.Contains(out, "domicile key adopt "+id+" --of acme") {
		t.Errorf("the block does not name the key: %s", out)
	}
	holder := *s
	holder.tokenFile = writeFile(t, "old", secret)
	holder.assertError(1, "no longer an active owner", "org", "get", acme.ID)
	s.assertError(2, "--of", "key", "adopt", id)
	var adopted api.AdoptedKey
	s.runJSON(&adopted, "key", "adopt", id, "--of", "acme")
	holder.assertError(1, "not a valid", "org", "get", acme.ID)
	holder.tokenFile = writeFile(t, "new", string(adopted.Secret))
	holder.run("org", "get", acme.ID)
}
