package guarantees

import "testing"

// Random sequences rarely hit a user who has agents of both kinds, so each event also has a fixed history.
func TestAgents_endOnlyWithTheirUsersAccess(t *testing.T) {
	t.Parallel()
	restore := func(sc *stepContext, backup int) {
		if sc.previewAndRestore(object{"backup": sc.backups[backup]}, nil) == nil {
			t.Errorf("the restore of backup %d was rejected", backup)
		}
	}
	for name, c := range map[string]struct {
		event func(sc *stepContext, user string)
		want  int
	}{
		"sign-out":   {func(sc *stepContext, user string) { sc.signOut(sc.browsers[user]) }, 2},
		"restore":    {func(sc *stepContext, _ string) { restore(sc, 1) }, 2},
		"departure":  {func(sc *stepContext, user string) { sc.deprovision(sc.now.findUser(user)) }, 0},
		"revocation": {func(sc *stepContext, user string) { sc.withActor(operator).endUserSessions(user) }, 0},
		"ban": {func(sc *stepContext, _ string) {
			sc.mustRun(do.ForbidAgentApplication.Spec, nil, sc.region.agentApplication)
		}, 0},
		"erasure": {func(sc *stepContext, user string) {
			sc.mustRun(do.ConvertUsers.Spec, object{"ids": []string{user}, "to": "invited"})
			sc.requireSuccess(sc.runOperationWithQuery(do.DeleteUser.Spec, "?erase=true", nil, user))
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			runScript(t, 1, func(sc *stepContext) {
				sc.withActor(operator).enableAssertions(sc.now.resources["connection"][0])
				sc.takeBackup() // This backup has no agents, and the next one has both.
				token := sc.connectAgent(sc.people[2])
				sc.presentAsOtherClient(token)
				sc.withActor(operator).assertIdentity(sc.people[2])
				if n := len(sc.now.resources["agent"]); n != 2 {
					t.Errorf("%d agents connected, want 2", n)
				}
				sc.takeBackup()
				c.event(sc.newSubstep(), token.user)
				restore(sc, 2)
				if n, works := len(sc.now.resources["agent"]), sc.refreshToken(token); n != c.want || works != (n > 0) {
					t.Errorf("%d agents are left, want %d; the refresh succeeded: %t", n, c.want, works)
				}
			})
		})
	}
}

// An owner can sign in to a suspended organization, but only to its console.
func TestSuspension_letsNoOwnerConnectAnAgent(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		sc.mustRun(do.UpdateOrganization.Spec, object{"suspended": true})
		if token := sc.newSubstep().connectAgent(sc.people[0]); token != nil || len(sc.now.resources["session"]) != 1 {
			t.Errorf("the owner has the token %v and the sessions %v, want only a session", token, sc.now.resources["session"])
		}
	})
}

func TestMove_forbidsTheNewRegionsApplicationForAgents(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		from := sc.region
		sc.mustRun(do.ForbidAgentApplication.Spec, nil, from.agentApplication)
		for i := 0; i < 10 && sc.region == from; i++ { // Some moves are canceled.
			sc.newSubstep().moveOrganization()
		}
		if sc.region == from || sc.newSubstep().connectAgent(sc.people[2]) != nil {
			t.Errorf("the organization is in %s, and has the agents %v", sc.region.ID, sc.now.resources["agent"])
		}
	})
}

func TestAgents_endWhenAnOwnerChangesTheirUsersAddress(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		dan := sc.people[3]
		token := sc.connectAgent(dan)
		sc.mustRun(do.UpdateUser.Spec, object{"display_name": "Renamed"}, token.user)
		if !sc.refreshToken(token) {
			t.Error("a new display name ended the agent")
		}
		sc.mustRun(do.UpdateUser.Spec, object{"email": mailbox{sc.handles[7], dan.mailbox.domain}.String()}, token.user)
		if sc.refreshToken(token) {
			t.Error("the agent outlasts the address")
		}
	})
}

// Grants outlast sessions only while a sync can report that their user has left.
func TestAgents_olderThanASessionEndWhenGoogleIsDisconnected(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		sc.provisionEverybodyFromGoogle()
		token := sc.connectAgent(sc.people[4])
		sc.newSubstep().passDays(1)
		if !sc.refreshToken(token) {
			t.Error("the agent ended although Google is connected")
		}
		sc.newSubstep().withActor(operator).disconnectGoogle()
		if sc.refreshToken(token) {
			t.Error("the agent outlasts the sync")
		}
	})
}
