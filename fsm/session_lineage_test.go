package fsm

import (
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// newLineageLedger returns a ledger in which user 0 has session 1, which the application "notified" uses.
func newLineageLedger(t *testing.T) *ledger {
	l := newSessionLedger(t, 2)
	for range 8 { // The tests name messages by their seqs.
		l.mustApply("", &command.RaiseLevel{Level: levels.V0_11})
	}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.mustApply("acme", l.signInCommandWithDetails(0, 1))
	l.mustApply("acme", l.newJoinSessionCommand(1, "notified", 1))
	return l
}

// signInAgain opens session n for user 0 in the browser that has the previous session, and lets the applications use it.
func (l *ledger) signInAgain(previous, n int, applications ...directory.ApplicationID) {
	l.Helper()
	l.now += 1_000
	cmd := l.signInCommandWithDetails(0, n)
	cmd.Previous = testHash(previous)
	l.mustApply("acme", cmd)
	for i, application := range applications {
		l.mustApply("acme", l.newJoinSessionCommand(n, application, 10*n+i))
	}
}

// wantSessions checks the IDs of all sessions, in which replaced sessions are marked with an asterisk.
func (l *ledger) wantSessions(want string) {
	l.Helper()
	l.checkAndReloadFromSnapshot()
	var got []string
	for session := range l.organization("acme").Sessions() {
		name := strings.TrimPrefix(string(session.ID), "session-")
		if session.Replaced {
			name += "*"
		}
		got = append(got, name)
	}
	if strings.Join(got, " ") != want {
		l.Errorf("sessions %v, want %s", got, want)
	}
}

func TestLineage_startsOnlyIfApplicationUsesSession(t *testing.T) {
	l := newLineageLedger(t)
	l.mustApply("acme", &command.CloseSession{Hash: testHash(1)})
	l.signInAgain(1, 2)
	l.signInAgain(2, 3)
	l.wantSessions("3")
}

func TestLineage_continuesFromAnyOfItsCookies(t *testing.T) {
	l := newLineageLedger(t)
	l.signInAgain(1, 2)
	l.wantSessions("1* 2")
	l.signInAgain(2, 3)
	l.wantSessions("1* 2* 3")
	l.signInAgain(2, 4) // another tab, which has not received the cookie of session 3
	l.wantSessions("1* 2* 3* 4")
	if got := l.formatMessages(directory.MessageLogout); got != "" {
		t.Errorf("logouts: %s", got)
	}
}

func TestLineage_endsTogether(t *testing.T) {
	for name, test := range map[string]struct {
		end  command.Payload
		want string
	}{
		"sign-out":                       {&command.CloseSession{Hash: testHash(2)}, "9"},
		"sign-out with the old cookie":   {&command.CloseSession{Hash: testHash(1)}, "9"},
		"the new session by ID":          {&command.EndSessions{ID: "session-2"}, "9"},
		"the old session by ID":          {&command.EndSessions{ID: "session-1"}, "9"},
		"the provider's current session": {&command.EndSessions{Connection: "connection", ProviderSID: "sid-2"}, "9"},
		"the whole connection":           {&command.EndSessions{Connection: "connection"}, ""},
		"the user":                       {&command.EndSessions{User: userID(0)}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLineageLedger(t)
			l.signInAgain(1, 2, "notified")
			l.mustApply("acme", l.signInCommand(0, 9)) // another browser
			l.mustApply("acme", test.end)
			l.wantSessions(test.want)
			got := strings.Split(l.formatMessages(directory.MessageLogout), "; ")
			slices.Sort(got)
			if want := []string{"acme notified user-0 session-1", "acme notified user-0 session-2"}; !slices.Equal(got, want) {
				t.Errorf("logouts %q, want %q", got, want)
			}
		})
	}
}

func TestLineage_survivesLogoutOfProvidersOldSession(t *testing.T) {
	l := newLineageLedger(t)
	l.signInAgain(1, 2)
	l.mustApply("acme", &command.EndSessions{Connection: "connection", ProviderSID: "sid-1"})
	l.wantSessions("2")
}

func TestLineage_endsWhenLatestSessionExpires(t *testing.T) {
	l := newLineageLedger(t)
	cmd := l.signInCommand(0, 2)
	cmd.Previous, cmd.Lifetime = testHash(1), 60_000_000
	l.mustApply("acme", cmd)
	l.now += 61_000_000
	l.mustApply("acme", l.signInCommand(1, 9))
	l.wantSessions("9")
}

func TestLineage_sharesActivityButNotLifetime(t *testing.T) {
	const minute = 60_000_000 // sessions last 60 minutes, and have an idle timeout of 10
	l := newLineageLedger(t)
	l.now += 9 * minute
	l.signInAgain(1, 2)
	useEvery9Minutes := func(session, times int) {
		for range times {
			l.now += 9 * minute
			l.mustApply("", &command.TouchSessions{Uses: []command.SessionUse{{Hash: testHash(session), At: l.now}}})
		}
	}
	useEvery9Minutes(2, 2)
	useEvery9Minutes(1, 3)
	l.wantSessions("1* 2")
	useEvery9Minutes(2, 1)
	l.wantSessions("2")
}

func TestLineage_excludesOtherUsersAndBreakGlassSessions(t *testing.T) {
	l := newLineageLedger(t)
	l.updateAcme(func(f *command.OrganizationFields) {
		f.RootEmail, f.BreakGlass = "root@acme.example", []string{"spare@acme.example"}
	})
	other := l.signInCommand(1, 2)
	other.Previous = testHash(1)
	l.mustApply("acme", other)
	for i, address := range []string{"root@acme.example", "spare@acme.example", "root@acme.example"} {
		l.now += 1_000
		cmd := l.localSignInCommand(3+i, address)
		cmd.Previous = testHash(2 + i)
		l.mustApply("acme", cmd)
	}
	l.wantSessions("1 2 3 4 5")
}

func TestLineage_unusedSessionsAreEvictedFirst(t *testing.T) {
	l := newLineageLedger(t)
	for n := 2; n < 2*directory.MaxSessionsPerUser; n++ {
		l.signInAgain(n-1, n)
	}
	l.checkAndReloadFromSnapshot()
	if _, ok := l.fsm.View().Session(testHash(1)); !ok {
		t.Error("the only session that an application uses has ended")
	}
}

func TestLineage_frequentSignInsDoNotEvictOtherApplicationsOrBrowsers(t *testing.T) {
	l := newLineageLedger(t)
	l.mustApply("acme", l.signInCommand(0, 900)) // another browser
	for n := 2; n < 2*directory.MaxSessionsPerUser; n++ {
		l.signInAgain(n-1, n, "quiet")
	}
	l.checkAndReloadFromSnapshot()
	for _, n := range []int{1, 900} {
		if _, ok := l.fsm.View().Session(testHash(n)); !ok {
			t.Errorf("session %d has ended", n)
		}
	}
}
