package fsm

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// localSignInCommand returns a command that opens a local session for the given email address. Each value of n produces
// a different session and challenge.
func (l *ledger) localSignInCommand(n int, address string) *command.OpenLocalSession {
	return &command.OpenLocalSession{
		ID: directory.SessionID(fmt.Sprint("session-", n)), Hash: testHash(n), Email: address, User: "root-1",
		Challenge:       testHash(20_000 + n),
		ChallengeExpiry: l.now + 300_000_000, Lifetime: 7200_000_000,
		SessionDetails: command.SessionDetails{Idle: 600_000_000, Agent: "Safari"},
	}
}

// inviteUser creates an invited user, with the given email address as the user name.
func (l *ledger) inviteUser(id directory.ResourceID, address string) {
	l.mustApply("acme", &command.CreateUser{ID: id, Source: directory.SourceInvited, UserFields: command.UserFields{
		Active: true, UserName: address, UserNameKey: address, Emails: []string{address}, Attributes: "{}",
	}})
}

// updateAcme builds the default fields for acme, passes them to change, and stores the result.
func (l *ledger) updateAcme(change func(*command.OrganizationFields)) {
	fields := command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
		RootEmail: "root@acme.example",
	}
	change(&fields)
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: fields})
}

func TestOpenLocalSession_signsInRootUser(t *testing.T) {
	l := newSessionLedger(t, 1)
	if _, ok := l.organization("acme").RootUser(); ok {
		t.Fatal("a root user exists before the first sign-in")
	}
	taken := l.localSignInCommand(0, "root@acme.example")
	taken.User = userID(0)
	l.mustReject("acme", taken, directory.KindConflict)
	l.mustApply("acme", l.localSignInCommand(0, "root@acme.example"))
	root, _ := l.organization("acme").RootUser()
	if root.ID != "root-1" || root.UserName != "root@acme.example" || root.UserNameKey != rootKey || !root.Active ||
		root.DisplayName != "Root user" {
		t.Errorf("the root user is %+v", root)
	}
	second := l.localSignInCommand(1, "root@acme.example")
	second.User = "root-2"
	l.mustApply("acme", second)
	if current, _ := l.organization("acme").RootUser(); current.ID != root.ID ||
		l.organization("acme").UserCount(directory.SourceRoot) != 1 {
		t.Error("a second root user was created")
	}
	session, _ := l.fsm.View().Session(testHash(1))
	if session.Kind != directory.SessionLocal || session.User != "root-1" || session.Connection != "" || session.Email != "" ||
		session.Expires != l.now+7200_000_000 || session.Idle != 600_000_000 || session.Agent != "Safari" || session.Seq == 0 {
		t.Errorf("session %+v", session)
	}
	l.updateAcme(func(f *command.OrganizationFields) { f.RootEmail = "boss@acme.example" })
	l.mustReject("acme", l.localSignInCommand(2, "root@acme.example"), directory.KindForbidden)
	l.mustApply("acme", l.localSignInCommand(2, "boss@acme.example"))
	if moved, _ := l.organization("acme").RootUser(); moved.Email() != "boss@acme.example" || moved.ID != root.ID ||
		moved.Version == root.Version {
		t.Errorf("the root user is %+v", moved)
	}
	l.checkAndReloadFromSnapshot()
}

// The root user can sign in even if another user already has its reserved user name, rootKey.
func TestOpenLocalSession_succeedsIfRootUserNameIsTaken(t *testing.T) {
	l := newSessionLedger(t, 0)
	squatter := testUserFields(0, true)
	squatter.UserName, squatter.UserNameKey = rootKey, rootKey
	l.mustApply("acme", &command.CreateUser{ID: "squatter", Source: directory.SourceSCIM, UserFields: squatter})
	l.mustApply("acme", l.localSignInCommand(0, "root@acme.example"))
	if root, ok := l.organization("acme").RootUser(); !ok || root.UserNameKey == rootKey {
		t.Errorf("the root user is %+v", root)
	}
	l.checkAndReloadFromSnapshot()
}

