package provider

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func newLedger(t *testing.T) *fsmtest.Ledger {
	t.Helper()
	return fsmtest.New(t, state.Identity{Region: "eu", Cluster: "cluster-1"}, levels.Max)
}

// newClient returns a Client that simulates one node. It stores its documents in the given ledger.
func newClient(ledger *fsmtest.Ledger) *Client {
	return New(Deps{
		Proposer: ledger, Viewer: ledger, Now: ledger.Now, Logger: slog.New(slog.DiscardHandler),
		Metrics: NewMetrics(prometheus.NewRegistry()), Dev: true,
	})
}

func TestLedgerStore_writesNewestQueuedCopy(t *testing.T) {
	ledger := newLedger(t)
	client := newClient(ledger)
	key, now := documentKey{"one", directory.ProviderKeys}, ledger.Now()
	for _, doc := range []rawDocument{{"old", now.Add(-2 * time.Second), 0}, {"new", now, 0}, {"late", now.Add(-time.Second), 0}} {
		client.store.enqueue(t.Context(), key, doc)
	}
	client.store.enqueue(t.Context(), documentKey{"large", directory.ProviderKeys}, rawDocument{
		strings.Repeat("x", directory.MaxProviderDocument+1), now, 0,
	})
	ledger.SetUnavailable(true)
	client.store.enqueue(t.Context(), documentKey{"cut off", directory.ProviderKeys}, rawDocument{"text", now, 0})
	ledger.SetUnavailable(false)
	before := ledger.FSM.View().Seq()
	client.Flush(t.Context())
	if view := ledger.FSM.View(); view.Seq() != before+1 || findStoredDocument(view, key).Text != "new" {
		t.Errorf("%d commands stored %+v, want one command and the newest copy", view.Seq()-before, findStoredDocument(view, key))
	}
}

// While a node collects fetch times, another node may store a different copy. The copy that was fetched last must win,
// and a fetch time must never be attached to the other text.
func TestLedgerStore_touchesOnlyTheCopyThatWasFetched(t *testing.T) {
	for want, otherFetched := range map[string]time.Duration{"ours": -time.Second, "theirs": time.Second} {
		ledger := newLedger(t)
		one, two := newClient(ledger), newClient(ledger)
		key, at := documentKey{"issuer", directory.ProviderKeys}, ledger.Now().Add(-time.Minute).Truncate(time.Second)
		one.store.enqueue(t.Context(), key, rawDocument{"ours", at.Add(-time.Hour), 0})
		one.Flush(t.Context())
		one.store.enqueue(t.Context(), key, rawDocument{"ours", at, 0})
		two.store.enqueue(t.Context(), key, rawDocument{"theirs", at.Add(otherFetched), 0})
		two.Flush(t.Context())
		one.Flush(t.Context())
		if got := one.store.load(t.Context(), key); got.text != want || !got.fetched.Equal(at.Add(max(otherFetched, 0))) {
			t.Errorf("the ledger has %+v, want %q", got, want)
		}
	}
}

// If two nodes write a document concurrently, the newer version is stored. If an endpoint's host differs between the
// two versions, the ledger records the change.
func TestLedgerStore_keepsNewerDocument(t *testing.T) {
	ledger := newLedger(t)
	one, two := newClient(ledger).store, newClient(ledger).store
	const issuer = "https://idp.example"
	key := documentKey{issuer, directory.ProviderMetadata}
	newDocument := func(host string) rawDocument {
		ledger.Advance(time.Second)
		return rawDocument{`{"issuer":"` + issuer + `","jwks_uri":"https://` + host + `/keys"}`, ledger.Now(), 0}
	}
	first := newDocument("one.example")
	second := newDocument("two.example")
	injectWrite := true
	ledger.SetBeforeApplyHook(func(c command.Command) error {
		if put, ok := c.Payload.(*command.PutProvider); ok && injectWrite {
			injectWrite = false
			ledger.MustApply("", &command.PutProvider{
				Issuer: issuer, Document: key.document, Seen: put.Seen, Text: first.text,
				Fetched: directory.Time(first.fetched.UnixMicro()),
			})
		}
		return nil
	})
	two.enqueue(t.Context(), key, second)
	two.putChanged(t.Context())
	p, _ := ledger.FSM.View().Provider(issuer)
	if p.Metadata.Text != second.text || len(p.Moves) != 1 || p.Moves[0].From != "one.example" ||
		p.Moves[0].To != "two.example" {
		t.Errorf("the ledger has %+v, moves %+v", p.Metadata, p.Moves)
	}
	one.enqueue(t.Context(), key, first) // the older document arrives late
	one.putChanged(t.Context())
	if current, _ := ledger.FSM.View().Provider(issuer); current.Version != p.Version {
		t.Errorf("an older document replaced the newer one: %+v", current)
	}
}
