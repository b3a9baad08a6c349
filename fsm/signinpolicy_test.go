package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

const (
	policyMinute = directory.Time(60_000_000)
	policyHour   = 60 * policyMinute
)

// newPolicyLedger returns a ledger in which each of these has a session: user 0 through the identity provider (session 0), the invited
// Bob (1), a guest from another domain (2), the root user (3) and a break-glass account (4).
func newPolicyLedger(t *testing.T, level uint64) *ledger {
	l := newLedgerAtLevel(t, level, 1)
	l.setPolicy(directory.SignInPolicy{})
	l.inviteUser("bob", "bob@acme.example")
	l.inviteUser("guest", "guest@labs.example")
	l.mustApply("acme", l.signInCommand(0, 0))
	l.signInLocally(1, "bob@acme.example", "bob")
	l.signInLocally(2, "guest@labs.example", "guest")
	l.signInLocally(3, "root@acme.example", "root-1")
	l.signInLocally(4, "it@acme.example", "root-1")
	return l
}

func (l *ledger) signInLocally(n int, address string, user directory.ResourceID) {
	l.Helper()
	cmd := l.localSignInCommand(n, address)
	cmd.User, cmd.Lifetime, cmd.Idle = user, int64(directory.DefaultSessionLifetime), 0
	l.mustApply("acme", cmd)
}

func (l *ledger) setPolicy(policy directory.SignInPolicy) {
	l.updateAcme(func(f *command.OrganizationFields) {
		f.SignIn, f.BreakGlass = policy, []string{"it@acme.example"}
	})
}

// connectAgent opens the grant with the number n from the session with the given number.
func (l *ledger) connectAgent(n, session int) {
	l.Helper()
	if _, exists := l.fsm.View().Application("assistant"); !exists {
		l.mustApply("", &command.PutApplication{ID: "assistant", ApplicationFields: directory.ApplicationFields{
			Name: "Assistant", RedirectURIs: []string{"https://app.example/callback"}, AgentGrants: true,
		}})
	}
	l.mustApply("acme", &command.OpenAgentGrant{
		ID: directory.SessionID(userID(n)), Hash: testHash(n), Session: testHash(session), Code: testHash(30_000 + n),
		CodeExpiry: l.now + policyMinute, Grant: directory.AgentGrant{Application: "assistant"},
	})
}

func (l *ledger) wantOpenSessions(want ...int) {
	l.Helper()
	var got []int
	for n := range 20 {
		if session, ok := l.fsm.View().Session(testHash(n)); ok && !session.Expired(l.now) {
			got = append(got, n)
		}
	}
	if !slices.Equal(got, want) {
		l.Errorf("open sessions: %v, want %v", got, want)
	}
	l.checkAndReloadFromSnapshot()
}

func TestRequireSSO_endsTheSessionsAndGrantsThatItForbids(t *testing.T) {
	l := newPolicyLedger(t, levels.Max)
	l.mustApply("acme", l.signInCommand(0, 5))
	bobViaProvider := l.signInCommand(0, 6)
	bobViaProvider.User, bobViaProvider.Subject = "bob", "bob"
	l.mustApply("acme", bobViaProvider)
	l.connectAgent(11, 1)
	l.connectAgent(12, 2)
	l.connectAgent(16, 6)
	l.setPolicy(directory.SignInPolicy{RequireSSO: true})
	l.wantOpenSessions(0, 2, 3, 4, 5, 6, 12, 16)
	if ended := l.eventsOfKind(directory.SessionEnded); len(ended) == 0 {
		t.Error("applications are not told")
	}
	l.setPolicy(directory.SignInPolicy{})
	l.wantOpenSessions(0, 2, 3, 4, 5, 6, 12, 16)
}

