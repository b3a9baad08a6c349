package fsm

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

const (
	founder = "ada@acme.example"
	shared  = "it@acme.example"
)

// newRootUserLedger returns a ledger in which the root user is signed in with a passkey and has a recovery code.
func newRootUserLedger(t *testing.T) *ledger {
	l := newSessionLedger(t, 0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	l.setRootEmail(founder)
	l.mustApply("acme", l.newPutPasskeyCommand(founder, 0))
	l.mustApply("acme", &command.PutRecovery{
		Email: founder, Handle: "handle-" + founder, Hashes: []directory.Hash{testHash(50)},
	})
	l.signInRoot(founder, 1)
	return l
}

// setRootEmail changes the root user's email address on behalf of the operator.
func (l *ledger) setRootEmail(address string) {
	l.Helper()
	org := l.organization("acme").Record()
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: org.Slug, Name: org.Name, Domains: org.Domains, Profile: org.Profile, RootEmail: address,
		BreakGlass: org.BreakGlass,
	}})
}

func (l *ledger) signInRoot(address string, n int) {
	l.Helper()
	l.mustApply("acme", &command.OpenLocalSession{
		ID: directory.SessionID(fmt.Sprint("root-session-", n)), Hash: testHash(100 + n), Email: address, User: "root",
		Challenge: testHash(200 + n), ChallengeExpiry: l.now + 600_000_000, Passkey: "key-0", Lifetime: 3600_000_000,
	})
}

func (l *ledger) newChangeRootEmailCommand(from, to string, n int) *command.MoveRoot {
	return &command.MoveRoot{From: from, To: to, Challenge: testHash(300 + n), ChallengeExpiry: l.now + 600_000_000}
}

// If a company's founder changes the root user's email address to a shared mailbox, the root user is signed out but
// keeps its credentials. The identity provider can then provision a regular user with the founder's personal email
// address.
func TestChangeRootEmail(t *testing.T) {
	l := newRootUserLedger(t)
	l.mustApply("acme", l.newChangeRootEmailCommand(founder, shared, 1))
	o := l.organization("acme")
	credentials, ok := o.Credentials(shared)
	if !ok || len(credentials.Passkeys) != 1 || len(credentials.Recovery) != 1 || credentials.Handle != "handle-"+founder {
		t.Errorf("credentials %+v", credentials)
	}
	if _, ok := o.Credentials(founder); ok {
		t.Error("the old address still has credentials")
	}
	if root, _ := o.RootUser(); root.Email() != shared || o.Record().RootEmail != shared {
		t.Errorf("root user %+v", root)
	}
	if n := l.fsm.View().SessionCount(); n != 0 {
		t.Errorf("%d sessions are open", n)
	}
	if messages := l.formatMessages(directory.MessageRootEmailChanged); !strings.Contains(messages, founder+" "+shared) {
		t.Errorf("messages %q", messages)
	}
	if messages := l.formatMessages(directory.MessageSetup); strings.Contains(messages, shared) {
		t.Errorf("the new address was sent an enrollment link: %q", messages)
	}
	l.signInRoot(shared, 2)
	l.mustApply("acme", &command.CreateUser{ID: "ada", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: founder, UserNameKey: founder, Emails: []string{founder}, Attributes: "{}",
	}})
	// Changing the email address back would lock out the user who now has that address.
	l.mustReject("acme", l.newChangeRootEmailCommand(shared, founder, 2), directory.KindConflict)
	l.checkAndReloadFromSnapshot()
}

func TestChangeRootEmail_rejectsInvalidChanges(t *testing.T) {
	l := newRootUserLedger(t)
	l.inviteUser("guest", "guest@contractor.org")
	org := l.organization("acme").Record()
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: org.Slug, Name: org.Name, Domains: org.Domains, Profile: org.Profile, RootEmail: founder,
		BreakGlass: []string{"spare@acme.example"},
	}})
	for name, c := range map[string]struct {
		from, to string
		want     directory.Kind
	}{
		"no address":          {founder, "acme.example", directory.KindInvalid},
		"not folded":          {founder, "IT@acme.example", directory.KindInvalid},
		"a look-alike":        {founder, "іt@acme.example", directory.KindInvalid}, // a Cyrillic letter
		"too long":            {founder, strings.Repeat("x", 400) + "@acme.example", directory.KindInvalid},
		"same address":        {founder, founder, directory.KindConflict},
		"break-glass address": {founder, "spare@acme.example", directory.KindConflict},
		"invited user":        {founder, "guest@contractor.org", directory.KindConflict},
		"outdated address":    {"old@acme.example", shared, directory.KindStale},
	} {
		t.Run(name, func(t *testing.T) { l.mustReject("acme", l.newChangeRootEmailCommand(c.from, c.to, 1), c.want) })
	}
	late := l.newChangeRootEmailCommand(founder, shared, 1)
	late.ChallengeExpiry = l.now - 1
	l.mustReject("acme", late, directory.KindUnauthenticated)
	l.mustApply("acme", l.newChangeRootEmailCommand(founder, shared, 1))
	l.mustReject("acme", l.newChangeRootEmailCommand(shared, "next@acme.example", 1), directory.KindReplayed)
	l.mustApply("acme", &command.DeleteCredentials{Email: shared})
	// The change is rejected because the root user has no credentials and could not sign in afterward.
	l.mustReject("acme", l.newChangeRootEmailCommand(shared, "next@acme.example", 2), directory.KindConflict)
	l.checkAndReloadFromSnapshot()
}

