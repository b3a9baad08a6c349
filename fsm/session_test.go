package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// newSessionLedger returns a ledger at level 2 with two applications and the organization acme, which has a root email
// address. Only the first application has a back-channel logout URI.
func newSessionLedger(t testing.TB, users int) *ledger {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: 2})
	l.withAcme(users)
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
		RootEmail: "root@acme.example",
	}})
	redirects := []string{"https://app.example/callback"}
	l.mustApply("", &command.PutApplication{
		ID: "notified", ApplicationFields: directory.ApplicationFields{
			Name: "Told", RedirectURIs: redirects, BackChannelURI: "https://app.example/logout",
		},
	})
	l.mustApply("", &command.PutApplication{
		ID: "quiet", ApplicationFields: directory.ApplicationFields{Name: "Quiet", RedirectURIs: redirects},
	})
	return l
}

func (l *ledger) newJoinSessionCommand(session int, application directory.ApplicationID, code int) *command.JoinSession {
	return &command.JoinSession{
		Session: testHash(session), Application: application, Code: testHash(10_000 + code), CodeExpiry: l.now + 60_000_000,
	}
}

// formatMessages formats the pending outbox messages of the given kind.
func (l *ledger) formatMessages(kind directory.MessageKind) string {
	var list []string
	for message := range l.fsm.View().Messages() {
		if message.Kind == kind {
			list = append(list,
				fmt.Sprint(message.Organization, " ", message.Application, " ", message.Subject, " ", message.Detail))
		}
	}
	return strings.Join(list, "; ")
}

func (l *ledger) formatSessions() string {
	var list []string
	for o := range l.fsm.View().Organizations() {
		for session := range o.Sessions() {
			list = append(list, string(session.ID))
		}
	}
	return strings.Join(list, " ")
}

// checkAndReloadFromSnapshot checks the ledger's consistency and then replaces the FSM with one restored from a snapshot.
func (l *ledger) checkAndReloadFromSnapshot() {
	l.Helper()
	if err := l.fsm.View().Check(); err != nil {
		l.Error(err)
	}
	l.fsm = cloneViaSnapshot(l, l.fsm)
}

// signInCommandWithDetails is like signInCommand, but also sets the identity provider's session ID and other optional details.
func (l *ledger) signInCommandWithDetails(i, n int) *command.OpenSession {
	cmd := l.signInCommand(i, n)
	cmd.ProviderSID = fmt.Sprint("sid-", n)
	cmd.Context = "urn:mfa"
	cmd.AuthTime = l.now - 1
	cmd.SessionDetails = command.SessionDetails{
		Idle: 600_000_000, Methods: []string{"pwd", "mfa"}, Agent: "Firefox", Address: "192.0.2.7",
	}
	return cmd
}

func TestOpenSession_storesSessionDetails(t *testing.T) {
	l := newSessionLedger(t, 1)
	cmd := l.signInCommandWithDetails(0, 0)
	cmd.Methods = append(cmd.Methods, make([]string, 20)...)
	cmd.Agent, cmd.Address = strings.Repeat("x", 300), strings.Repeat("é", 200)
	r := l.mustApply("acme", cmd)
	l.checkAndReloadFromSnapshot()
	got, _ := l.fsm.View().Session(testHash(0))
	if got.Seq != r.Seq || got.Subject != string(userID(0)) || got.ProviderSID != "sid-0" || got.Context != "urn:mfa" ||
		got.AuthTime != l.now-1 || got.Idle != 600_000_000 || got.Kind != directory.SessionSSO {
		t.Errorf("session %+v", got)
	}
	if len(got.Methods) != directory.MaxSessionMethods || len(got.Agent) > directory.MaxSessionText ||
		len(got.Address) > directory.MaxSessionText {
		t.Errorf("session details were not truncated to their limits: %+v", got)
	}
	if byID, ok := l.fsm.View().SessionByID("session-0"); !ok || byID != got {
		t.Errorf("session by ID: %+v", byID)
	}
	if _, ok := l.fsm.View().SessionByID("session-"); ok {
		t.Error("an ID prefix matched a session")
	}
}