// Unlike other users, the root user cannot be deleted, converted or renamed.
func TestRootUser_cannotBeDeletedConvertedOrRenamed(t *testing.T) {
	l := newSessionLedger(t, 1)
	l.mustApply("acme", l.localSignInCommand(0, "root@acme.example"))
	root, _ := l.organization("acme").RootUser()
	l.mustReject("acme", &command.DeleteUser{ID: root.ID}, directory.KindForbidden)
	l.mustReject("acme", &command.ConvertUsers{IDs: []directory.ResourceID{root.ID}, To: directory.SourceSCIM},
		directory.KindInvalid)
	l.mustApply("acme", &command.RenameUsers{})
	if after, _ := l.organization("acme").RootUser(); after != root {
		t.Errorf("the root user is %+v", after)
	}
	deactivated := command.UserFields{UserName: "root", UserNameKey: rootKey, Attributes: "{}"}
	l.mustApply("acme", &command.ReplaceUser{ID: root.ID, UserFields: deactivated})
	l.mustReject("acme", l.localSignInCommand(1, "root@acme.example"), directory.KindForbidden)
	l.checkAndReloadFromSnapshot()
}

func TestOpenLocalSession_rejectsInvalidSignIns(t *testing.T) {
	l := newSessionLedger(t, 1)
	l.inviteUser("ann", "ann@acme.example")
	l.mustApply("acme", l.localSignInCommand(0, "root@acme.example"))
	l.mustApply("acme", &command.PutRecovery{Email: "ann@acme.example", Handle: "h", Hashes: []directory.Hash{testHash(500)}})
	for name, c := range map[string]struct {
		change func(*command.OpenLocalSession)
		want   directory.Kind
	}{
		"used challenge": {func(cmd *command.OpenLocalSession) { cmd.Challenge = testHash(20_000) }, directory.KindReplayed},
		"expired challenge": {
			func(cmd *command.OpenLocalSession) { cmd.ChallengeExpiry = l.now - 1 }, directory.KindUnauthenticated,
		},
		"duplicate hash": {func(cmd *command.OpenLocalSession) { cmd.Hash = testHash(0) }, directory.KindConflict},
		"outsider":       {func(cmd *command.OpenLocalSession) { cmd.Email = "eve@acme.example" }, directory.KindForbidden},
		"empty address":  {func(cmd *command.OpenLocalSession) { cmd.Email = "" }, directory.KindForbidden},
		"provisioned": {
			func(cmd *command.OpenLocalSession) { cmd.Email, cmd.User = "user.0@acme.example", userID(0) },
			directory.KindForbidden,
		},
		"wrong user ID": {
			func(cmd *command.OpenLocalSession) { cmd.Email, cmd.User = "ann@acme.example", userID(0) },
			directory.KindForbidden,
		},
		"unknown recovery code": {
			func(cmd *command.OpenLocalSession) { cmd.Recovery = testHash(501) }, directory.KindForbidden,
		},
		"another's code": {
			func(cmd *command.OpenLocalSession) { cmd.Recovery = testHash(500) }, directory.KindForbidden,
		},
		"unknown passkey": {func(cmd *command.OpenLocalSession) { cmd.Passkey = "key" }, directory.KindForbidden},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := l.localSignInCommand(1, "root@acme.example")
			c.change(cmd)
			l.mustReject("acme", cmd, c.want)
		})
	}
	l.mustReject("nowhere", l.localSignInCommand(1, "root@acme.example"), directory.KindNotFound)
	l.mustApply("acme", l.localSignInCommand(1, "root@acme.example")) // the refused sign-ins did not consume the challenge
}

