package jobs

import (
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/ui"
	"domicile/mail"
	"domicile/mail/mailtest"
)

// testEnv provides a ledger, a fake clock and a mail sink.
type testEnv struct {
	*testing.T
	*fsmtest.Ledger
	sink    mailtest.Sink
	address string

	isLeader    atomic.Bool
	ackCommands atomic.Int64 // number of AckMessages commands
}

var identity = state.Identity{Region: "us", Cluster: "test"}

func newTestEnv(t *testing.T) *testEnv {
	t.Helper()
	env := &testEnv{T: t}
	env.isLeader.Store(true)
	env.resetLedger(levels.Max)
	return env
}

// resetLedger replaces the ledger with an empty one at the given level.
func (env *testEnv) resetLedger(level uint64) {
	env.Helper()
	env.Ledger = fsmtest.New(env, identity, level)
	env.Stop(time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC))
	env.SetAfterApplyHook(func(c command.Command) error {
		if c.Payload.Kind() == command.KindAckMessages {
			env.ackCommands.Add(1)
		}
		return nil
	})
}

// returnUnavailableError is a proposal hook that fails every command as if there were no leader.
func returnUnavailableError(command.Command) error {
	return directory.Unavailable(time.Second, nil, "no leader")
}

// deps returns the job dependencies for one node, using the mail server at env.address.
func (env *testEnv) deps() Deps {
	env.Helper()
	sender, err := mail.New(mail.Config{
		Server: env.address, Security: mail.None, From: "Domicile <no-reply@us.example.com>", Now: env.Now,
	})
	if err != nil {
		env.Fatal(err)
	}
	return Deps{
		Viewer: env, Proposer: env, IsLeader: env.isLeader.Load, Mailer: sender, Now: env.Now,
		Logger:   slog.New(slog.DiscardHandler),
		Region:   directory.Region{ID: "us", Name: "United States", URL: "https://us.example.com"},
		Language: ui.New().Languages()[0], Metrics: NewMetrics(prometheus.NewRegistry()),
	}
}

// startMailServer starts an SMTP server for the sink and returns a function that stops it.
func (env *testEnv) startMailServer() (stop func()) {
	env.Helper()
	address := env.address
	if address == "" {
		address = "127.0.0.1:0"
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		env.Fatal(err)
	}
	env.address = listener.Addr().String()
	server, done := env.sink.Server(), make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	return sync.OnceFunc(func() {
		_, _ = server.Close(), listener.Close()
		<-done
	})
}

func (env *testEnv) createOrganization(id directory.OrganizationID, root string) {
	env.Helper()
	env.MustApply(id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: string(id), Name: "The " + string(id), RootEmail: root, Profile: directory.ProfileInterop,
	}})
}

// addFailures appends failures to an organization's sync log.
func (env *testEnv) addFailures(org directory.OrganizationID, rows ...directory.SyncRow) {
	env.Helper()
	for i := range rows {
		if rows[i].Status == 0 {
			rows[i].Status = 400
		}
	}
	env.MustApply(org, &command.AppendSyncLog{Rows: rows})
}

func (env *testEnv) syncCounts(org directory.OrganizationID) directory.SyncCounts {
	env.Helper()
	o, ok := env.FSM.View().Organization(org)
	if !ok {
		env.Fatalf("no organization %s", org)
	}
	return o.SyncCounts()
}

// createApplications registers applications with the given IDs in the region.
func (env *testEnv) createApplications(ids ...directory.ApplicationID) {
	env.Helper()
	for _, id := range ids {
		env.MustApply("", &command.PutApplication{
			ID: id,
			ApplicationFields: directory.ApplicationFields{
				Name: "The " + string(id), RedirectURIs: []string{"https://app.example/callback"},
				BackChannelURI: "https://app.example/logout",
			},
		})
	}
}

// createConnection creates or replaces an enabled connection whose client secret expires at the given time. Zero means
// that the expiry is unknown.
func (env *testEnv) createConnection(org directory.OrganizationID, id directory.ConnectionID, expires directory.Time) {
	env.Helper()
	env.putConnection(org, &command.PutConnection{
		ID: id, Issuer: "https://idp.example",
		ClientID: "client of " + string(id), Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic}, SecretExpires: expires,
	})
}

// putConnection stores a connection and acknowledges the resulting messages, so that no email is sent.
func (env *testEnv) putConnection(org directory.OrganizationID, p *command.PutConnection) {
	env.Helper()
	env.MustApply(org, p)
	ack := new(command.AckMessages)
	for message := range env.FSM.View().Messages() {
		if message.Kind == directory.MessageConnection {
			ack.IDs = append(ack.IDs, directory.MessageID{Seq: message.Seq, Ordinal: message.Ordinal})
		}
	}
	env.MustApply("", ack)
}

// queueLogouts signs n different users in to an application and then ends their sessions. It returns the session IDs.
func (env *testEnv) queueLogouts(application directory.ApplicationID, n int) []string {
	env.Helper()
	return env.queueLogoutsWithPrefix(application, string(application), n)
}

// queueLogoutsWithPrefix is like queueLogouts, but uses the given prefix for the session IDs.
func (env *testEnv) queueLogoutsWithPrefix(application directory.ApplicationID, prefix string, n int) []string {
	env.Helper()
	const org = "acme"
	if _, ok := env.FSM.View().Organization(org); !ok {
		env.createOrganization(org, "")
	}
	if _, ok := env.FSM.View().Connection("idp"); !ok {
		env.createConnection(org, "idp", 0)
	}
	connection, _ := env.FSM.View().Connection("idp")
	expiry := toLedgerTime(env.Now().Add(time.Hour))
	var sids []string
	for i := range n {
		name := fmt.Sprintf("%s-%d", prefix, i)
		var hash, transaction, code directory.Hash
		copy(hash[:], name)
		copy(transaction[:], "transaction "+name)
		copy(code[:], "code "+name)
		env.MustApply(org, &command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			UserFields: command.UserFields{
				Active: true, UserName: name, UserNameKey: name, Attributes: "{}",
			},
		})
		env.MustApply(org, &command.OpenSession{
			ID: directory.SessionID(name), Hash: hash,
			User: directory.ResourceID(name), Connection: "idp",
			ConnectionVersion: connection.Version, Transaction: transaction, TransactionExpiry: expiry,
			Lifetime: int64(time.Hour / time.Microsecond),
			Issuer:   "https://idp.example", Subject: name,
		})
		env.MustApply(org, &command.JoinSession{Session: hash, Application: application, Code: code, CodeExpiry: expiry})
		env.MustApply(org, &command.CloseSession{Hash: hash})
		sids = append(sids, name)
	}
	return sids
}

func counterValue(t *testing.T, c prometheus.Counter) float64 {
	t.Helper()
	var m dto.Metric
	if err := c.Write(&m); err != nil {
		t.Fatal(err)
	}
	return m.GetCounter().GetValue()
}