// At level 1, a sign-in is stored exactly as it was in the first release. Any additional details in the command are
// ignored.
func TestOpenSession_ignoresDetailsAtLevel1(t *testing.T) {
	plain, detailed := newLedger(t).withAcme(1), newLedger(t).withAcme(1)
	plain.mustApply("acme", plain.signInCommand(0, 0))
	detailed.mustApply("acme", detailed.signInCommandWithDetails(0, 0))
	if plain.fsm.View().Digest() != detailed.fsm.View().Digest() {
		t.Error("session details changed the digest at level 1")
	}
}

func TestEndSessions(t *testing.T) {
	for name, c := range map[string]struct {
		end  command.EndSessions
		left string
	}{
		"by id":         {command.EndSessions{ID: "session-1"}, "session-0 session-2 session-3"},
		"by user":       {command.EndSessions{User: userID(0)}, "session-2 session-3"},
		"by connection": {command.EndSessions{Connection: "connection"}, "session-3"},
		"by subject": {
			command.EndSessions{Connection: "connection", Subject: string(userID(0))}, "session-2 session-3",
		},
		"by provider session": {
			command.EndSessions{Connection: "connection", ProviderSID: "sid-2"}, "session-0 session-1 session-3",
		},
		"by both": {
			command.EndSessions{Connection: "connection", ProviderSID: "sid-1", Subject: string(userID(0))},
			"session-0 session-2 session-3",
		},
		"by both, which differ": {
			command.EndSessions{Connection: "connection", ProviderSID: "sid-2", Subject: string(userID(0))},
			"session-0 session-1 session-2 session-3",
		},
		"by id and user": {
			command.EndSessions{ID: "session-0", User: userID(0)}, "session-1 session-2 session-3",
		},
		"by id, of another user": {
			command.EndSessions{ID: "session-0", User: userID(1)}, "session-0 session-1 session-2 session-3",
		},
		"by user and provider session": {
			command.EndSessions{User: userID(0), Connection: "connection", ProviderSID: "sid-1"},
			"session-0 session-2 session-3",
		},
		"all":                {command.EndSessions{All: true}, ""},
		"unknown user":       {command.EndSessions{User: "nobody"}, "session-0 session-1 session-2 session-3"},
		"unknown connection": {command.EndSessions{Connection: "other"}, "session-0 session-1 session-2 session-3"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newSessionLedger(t, 2)
			l.mustApply("acme", l.signInCommandWithDetails(0, 0))
			l.now++
			l.mustApply("acme", l.signInCommandWithDetails(0, 1))
			l.mustApply("acme", l.signInCommandWithDetails(1, 2))
			l.mustApply("acme", l.localSignInCommand(3, "root@acme.example"))
			r := l.mustApply("acme", &c.end)
			if got := l.formatSessions(); got != c.left {
				t.Errorf("remaining sessions are %q, want %q", got, c.left)
			}
			if r.Changed != (strings.Count(c.left, " ") < 3) {
				t.Errorf("result %+v", r)
			}
			l.checkAndReloadFromSnapshot()
		})
	}
}

func TestEndSessions_enforcesConstraints(t *testing.T) {
	l := newSessionLedger(t, 1)
	l.mustApply("acme", l.signInCommandWithDetails(0, 0))
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	l.mustReject("nowhere", &command.EndSessions{All: true}, directory.KindNotFound)
	for name, e := range map[string]command.EndSessions{
		"no selector":                {Cause: "owner"},
		"all and one":                {All: true, ID: "session-0"},
		"subject without connection": {User: userID(0), Subject: "subject"},
		"sid without connection":     {All: true, ProviderSID: "sid-0"},
	} {
		t.Run(name, func(t *testing.T) { l.mustReject("acme", &e, directory.KindInvalid) })
	}
	for _, e := range []command.EndSessions{{All: true}, {ID: "session-0"}, {Connection: "connection"}} {
		if r := l.mustApply("other", &e); r.Changed {
			t.Errorf("another organization ended a session with %+v", e)
		}
	}
	once := command.EndSessions{Connection: "connection", ProviderSID: "sid-0", Once: testHash(77), OnceExpiry: l.now - 1}
	l.mustReject("acme", &once, directory.KindUnauthenticated)
	once.OnceExpiry = l.now + 120_000_000
	if r := l.mustApply("acme", &once); !r.Changed || l.formatSessions() != "" {
		t.Errorf("result %+v, remaining sessions %q", r, l.formatSessions())
	}
	l.mustReject("acme", &once, directory.KindReplayed)
	once.ProviderSID = ""
	once.Subject, once.Connection = "x", ""
	l.mustReject("acme", &once, directory.KindReplayed) // the replay is detected before other errors
	once.Once = testHash(78)
	once.Connection = "connection"
	once.Subject = "nobody"
	if r := l.mustApply("acme", &once); !r.Changed {
		t.Error("a logout token must be consumed even if it ends no session")
	}
}

