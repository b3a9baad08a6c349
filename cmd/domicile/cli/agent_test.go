package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// connectAgents gives the root user of acme the agents agent-1 and agent-2, and returns their application's ID.
func (s *shell) connectAgents() string {
	var org api.Organization
	var application api.CreatedApplication
	s.runJSON(&org, "org", "create", "acme", "--root-email", "root@acme.example")
	s.runJSON(&application, "app", "create", "--name", "Plugin", "--redirect-uri", "http://127.0.0.1/callback", "--agent-grants")
	id, session, soon := directory.OrganizationID(org.ID), directory.Hash{1}, directory.Time(s.ledger.Now().Add(time.Hour).UnixMicro())
	s.ledger.MustApply(id, &command.OpenLocalSession{
		ID: "browser", Hash: session, Email: "root@acme.example", User: "root", Challenge: directory.Hash{2}, ChallengeExpiry: soon,
		Lifetime: time.Hour.Microseconds(),
	})
	for i, agent := range []directory.SessionID{"agent-1", "agent-2"} {
		s.ledger.MustApply(id, &command.OpenAgentGrant{
			ID: agent, Hash: directory.Hash{3, byte(i)}, Session: session, Code: directory.Hash{4, byte(i)}, CodeExpiry: soon,
			Grant: directory.AgentGrant{Application: directory.ApplicationID(application.ID), Scopes: []string{"read"}},
		})
	}
	return application.ID
}

func TestAgentCommand_listsRevokesAndForbids(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	application := s.connectAgents()
	s.run("agent", "revoke", "acme", "agent-1", "--yes")
	s.assertError(1, "agent not found", "agent", "revoke", "acme", "browser", "--yes")
	s.assertError(2, "--yes", "agent", "forbid", "acme", application)
	if out := s.run("agent", "list", "acme", "--user", "root@acme.example"); strings.Contains(out, "agent-1") || !strings.Contains(out, "agent-2") {
		t.Errorf("after the revocation: %s", out)
	}
	s.run("agent", "forbid", "acme", application, "--yes")
	var forbidden, allowed []api.AgentApplication
	s.runJSON(&forbidden, "agent", "applications", "acme")
	s.run("agent", "allow", "acme", application)
	s.runJSON(&allowed, "agent", "applications", "acme")
	if !forbidden[0].Forbidden || allowed[0].Forbidden || allowed[0].Agents != 0 {
		t.Errorf("forbidden: %v, allowed again: %v", forbidden, allowed)
	}
}

func TestExports_haveAgentsIfTheCallerMayReadThem(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.connectAgents()
	exportUser := func() (data, warning string) {
		file := filepath.Join(t.TempDir(), "user.json")
		_, warning = s.runWithSeparateOutputs("user", "export", "acme", "root@acme.example", "--out", file)
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(content), warning
	}
	if user, _ := exportUser(); !strings.Contains(user, "agent-1") || !strings.Contains(s.exportFiles()["agents"], "agent-1") {
		t.Error("an export lacks the agent")
	}
	var key api.CreatedKey
	s.runJSON(&key, "key", "create", "--name", "Export", "--right",
		"organizations:read, sign-in:read, directory-sync:read, people:read, teams:read, logs:read, received-values:read")
	s.tokenFile = writeFile(t, "key", string(key.Secret))
	if user, warning := exportUser(); strings.Contains(user, "agent-1") || !strings.Contains(warning, "agents are not exported") {
		t.Errorf("warning %q for %s", warning, user)
	}
}