func TestRequireSSO_endsSessionsWhenItStartsToApplyLater(t *testing.T) {
	l := newPolicyLedger(t, levels.Max)
	setEnabled := func(enabled bool) {
		connection, _ := l.organization("acme").Connection("connection")
		put := command.NewPutConnection(connection)
		put.Enabled = enabled
		l.mustApply("acme", put)
	}
	setEnabled(false)
	l.setPolicy(directory.SignInPolicy{RequireSSO: true})
	l.wantOpenSessions(1, 2, 3, 4)
	setEnabled(true)
	l.wantOpenSessions(2, 3, 4)
	l.mustApply("acme", &command.PutDomain{Name: "labs.example", Challenge: "challenge"})
	l.mustApply("acme", &command.CheckDomain{Name: "labs.example", Challenge: "challenge", Found: true})
	l.wantOpenSessions(3, 4)
}

func TestRequireSSO_endsTheLocalSessionOfAConvertedUser(t *testing.T) {
	l := newPolicyLedger(t, levels.Max)
	l.mustApply("acme", &command.ConvertUsers{IDs: []directory.ResourceID{"bob"}, To: directory.SourceSCIM})
	l.mustApply("acme", &command.ReplaceUser{ID: "bob", UserFields: command.UserFields{
		Active: true, UserName: "bstone", UserNameKey: "bstone", Emails: []string{"bob@acme.example"}, Attributes: "{}",
	}})
	l.setPolicy(directory.SignInPolicy{RequireSSO: true})
	l.wantOpenSessions(0, 2, 3, 4)
}

func TestSessionLifetime_shortensOpenSessionsAndNeverExtendsThem(t *testing.T) {
	l := newPolicyLedger(t, levels.Max)
	l.now += 20 * policyMinute
	l.signInLocally(5, "bob@acme.example", "bob")
	l.now += 5 * policyMinute
	l.setPolicy(directory.SignInPolicy{SessionLifetime: 15 * policyMinute})
	l.wantOpenSessions(4, 5)
	l.setPolicy(directory.SignInPolicy{SessionLifetime: 24 * policyHour})
	l.now += 10*policyMinute - 1
	l.wantOpenSessions(4, 5)
	l.now++
	l.wantOpenSessions(4)
}

func TestSessionIdle_appliesToOpenSessionsAndIsNeverLifted(t *testing.T) {
	l := newPolicyLedger(t, levels.Max)
	l.now += 20 * policyMinute
	l.mustApply("", &command.TouchSessions{Uses: []command.SessionUse{{Hash: testHash(1), At: l.now}}})
	l.setPolicy(directory.SignInPolicy{SessionIdle: 10 * policyMinute})
	l.wantOpenSessions(1, 4)
	l.setPolicy(directory.SignInPolicy{SessionLifetime: 8 * policyHour})
	l.now += 10 * policyMinute
	l.wantOpenSessions(4)
}

func TestSessionLifetime_limitsASignInThatWasInProgress(t *testing.T) {
	l := newPolicyLedger(t, levels.Max)
	l.setPolicy(directory.SignInPolicy{SessionLifetime: 15 * policyMinute, SessionIdle: 5 * policyMinute})
	l.mustApply("acme", l.signInCommand(0, 5))
	l.signInLocally(6, "bob@acme.example", "bob")
	for _, n := range []int{5, 6} {
		if session, _ := l.fsm.View().Session(testHash(n)); session.Expires != l.now+15*policyMinute || session.Idle != 5*policyMinute {
			t.Errorf("session %d: %+v", n, session)
		}
	}
}

func TestSignInPolicy_sparesSessionsUntilARuleIsTightenedAfterTheUpgrade(t *testing.T) {
	l := newPolicyLedger(t, levels.V0_42)
	l.now += 30 * policyMinute
	strict := directory.SignInPolicy{RequireSSO: true, SessionLifetime: 15 * policyMinute}
	l.setPolicy(strict)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_43})
	strict.SessionLifetime += policyMinute
	l.setPolicy(strict)
	l.wantOpenSessions(0, 1, 2, 3, 4)
	strict.SessionLifetime--
	l.setPolicy(strict)
	l.wantOpenSessions(4)
}
