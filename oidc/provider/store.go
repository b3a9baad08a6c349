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
	storeQueueSize       = 64               // if the queue is full, a document is not stored until it is fetched again
	storeTimeout         = 10 * time.Second // timeout for storing one document; long enough to wait for a leader election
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
	queue    chan pendingDocument

	mu      sync.Mutex
	pending map[documentKey]bool // queued or being written; guarded by mu
}

// documentKey identifies a document in the ledger.
type documentKey struct {
	issuer   string
	document directory.ProviderDocument
}

// pendingDocument is a fetched document that may need to be written to the ledger.
type pendingDocument struct {
	documentKey
	rawDocument
}

func newLedgerStore(deps *Deps) *ledgerStore {
	return &ledgerStore{
		proposer: deps.Proposer, viewer: deps.Viewer, logger: deps.Logger, metrics: deps.Metrics,
		queue: make(chan pendingDocument, storeQueueSize), pending: make(map[documentKey]bool),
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
	if err != nil || newPutCommand(view, pendingDocument{key, doc}) == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pending[key] {
		return
	}
	select {
	case s.queue <- pendingDocument{key, doc}:
		s.pending[key] = true
	default:
	}
}

// newPutCommand returns the command that stores a document. It returns nil if the ledger is up to date or cannot store
// the document.
func newPutCommand(view *state.View, doc pendingDocument) *command.PutProvider {
	stored := findStoredDocument(view, doc.documentKey)
	put := &command.PutProvider{
		Issuer: doc.issuer, Document: doc.document, Seen: stored.Hash(),
		Fetched: directory.Time(doc.fetched.UnixMicro()), TTL: directory.Time(doc.ttl / time.Microsecond),
	}
	if view.Level() < command.Level2 || len(doc.text) > directory.MaxProviderDocument || put.Fetched <= stored.Fetched {
		return nil
	}
	if doc.text == stored.Text {
		if !doc.document.ShouldUpdateFetchTime(&stored, put.Fetched) {
			return nil
		}
		return put
	}
	put.Text = doc.text
	if doc.document == directory.ProviderMetadata {
		put.Moves = findEndpointHostChanges(stored.Text, put.Text)
	}
	return put
}

// run writes queued documents one at a time until ctx is done. If a write fails, the document is queued again the next
// time it is fetched.
func (s *ledgerStore) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case doc := <-s.queue:
			s.write(ctx, doc)
		}
	}
}

// flush writes all queued documents and returns when the queue is empty.
func (s *ledgerStore) flush(ctx context.Context) {
	for {
		select {
		case doc := <-s.queue:
			s.write(ctx, doc)
		default:
			return
		}
	}
}

func (s *ledgerStore) write(ctx context.Context, doc pendingDocument) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	err := s.writeWithRetry(ctx, doc)
	if err != nil && ctx.Err() == nil {
		s.logger.WarnContext(ctx, "failed to store a document from the identity provider", slog.Any("error", err))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.pending, doc.documentKey)
}

// writeWithRetry replaces the ledger's copy of a document, and retries if another node wrote it concurrently.
func (s *ledgerStore) writeWithRetry(ctx context.Context, doc pendingDocument) error {
	freshness, err := state.Local(), error(nil)
	for range storeAttempts {
		var view *state.View
		if view, err = s.viewer.View(ctx, freshness); err != nil {
			return err
		}
		put := newPutCommand(view, doc)
		if put == nil {
			return nil
		}
		var result command.Result
		if result, err = s.proposer.Propose(ctx, command.Command{Actor: actor, Payload: put}); err == nil {
			err = result.Err()
		}
		if directory.KindOf(err) != directory.KindStale {
			return err
		}
		freshness = state.Confirmed()
	}
	return err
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
