package google

import (
	"slices"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/internal/google/googletest"
	"domicile/internal/seal"
	"domicile/test/product/regiontest"
)

const (
	sessionLifetime = 12 * time.Hour
	fullLifetime    = 90 * 24 * time.Hour
	ended           = time.Duration(0)
)

// startWithAgents provisions 40 users, of whom the first 12 are in a group, and registers an application for agents.
func (w *workspace) startWithAgents() *workspace {
	w.hire(numbered(40)...)
	w.putGroup("project", numbered(12)...)
	w.Start(true, id("project"))
	w.Ledger.MustApply("", &command.PutApplication{ID: "assistant", ApplicationFields: directory.ApplicationFields{
		Name: "Assistant", RedirectURIs: []string{"http://127.0.0.1/"}, AgentGrants: true,
	}})
	return w
}

func (w *workspace) connectAgent(name string) directory.SessionID {
	w.t.Helper()
	w.signIn(name)
	sessions := slices.Collect(w.State().SessionsOf(w.user(name).Number))
	browser, grant := sessions[len(sessions)-1], seal.NewID()
	w.Propose(&command.OpenAgentGrant{
		ID: directory.SessionID(grant), Hash: seal.HashToken(grant), Session: browser.Hash, Code: seal.HashToken("code " + grant),
		CodeExpiry: browser.Expires, Grant: directory.AgentGrant{Application: "assistant"},
	})
	return directory.SessionID(grant)
}

func (w *workspace) wantLifetime(what string, grant directory.SessionID, want time.Duration) {
	w.t.Helper()
	got := ended
	if s, ok := w.Ledger.FSM.View().SessionByID(grant); ok {
		got = s.Expires.UTC().Sub(s.Created.UTC())
	}
	if got != want {
		w.t.Errorf("%s has a lifetime of %s, want %s", what, got, want)
	}
}

func TestAgents_getTheLimitsOfSessionsWhileTheirUsersRemovalWaits(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*workspace){
		"deleted accounts": func(w *workspace) { w.change(remove, numbered(12)...) },
		"deselected accounts": func(w *workspace) {
			w.putGroup("staff", numbered(40)[12:]...)
			w.Select(false, id("staff"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t).startWithAgents()
			old, colleague := w.connectAgent("u000"), w.connectAgent("u020")
			w.Ledger.Advance(24 * time.Hour)
			recent := w.connectAgent("u001")
			leave(w)
			w.wantOutcome(w.Sync(), "none", "removals_held")
			w.wantState("active", "u000", "u001")
			w.wantLifetime("a leaver's old agent", old, ended)
			w.wantLifetime("a leaver's recent agent", recent, sessionLifetime)
			w.wantLifetime("a colleague's agent", colleague, fullLifetime)
		})
	}
}

func TestAgents_thatAreNewGetFullLifetimesOnceTheRemovalIsNotNeeded(t *testing.T) {
	w := newWorkspace(t).startWithAgents()
	w.putGroup("staff", numbered(40)[12:]...)
	w.Select(false, id("staff"))
	w.Sync()
	shortened := w.connectAgent("u000")
	w.wantLifetime("an agent that connects while the removal waits", shortened, sessionLifetime)

	for _, method := range []string{"users.list", "members.list"} {
		w.failAt(method, googletest.Down)
		w.Sync()
		w.wantLifetime("an agent that connects after a failure of "+method, w.connectAgent("u000"), sessionLifetime)
	}
	w.Customer.SetFault(nil)
	w.Select(true, id("project"), id("staff"))
	w.wantOutcome(w.Sync(), "none")
	w.wantLifetime("the shortened agent", shortened, sessionLifetime)
	w.wantLifetime("a new agent", w.connectAgent("u000"), fullLifetime)
}

func TestAgents_keepTheirLifetimesWhileAGroupChangeWaitsOrTheSyncFails(t *testing.T) {
	w := newWorkspace(t).startWithAgents()
	agent := w.connectAgent("u000")
	w.Ledger.Advance(24 * time.Hour)
	w.putGroup("project")
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantLifetime("the agent of a group's former member", agent, fullLifetime)

	w.change(remove, numbered(12)...)
	for _, method := range []string{"users.list", "users.get"} {
		w.failAt(method, googletest.Down)
		w.Ledger.Advance(48 * time.Hour)
		if sync := w.Sync(); sync.Failure == "none" {
			t.Errorf("the run succeeded without %s", method)
		}
		w.wantLifetime("the agent after a failure of "+method, agent, fullLifetime)
	}
}

func TestAgents_ofALeaverAreLimitedByTheFirstRunAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	w := (&workspace{regiontest.NewGoogleEnvAtLevel(t, levels.V0_42), t}).startWithAgents()
	agent := w.connectAgent("u000")
	w.change(remove, numbered(12)...)
	w.wantOutcome(w.Sync(), "none", "removals_held")
	w.wantLifetime("the agent before the upgrade", agent, fullLifetime)
	w.raiseLevel()
	w.Sync()
	w.wantLifetime("the agent after the upgrade", agent, sessionLifetime)
}