func TestTouchSessions(t *testing.T) {
	l := newSessionLedger(t, 1)
	l.mustApply("acme", l.signInCommandWithDetails(0, 0))
	opened := l.now
	touch := func(n int, at directory.Time) bool {
		return l.mustApply("", &command.TouchSessions{Uses: []command.SessionUse{{Hash: testHash(n), At: at}}}).Changed
	}
	l.now += 500_000_000
	for name, c := range map[string]bool{
		"unknown": touch(9, l.now), "before it was opened": touch(0, opened-1), "when it was opened": touch(0, opened),
	} {
		if c {
			t.Errorf("%s: the use was recorded", name)
		}
	}
	if !touch(0, l.now+5_000_000) || touch(0, l.now) || touch(0, l.now-1) {
		t.Error("want a use to be recorded once, and older uses to be ignored")
	}
	if s, _ := l.fsm.View().Session(testHash(0)); s.Seen != l.now || s.EndsAt() != l.now+600_000_000 {
		t.Errorf("session %+v", s)
	}
	l.checkAndReloadFromSnapshot()
	l.now += 599_999_999
	l.mustApply("", &command.TouchSessions{})
	if l.formatSessions() == "" {
		t.Fatal("the session ended before its idle timeout")
	}
	late := l.newCommand("", &command.TouchSessions{Uses: []command.SessionUse{{Hash: testHash(0), At: l.now}}})
	l.send(late)
	l.now += 600_000_000
	l.mustApply("", &command.TouchSessions{})
	if l.formatSessions() != "" {
		t.Error("an idle session still exists")
	}
	l.mustReject("", &command.TouchSessions{Uses: make([]command.SessionUse, command.MaxSessionUses+1)}, directory.KindTooLarge)
	l.checkAndReloadFromSnapshot()
}

// A session is extended if it was used before its idle timeout, even if the ledger learns of the use only later. A use
// after the timeout does not extend the session.
func TestTouchSessions_ignoresUseAfterIdleTimeout(t *testing.T) {
	for at, want := range map[directory.Time]bool{599_999_999: true, 600_000_000: false} {
		l := newSessionLedger(t, 1)
		l.mustApply("acme", l.signInCommandWithDetails(0, 0))
		opened := l.now
		session, _ := l.fsm.View().Session(testHash(0))
		l.now += 700_000_000
		fork := l.fsm.View().Fork() // the expired session still exists in the fork
		tx := newTxn(fork, &command.Command{})
		tx.now = l.now
		if got := touchSession(tx, &command.SessionUse{Hash: session.Hash, At: opened + at}); got != want {
			t.Errorf("use at %d recorded = %v, want %v", at, got, want)
		}
	}
}

