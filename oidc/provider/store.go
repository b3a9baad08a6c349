package provider

import (
	"context"
	"log/slog"
	"net/url"
	"sync"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

const (
	storeConcurrency     = 8                // number of documents written concurrently, so that they can share log entries
	storeTimeout         = 10 * time.Second // timeout for one command; long enough to wait for a leader election
	storeAttempts        = 3                // maximum number of write attempts if other nodes write concurrently
	maxLoggedConnections = 10               // maximum number of connection IDs in one log line

	actor = "oidc" // recorded as the actor in this package's ledger commands
)

// ledgerStore stores discovery documents and key sets in the ledger. A newly started node can then sign in users even
// if it cannot fetch these documents. The stored copies also reduce the number of fetches by other nodes.
type ledgerStore struct {
	proposer command.Proposer
	viewer   state.Viewer
	logger   *slog.Logger
	metrics  *Metrics

	changed   documentQueue // documents that need a command each
	unchanged documentQueue // documents whose fetch times are written in batches
}

// documentKey identifies a document in the ledger.
type documentKey struct {
	issuer   string
	document directory.ProviderDocument
}

func (d rawDocument) ledgerTime() directory.Time { return directory.Time(d.fetched.UnixMicro()) }
func (d rawDocument) ledgerTTL() directory.Time  { return directory.Time(d.ttl / time.Microsecond) }

func newLedgerStore(deps *Deps) *ledgerStore {
	return &ledgerStore{
		proposer: deps.Proposer, viewer: deps.Viewer, logger: deps.Logger, metrics: deps.Metrics,
		changed: documentQueue{added: make(chan struct{}, 1)},
	}
}

// load returns the ledger's copy of a document, or the zero value if there is none.
func (s *ledgerStore) load(ctx context.Context, key documentKey) rawDocument {
	view, err := s.viewer.View(ctx, state.Local())
	if err != nil {
		return rawDocument{} // the local state is unavailable
	}
	stored := findStoredDocument(view, key)
	if stored.Text == "" {
		return rawDocument{}
	}
	return rawDocument{stored.Text, time.UnixMicro(int64(stored.Fetched)), time.Duration(stored.TTL) * time.Microsecond}
}

func findStoredDocument(view *state.View, key documentKey) directory.ProviderCopy {
	if provider, ok := view.Provider(key.issuer); ok {
		return *provider.CachedCopy(key.document)
	}
	return directory.ProviderCopy{}
}

// logEndpointHostChanges logs a warning and increments a metric if any endpoint has moved to another host.
func (s *ledgerStore) logEndpointHostChanges(ctx context.Context, issuer string, old, latest rawDocument) {
	moves := findEndpointHostChanges(old.text, latest.text)
	view, err := s.viewer.View(ctx, state.Local())
	if err != nil || len(moves) == 0 {
		return
	}
	var endpoints []string
	for _, move := range moves {
		endpoints = append(endpoints, move.Endpoint)
	}
	s.metrics.moved.Inc()
	s.logger.WarnContext(ctx, "identity provider endpoints moved to another host",
		slog.Any("endpoints", endpoints), slog.Any("connections", findConnectionIDs(view, issuer)))
}

// enqueue queues a document for writing unless the ledger is already up to date. It never blocks.
func (s *ledgerStore) enqueue(ctx context.Context, key documentKey, doc rawDocument) {
	view, err := s.viewer.View(ctx, state.Local())
	switch {
	case err != nil || !needsWrite(view, key, doc):
	case doc.text == findStoredDocument(view, key).Text:
		s.unchanged.add(key, doc)
	default:
		s.changed.add(key, doc)
	}
}

// needsWrite reports whether the ledger's copy of a document is out of date, and the document is small enough to replace it.
func needsWrite(view *state.View, key documentKey, doc rawDocument) bool {
	stored := findStoredDocument(view, key)
	if len(doc.text) > directory.MaxProviderDocument || doc.ledgerTime() <= stored.Fetched {
		return false
	}
	return doc.text != stored.Text || key.document.ShouldUpdateFetchTime(&stored, doc.ledgerTime())
}

// newPutCommand returns the command that stores a document.
func newPutCommand(view *state.View, key documentKey, doc rawDocument) *command.PutProvider {
	stored := findStoredDocument(view, key)
	put := &command.PutProvider{
		Issuer: key.issuer, Document: key.document, Seen: stored.Hash(), Fetched: doc.ledgerTime(), TTL: doc.ledgerTTL(),
	}
	if doc.text == stored.Text {
		return put
	}
	put.Text = doc.text
	if key.document == directory.ProviderMetadata {
		put.Moves = findEndpointHostChanges(stored.Text, put.Text)
	}
	return put
}

// putChangedUntilDone writes changed documents as soon as they are queued, until ctx is done.
func (s *ledgerStore) putChangedUntilDone(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.changed.added:
			s.putChanged(ctx)
		}
	}
}

