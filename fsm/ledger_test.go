package fsm

import (
	"encoding/binary"
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// ledger wraps an FSM so that a test can apply commands one at a time.
type ledger struct {
	testing.TB
	fsm   *FSM
	now   directory.Time
	index uint64
}

func newLedger(t testing.TB) *ledger { return &ledger{TB: t, fsm: newFSM(t), now: testEpoch} }

// newCommand wraps p in a command with a new request ID and a deadline ten seconds from now.
func (l *ledger) newCommand(org directory.OrganizationID, p command.Payload) command.Command {
	l.index++
	c := command.Command{Deadline: l.now + 10_000_000, Organization: org, Actor: "operator", Payload: p}
	binary.BigEndian.PutUint64(c.RequestID[:], l.index)
	return c
}

// send applies the commands as a single log entry.
func (l *ledger) send(commands ...command.Command) []command.Result {
	l.Helper()
	return apply(l, l.fsm, l.index, l.encodeEntry(commands...))
}

func (l *ledger) encodeEntry(commands ...command.Command) []byte {
	entry := command.Entry{Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: l.now}
	for i := range commands {
		entry.Commands = append(entry.Commands, commands[i].Encode())
	}
	return entry.Encode()
}

// mustApply applies a command that must succeed.
func (l *ledger) mustApply(org directory.OrganizationID, p command.Payload) command.Result {
	l.Helper()
	r := l.send(l.newCommand(org, p))[0]
	if r.Error != nil {
		l.Fatalf("%s: %v", p.Kind(), r.Error)
	}
	return r
}

// mustReject applies a command that must be rejected with an error of the given kind.
func (l *ledger) mustReject(org directory.OrganizationID, p command.Payload, kind directory.Kind) {
	l.Helper()
	before := l.fsm.View()
	r := l.send(l.newCommand(org, p))[0]
	if r.Error == nil || r.Error.Kind != kind {
		l.Errorf("%s: result %+v, want %s", p.Kind(), r, kind)
	}
	if r.Changed || r.Version != 0 {
		l.Errorf("%s: a rejected command reports a change: %+v", p.Kind(), r)
	}
	if before.SessionCount() != l.fsm.View().SessionCount() || before.OrganizationCount() != l.fsm.View().OrganizationCount() {
		l.Errorf("%s: a rejected command changed the state", p.Kind())
	}
}

func (l *ledger) organization(org directory.OrganizationID) *state.Organization {
	l.Helper()
	o, ok := l.fsm.View().Organization(org)
	if !ok {
		l.Fatalf("no organization %s", org)
	}
	return o
}

// withAcme creates the organization acme with a connection and n active users (user-0, user-1, …), and returns l.
func (l *ledger) withAcme(n int) *ledger {
	l.mustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
	}})
	l.mustApply("acme", &command.PutConnection{
		ID: "connection", Issuer: "https://idp.example", ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	for i := range n {
		l.mustApply("acme", createUserCommand(i))
	}
	return l
}

func createUserCommand(i int) *command.CreateUser {
	return &command.CreateUser{ID: userID(i), Source: directory.SourceSCIM, UserFields: testUserFields(i, true)}
}

func userID(i int) directory.ResourceID { return directory.ResourceID(fmt.Sprintf("user-%d", i)) }

func testUserFields(i int, active bool) command.UserFields {
	name := fmt.Sprintf("user.%d@acme.example", i)
	return command.UserFields{
		Active: active, UserName: name, UserNameKey: name, DisplayName: "User", Emails: []string{name}, Attributes: "{}",
	}
}

// signInCommand returns a command that signs in the i-th user. Each value of n produces a different session and sign-in
// transaction.
func (l *ledger) signInCommand(i, n int) *command.OpenSession {
	connection, _ := l.organization("acme").Connection("connection")
	return &command.OpenSession{
		ID: directory.SessionID(fmt.Sprint("session-", n)), Hash: testHash(n), User: userID(i), Connection: "connection",
		ConnectionVersion: connection.Version, Transaction: testHash(n), TransactionExpiry: l.now + 600_000_000,
		Lifetime: 3600_000_000, Issuer: "https://idp.example", Subject: string(userID(i)),
	}
}

func testHash(n int) (hash directory.Hash) {
	binary.BigEndian.PutUint64(hash[:], uint64(n)+1)
	return hash
}