func TestJoinSession(t *testing.T) {
	l := newSessionLedger(t, 1)
	l.mustApply("acme", l.signInCommandWithDetails(0, 0))
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	l.mustReject("nowhere", l.newJoinSessionCommand(0, "notified", 0), directory.KindNotFound)
	l.mustReject("other", l.newJoinSessionCommand(0, "notified", 0), directory.KindUnauthenticated)
	l.mustReject("acme", l.newJoinSessionCommand(1, "notified", 0), directory.KindUnauthenticated)
	l.mustReject("acme", l.newJoinSessionCommand(0, "nothing", 0), directory.KindNotFound)
	late := l.newJoinSessionCommand(0, "notified", 0)
	late.CodeExpiry = l.now - 1
	l.mustReject("acme", late, directory.KindUnauthenticated)
	l.mustApply("acme", l.newJoinSessionCommand(0, "notified", 0))
	l.mustReject("acme", l.newJoinSessionCommand(0, "quiet", 0), directory.KindReplayed)
	l.mustApply("acme", l.newJoinSessionCommand(0, "notified", 1))
	l.mustApply("acme", l.newJoinSessionCommand(0, "quiet", 2))
	session, _ := l.fsm.View().Session(testHash(0))
	if want := []directory.ApplicationID{"notified", "quiet"}; !slices.Equal(session.Applications, want) {
		t.Errorf("applications %v, want %v", session.Applications, want)
	}
	for i := range directory.MaxSessionApplications {
		id := directory.ApplicationID(fmt.Sprint("app-", i))
		l.mustApply("", &command.PutApplication{
			ID: id, ApplicationFields: directory.ApplicationFields{
				Name: "x", RedirectURIs: []string{"https://app.example/callback"},
			},
		})
		l.mustApply("acme", l.newJoinSessionCommand(0, id, 10+i))
	}
	session, _ = l.fsm.View().Session(testHash(0))
	if n := len(session.Applications); n != directory.MaxSessionApplications || slices.Contains(session.Applications, "quiet") {
		t.Errorf("%d applications, want the limit with the oldest evicted: %v", n, session.Applications)
	}
	l.checkAndReloadFromSnapshot()
}

// When a session ends for any reason, the applications that used it are notified.
func TestSessionEnd_notifiesApplications(t *testing.T) {
	for name, end := range map[string]command.Payload{
		"deactivated":          &command.ReplaceUser{ID: userID(0), UserFields: testUserFields(0, false)},
		"deleted":              &command.DeleteUser{ID: userID(0)},
		"connection deleted":   &command.DeleteConnection{ID: "connection"},
		"connection disabled":  &command.PutConnection{ID: "connection", Issuer: "https://idp.example", ClientID: "client"},
		"organization deleted": &command.DeleteOrganization{},
		"signed out":           &command.CloseSession{Hash: testHash(0)},
		"ended":                &command.EndSessions{User: userID(0)},
		"unlinked": &command.DeleteLink{
			Connection: "connection", Issuer: "https://idp.example", Subject: string(userID(0)),
		},
		"swept": nil,
	} {
		t.Run(name, func(t *testing.T) {
			l := newSessionLedger(t, 1)
			l.mustApply("acme", l.signInCommandWithDetails(0, 0))
			l.mustApply("acme", l.newJoinSessionCommand(0, "notified", 0))
			l.mustApply("acme", l.newJoinSessionCommand(0, "quiet", 1))
			if end == nil {
				l.now += 600_000_000
				end = &command.CloseSession{}
			}
			l.mustApply("acme", end)
			if got, want := l.formatMessages(directory.MessageLogout), "acme notified user-0 session-0"; got != want ||
				l.fsm.View().SessionCount() != 0 {
				t.Errorf("messages %q, want %q; %d sessions", got, want, l.fsm.View().SessionCount())
			}
			l.checkAndReloadFromSnapshot()
		})
	}
}

func TestDeleteLink(t *testing.T) {
	l := newSessionLedger(t, 2)
	l.mustApply("acme", l.signInCommandWithDetails(0, 0))
	l.mustApply("acme", l.signInCommandWithDetails(1, 1))
	d := command.DeleteLink{Connection: "connection", Issuer: "https://idp.example", Subject: "nobody"}
	l.mustReject("nowhere", &d, directory.KindNotFound)
	l.mustReject("acme", &d, directory.KindNotFound)
	d.Subject = string(userID(0))
	l.mustApply("acme", &d)
	l.mustReject("acme", &d, directory.KindNotFound)
	if got := l.formatSessions(); got != "session-1" {
		t.Errorf("remaining sessions are %q", got)
	}
	relink := l.signInCommandWithDetails(0, 2)
	relink.Subject = "another name"
	l.mustApply("acme", relink) // the user may be linked again
	l.checkAndReloadFromSnapshot()
}