// putChanged writes the queued documents that need a command each. If a write fails, the document is queued again the
// next time it is fetched or refreshed.
func (s *ledgerStore) putChanged(ctx context.Context) {
	var writes sync.WaitGroup
	defer writes.Wait()
	var warning sync.Once // the other writes usually fail for the same reason
	slots := make(chan struct{}, storeConcurrency)
	for key, doc := range s.changed.take() {
		if !acquire(ctx, slots) {
			return
		}
		writes.Go(func() {
			defer func() { <-slots }()
			if err := s.put(ctx, key, doc); err != nil && ctx.Err() == nil {
				warning.Do(func() {
					s.logger.WarnContext(ctx, "failed to store a document from the identity provider", slog.Any("error", err))
				})
			}
		})
	}
}

// put replaces the ledger's copy of a document, and retries if another node wrote it concurrently.
func (s *ledgerStore) put(ctx context.Context, key documentKey, doc rawDocument) error {
	freshness, err := state.Local(), error(nil)
	for range storeAttempts {
		var view *state.View
		if view, err = s.viewer.View(ctx, freshness); err != nil {
			return err
		}
		if !view.HasRoomForProvider(key.issuer) || !needsWrite(view, key, doc) {
			return nil
		}
		err = s.propose(ctx, newPutCommand(view, key, doc))
		if directory.KindOf(err) != directory.KindStale {
			return err
		}
		freshness = state.Confirmed()
	}
	return err
}

// propose returns an error if a command cannot be proposed or the ledger rejects it.
func (s *ledgerStore) propose(ctx context.Context, p command.Payload) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	result, err := s.proposer.Propose(ctx, command.Command{Actor: actor, Payload: p})
	if err != nil {
		return err
	}
	return result.Err()
}

// findEndpointHostChanges returns the endpoints whose host differs between two discovery documents.
func findEndpointHostChanges(old, latest string) []directory.EndpointMove {
	before, err := decodeMetadata([]byte(old))
	if err != nil {
		return nil
	}
	after, err := decodeMetadata([]byte(latest))
	if err != nil {
		return nil
	}
	var moves []directory.EndpointMove
	for _, endpoint := range []struct{ name, before, after string }{
		{"authorization_endpoint", before.AuthorizationEndpoint, after.AuthorizationEndpoint},
		{"token_endpoint", before.TokenEndpoint, after.TokenEndpoint},
		{"userinfo_endpoint", before.UserinfoEndpoint, after.UserinfoEndpoint},
		{"jwks_uri", before.KeysURL, after.KeysURL},
		{"end_session_endpoint", before.EndSessionEndpoint, after.EndSessionEndpoint},
	} {
		move := directory.EndpointMove{Endpoint: endpoint.name, From: hostOf(endpoint.before), To: hostOf(endpoint.after)}
		if endpoint.before != "" && move.From != move.To {
			moves = append(moves, move)
		}
	}
	return moves
}

// hostOf returns the host and port of a URL, truncated to the maximum length that the ledger stores.
func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return directory.Truncate(u.Host, directory.MaxProviderHost)
}

// findConnectionIDs returns the IDs of up to maxLoggedConnections connections to an issuer.
func findConnectionIDs(view *state.View, issuer string) []directory.ConnectionID {
	var ids []directory.ConnectionID
	for connection := range view.ConnectionsByIssuer(issuer) {
		if ids = append(ids, connection.ID); len(ids) == maxLoggedConnections {
			break
		}
	}
	return ids
}
