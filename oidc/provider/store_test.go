package provider

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
)

func newLedger(t *testing.T) *fsmtest.Ledger {
	t.Helper()
	ledger := fsmtest.New(t, state.Identity{Region: "eu", Cluster: "cluster-1"}, 1)
	ledger.MustApply("", &command.RaiseLevel{Level: command.Level2})
	return ledger
}

// newClient returns a Client that simulates one node. It stores its documents in the given ledger.
func newClient(ledger *fsmtest.Ledger) *Client {
	return New(Deps{
		Proposer: ledger, Viewer: ledger, Now: ledger.Now, Logger: slog.New(slog.DiscardHandler),
		Metrics: NewMetrics(prometheus.NewRegistry()), Dev: true,
	})
}

// TestLedgerStore_limitsQueueSize checks that a document is queued only once, and is dropped if it is too large or the
// queue is full.
func TestLedgerStore_limitsQueueSize(t *testing.T) {
	ledger := newLedger(t)
	store := newClient(ledger).store
	doc := rawDocument{"text", ledger.Now(), 0}
	for range 3 {
		store.enqueue(t.Context(), documentKey{"one", directory.ProviderMetadata}, doc)
	}
	if len(store.queue) != 1 {
		t.Errorf("%d documents are queued, want 1", len(store.queue))
	}
	store.enqueue(t.Context(), documentKey{"large", directory.ProviderKeys}, rawDocument{
		strings.Repeat("x", directory.MaxProviderDocument+1), ledger.Now(), 0,
	})
	if len(store.queue) != 1 {
		t.Error("a document that is too large for the ledger was queued")
	}
	for i := range 2 * storeQueueSize {
		store.enqueue(t.Context(), documentKey{fmt.Sprint(i), directory.ProviderKeys}, doc)
	}
	if len(store.queue) != storeQueueSize || len(store.pending) != storeQueueSize {
		t.Errorf("%d documents are queued and %d are marked as pending", len(store.queue), len(store.pending))
	}
	store.flush(t.Context())
	if len(store.pending) != 0 {
		t.Errorf("%d documents are still marked as pending after the flush", len(store.pending))
	}
	ledger.SetUnavailable(true)
	store.enqueue(t.Context(), documentKey{"cut off", directory.ProviderKeys}, doc)
	if len(store.queue) != 0 {
		t.Error("a node that is cut off queued a document")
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
	two.flush(t.Context())
	p, _ := ledger.FSM.View().Provider(issuer)
	if p.Metadata.Text != second.text || len(p.Moves) != 1 || p.Moves[0].From != "one.example" ||
		p.Moves[0].To != "two.example" {
		t.Errorf("the ledger has %+v, moves %+v", p.Metadata, p.Moves)
	}
	one.enqueue(t.Context(), key, first) // the older document arrives late
	one.flush(t.Context())
	if current, _ := ledger.FSM.View().Provider(issuer); current.Version != p.Version {
		t.Errorf("an older document replaced the newer one: %+v", current)
	}
}