// If an attacker changes the root user's email address, the owner of the old address can revert the change. The
// attacker then loses all credentials and sessions, regardless of any changes made in the meantime.
func TestRevertRootEmail_locksOutNewAddress(t *testing.T) {
	l := newRootUserLedger(t)
	first := l.mustApply("acme", l.newChangeRootEmailCommand(founder, "eve@evil.example", 1)).Seq
	l.mustApply("acme", l.newPutPasskeyCommand("eve@evil.example", 7))
	second := l.mustApply("acme", l.newChangeRootEmailCommand("eve@evil.example", "eve@other.example", 2)).Seq
	l.signInRoot("eve@other.example", 3)

	l.mustReject("acme", &command.MoveRoot{RevertSeq: 1}, directory.KindStale)
	l.mustApply("acme", &command.MoveRoot{RevertSeq: first})
	o := l.organization("acme")
	if o.Record().RootEmail != founder || o.CredentialsCount() != 0 || l.fsm.View().SessionCount() != 0 {
		t.Errorf("the root user is %s, with %d credentials and %d sessions", o.Record().RootEmail, o.CredentialsCount(),
			l.fsm.View().SessionCount())
	}
	if messages := l.formatMessages(directory.MessageRootEmailReverted); !strings.Contains(messages,
		founder+" eve@other.example") {
		t.Errorf("messages %q", messages)
	}
	l.mustReject("acme", &command.MoveRoot{RevertSeq: first}, directory.KindStale) // already reverted
	// Reverting the first change also discarded the second one.
	l.mustReject("acme", &command.MoveRoot{RevertSeq: second}, directory.KindStale)
	l.checkAndReloadFromSnapshot()
}

// Reverting also signs out an attacker who changed the email address and then changed it back.
func TestRevertRootEmail_alwaysEndsSessions(t *testing.T) {
	l := newRootUserLedger(t)
	first := l.mustApply("acme", l.newChangeRootEmailCommand(founder, "eve@evil.example", 1)).Seq
	l.mustApply("acme", l.newChangeRootEmailCommand("eve@evil.example", founder, 2))
	l.signInRoot(founder, 3)
	l.mustApply("acme", &command.MoveRoot{RevertSeq: first})
	if o := l.organization("acme"); o.Record().RootEmail != founder || o.CredentialsCount() != 0 ||
		l.fsm.View().SessionCount() != 0 {
		t.Errorf("%d credentials and %d sessions are left", o.CredentialsCount(), l.fsm.View().SessionCount())
	}
	l.checkAndReloadFromSnapshot()
}

func TestRevertRootEmail_failsAfterDeadline(t *testing.T) {
	l := newRootUserLedger(t)
	first := l.mustApply("acme", l.newChangeRootEmailCommand(founder, shared, 1)).Seq
	second := l.mustApply("acme", l.newChangeRootEmailCommand(shared, "b@acme.example", 2)).Seq
	l.mustApply("acme", l.newChangeRootEmailCommand("b@acme.example", "c@acme.example", 3))
	l.mustReject("acme", l.newChangeRootEmailCommand("c@acme.example", "d@acme.example", 4), directory.KindTooLarge)
	l.now += directory.RootEmailRevertPeriod
	l.mustReject("acme", &command.MoveRoot{RevertSeq: first}, directory.KindStale)
	next := l.mustApply("acme", l.newChangeRootEmailCommand("c@acme.example", "d@acme.example", 5)).Seq
	l.mustReject("acme", &command.MoveRoot{RevertSeq: second}, directory.KindStale)
	if moves := l.organization("acme").Record().RootMoves; len(moves) != 1 {
		t.Errorf("moves %+v", moves)
	}
	l.setRootEmail("operator@acme.example") // the operator's change cannot be reverted
	l.mustReject("acme", &command.MoveRoot{RevertSeq: next}, directory.KindStale)
	l.checkAndReloadFromSnapshot()
}
