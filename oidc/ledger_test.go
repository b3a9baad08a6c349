package oidc

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// ledger is a level 1 test ledger with one organization, acme, which owns the domains acme.example and acme.test.
type ledger struct {
	*fsmtest.Ledger
	tb testing.TB
}

const (
	acme       directory.OrganizationID = "acme"
	connection directory.ConnectionID   = "connection"
	testIssuer                          = "https://idp.example"
)

func testIdentity() state.Identity { return state.Identity{Region: "eu", Cluster: "cluster-1"} }

func newLedger(tb testing.TB) *ledger {
	tb.Helper()
	l := &ledger{tb: tb, Ledger: fsmtest.New(tb, testIdentity(), levels.Max)}
	l.mustApply(&command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example", "acme.test"}, RootEmail: "root@acme.example",
		Profile: directory.ProfileInterop,
	}})
	l.mustApply(&command.PutConnection{
		ID: connection, Issuer: testIssuer, ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	return l
}

func (l *ledger) mustApply(p command.Payload) {
	l.tb.Helper()
	l.MustApply(acme, p)
}

// addUser creates a user and uses name as the user ID.
func (l *ledger) addUser(source directory.Source, name, external string, active bool, emails ...string) {
	l.tb.Helper()
	l.mustApply(&command.CreateUser{ID: directory.ResourceID(name), Source: source, UserFields: command.UserFields{
		Active: active, UserName: name, UserNameKey: directory.Fold(name), ExternalID: external, Emails: emails,
		Attributes: "{}",
	}})
}

// openSession opens a session for a user and returns the cookie value.
func (l *ledger) openSession(user, subject string) string {
	l.tb.Helper()
	token, hash := seal.MintToken("dom_eu_session_")
	conn, _ := l.FSM.View().Connection(connection)
	l.mustApply(&command.OpenSession{
		ID: directory.SessionID(seal.NewID()), Hash: hash, User: directory.ResourceID(user), Connection: connection,
		ConnectionVersion: conn.Version, Transaction: seal.HashToken(seal.NewID()),
		Lifetime:          int64(directory.DefaultSessionLifetime),
		TransactionExpiry: directory.Time(time.Now().Add(time.Hour).UnixMicro()), Issuer: testIssuer, Subject: subject,
	})
	return token.Reveal()
}

func (l *ledger) newService() *Service {
	return New(Deps{
		Proposer: l, Viewer: l, Keyring: seal.GenerateKeyring(), Identity: testIdentity(),
		Region: directory.Region{ID: "eu", LoginURL: "https://EU.example.com/login"},
	})
}