func TestOpenLocalSession_signsInInvitedUser(t *testing.T) {
	l := newSessionLedger(t, 0)
	l.inviteUser("ann", "ann@acme.example")
	l.inviteUser("bob", "bob@elsewhere.example")
	signInAs := func(n int, id directory.ResourceID, address string) *command.OpenLocalSession {
		cmd := l.localSignInCommand(n, address)
		cmd.User = id
		return cmd
	}
	l.mustApply("acme", signInAs(0, "ann", "ann@acme.example"))
	if s, _ := l.fsm.View().Session(testHash(0)); s.User != "ann" || s.Kind != directory.SessionLocal {
		t.Errorf("session %+v", s)
	}
	l.updateAcme(func(f *command.OrganizationFields) { f.SignIn.RequireSSO = true })
	l.mustReject("acme", signInAs(1, "ann", "ann@acme.example"), directory.KindForbidden)
	l.mustApply("acme", signInAs(2, "bob", "bob@elsewhere.example"))
	l.mustApply("acme", l.localSignInCommand(3, "root@acme.example"))
	l.mustApply("acme", &command.PutConnection{
		ID: "connection", Issuer: "https://idp.example", ClientID: "client",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	l.mustApply("acme", signInAs(4, "ann", "ann@acme.example")) // SSO is not required while no connection is enabled
	l.checkAndReloadFromSnapshot()
}

func TestOpenLocalSession_signsInBreakGlassAccount(t *testing.T) {
	l := newSessionLedger(t, 0)
	l.updateAcme(func(f *command.OrganizationFields) { f.RootEmail, f.BreakGlass = "", []string{"glass@acme.example"} })
	l.mustApply("acme", l.localSignInCommand(0, "glass@acme.example"))
	root, _ := l.organization("acme").RootUser()
	session, _ := l.fsm.View().Session(testHash(0))
	if root.UserName != "root" || len(root.Emails) != 0 {
		t.Errorf("the root user without address is %+v", root)
	}
	if session.Kind != directory.SessionBreakGlass || session.Email != "glass@acme.example" || session.User != root.ID ||
		session.Idle != 0 || session.Expires != l.now+directory.BreakGlassLifetime {
		t.Errorf("session %+v", session)
	}
	if got := l.formatMessages(directory.MessageBreakGlass); got != "acme  glass@acme.example " {
		t.Errorf("messages %q", got)
	}
	short := l.localSignInCommand(1, "glass@acme.example")
	short.Lifetime = 60_000_000
	l.mustApply("acme", short)
	if s, _ := l.fsm.View().Session(testHash(1)); s.Expires != l.now+60_000_000 {
		t.Error("a shorter lifetime was extended")
	}
	l.checkAndReloadFromSnapshot()
}

func TestOpenLocalSession_recordsCredentialUse(t *testing.T) {
	l := newSessionLedger(t, 0)
	codes := []directory.Hash{testHash(500), testHash(501)}
	l.mustApply("acme", &command.PutRecovery{Email: "root@acme.example", Handle: "h", Hashes: codes})
	l.mustApply("acme", &command.PutPasskey{
		Email: "root@acme.example", Handle: "other", Passkey: directory.Passkey{ID: "key", PublicKey: "cose", SignCount: 3},
	})
	cmd := l.localSignInCommand(0, "root@acme.example")
	cmd.Recovery = testHash(500)
	l.mustApply("acme", cmd)
	next := l.localSignInCommand(1, "root@acme.example")
	next.Recovery = testHash(500)
	l.mustReject("acme", next, directory.KindForbidden)
	next.Recovery = directory.Hash{}
	next.Passkey = "key"
	next.SignCount = 9
	l.now++
	l.mustApply("acme", next)
	c, _ := l.organization("acme").Credentials("root@acme.example")
	if len(c.Recovery) != 1 || c.Recovery[0] != testHash(501) || c.Handle != "h" {
		t.Errorf("credentials %+v", c)
	}
	if key := c.Passkeys[0]; key.SignCount != 9 || key.LastUsed != l.now || key.Created == l.now || key.PublicKey != "cose" {
		t.Errorf("passkey %+v", key)
	}
	if _, ok := l.fsm.View().CredentialsByRecoveryCode(testHash(500)); ok {
		t.Error("the used recovery code is still indexed")
	}
	l.checkAndReloadFromSnapshot()
}
