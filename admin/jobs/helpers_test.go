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
	"domicile/fsm/state"
	"domicile/internal/ui"
	"domicile/mail"
	"domicile/mail/mailtest"
)

// testEnv is a ledger with a manually advanced clock, and a mail sink.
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
	w := &testEnv{T: t}
	w.isLeader.Store(true)
	w.resetLedger(command.MaxLevel)
	return w
}

// resetLedger replaces the ledger with an empty one at the given level.
func (w *testEnv) resetLedger(level uint64) {
	w.Helper()
	w.Ledger = fsmtest.New(w, identity, level)
	w.Stop(time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC))
	w.AfterApply(func(c command.Command) error {
		if c.Payload.Kind() == command.KindAckMessages {
			w.ackCommands.Add(1)
		}
		return nil
	})
}

// failUnavailable is a proposal hook that fails every command as if there were no leader.
func failUnavailable(command.Command) error {
	return directory.Unavailable(time.Second, nil, "no leader")
}

// deps returns the job dependencies for one node, using the mail server at w.address.
func (w *testEnv) deps() Deps {
	w.Helper()
	sender, err := mail.New(mail.Config{
		Server: w.address, Security: mail.None, From: "Domicile <no-reply@us.example.com>", Now: w.Now,
	})
	if err != nil {
		w.Fatal(err)
	}
	return Deps{
		Viewer: w, Proposer: w, IsLeader: w.isLeader.Load, Mailer: sender, Now: w.Now, Logger: slog.New(slog.DiscardHandler),
		Region:   directory.Region{ID: "us", Name: "United States", URL: "https://us.example.com"},
		Language: ui.New().Languages()[0], Metrics: NewMetrics(prometheus.NewRegistry()),
	}
}

// startMailServer starts an SMTP server for the sink and returns a function that stops it.
func (w *testEnv) startMailServer() (stop func()) {
	w.Helper()
	address := w.address
	if address == "" {
		address = "127.0.0.1:0"
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		w.Fatal(err)
	}
	w.address = listener.Addr().String()
	server, done := w.sink.Server(), make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	return sync.OnceFunc(func() {
		_, _ = server.Close(), listener.Close()
		<-done
	})
}

func (w *testEnv) createOrganization(id directory.OrganizationID, root string) {
	w.Helper()
	w.MustApply(id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: string(id), Name: "The " + string(id), RootEmail: root, Profile: directory.ProfileInterop,
	}})
}

// addFailures appends failures to an organization's sync log.
func (w *testEnv) addFailures(org directory.OrganizationID, rows ...directory.SyncRow) {
	w.Helper()
	for i := range rows {
		if rows[i].Status == 0 {
			rows[i].Status = 400
		}
	}
	w.MustApply(org, &command.AppendSyncLog{Rows: rows})
}

func (w *testEnv) syncCounts(org directory.OrganizationID) directory.SyncCounts {
	w.Helper()
	o, ok := w.FSM.View().Organization(org)
	if !ok {
		w.Fatalf("no organization %s", org)
	}
	return o.SyncCounts()
}

// createApplications creates region applications with the given IDs.
func (w *testEnv) createApplications(ids ...directory.ApplicationID) {
	w.Helper()
	for _, id := range ids {
		w.MustApply("", &command.PutApplication{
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
func (w *testEnv) createConnection(org directory.OrganizationID, id directory.ConnectionID, expires directory.Time) {
	w.Helper()
	w.putConnection(org, &command.PutConnection{
		ID: id, Issuer: "https://idp.example",
		ClientID: "client of " + string(id), Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic}, SecretExpires: expires,
	})
}

// putConnection stores a connection and acknowledges the resulting messages, so that no email is sent.
func (w *testEnv) putConnection(org directory.OrganizationID, p *command.PutConnection) {
	w.Helper()
	w.MustApply(org, p)
	ack := new(command.AckMessages)
	for message := range w.FSM.View().Messages() {
		if message.Kind == directory.MessageConnection {
			ack.IDs = append(ack.IDs, directory.MessageID{Seq: message.Seq, Ordinal: message.Ordinal})
		}
	}
	w.MustApply("", ack)
}

// queueLogouts opens and ends n sessions with an application, each for a separate user, and returns the session IDs.
func (w *testEnv) queueLogouts(application directory.ApplicationID, n int) []string {
	w.Helper()
	return w.queueLogoutsWithPrefix(application, string(application), n)
}

// queueLogoutsWithPrefix is like queueLogouts, but uses the given prefix for the session IDs.
func (w *testEnv) queueLogoutsWithPrefix(application directory.ApplicationID, prefix string, n int) []string {
	w.Helper()
	const org = "acme"
	if _, ok := w.FSM.View().Organization(org); !ok {
		w.createOrganization(org, "")
	}
	if _, ok := w.FSM.View().Connection("idp"); !ok {
		w.createConnection(org, "idp", 0)
	}
	connection, _ := w.FSM.View().Connection("idp")
	expiry := toLedgerTime(w.Now().Add(time.Hour))
	var sids []string
	for i := range n {
		name := fmt.Sprintf("%s-%d", prefix, i)
		var hash, transaction, code directory.Hash
		copy(hash[:], name)
		copy(transaction[:], "transaction "+name)
		copy(code[:], "code "+name)
		w.MustApply(org, &command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			UserFields: command.UserFields{
				Active: true, UserName: name, UserNameKey: name, Attributes: "{}",
			},
		})
		w.MustApply(org, &command.OpenSession{
			ID: directory.SessionID(name), Hash: hash,
			User: directory.ResourceID(name), Connection: "idp",
			ConnectionVersion: connection.Version, Transaction: transaction, TransactionExpiry: expiry,
			Lifetime: int64(time.Hour / time.Microsecond),
			Issuer:   "https://idp.example", Subject: name,
		})
		w.MustApply(org, &command.JoinSession{Session: hash, Application: application, Code: code, CodeExpiry: expiry})
		w.MustApply(org, &command.CloseSession{Hash: hash})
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
