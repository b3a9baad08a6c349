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
	maxKeeping   = 64               // documents that wait to be stored; further ones are queued again at their next fetch
	keepPatience = 10 * time.Second // for one of them: as long as a command may wait for a new leader
	keepTries    = 3                // while other nodes keep others
	maxNamed     = 10               // connections in a log line

	actor = "oidc" // who wrote it
)

// shelf stores providers' documents in the ledger. So a node that has just started can sign people in while a provider's discovery
// document and keys are unreachable, and other nodes need not fetch them.
type shelf struct {
	proposer command.Proposer
	viewer   state.Viewer
	logger   *slog.Logger
	metrics  *Metrics
	queue    chan shelved

	mu      sync.Mutex
	waiting map[shelfPlace]bool // in the queue or under way; guarded by mu
}

// shelfPlace identifies one document.
type shelfPlace struct {
	issuer   string
	document directory.ProviderDocument
}

// shelved is a document that may be new to the ledger.
type shelved struct {
	shelfPlace
	kept
}

func newShelf(deps *Deps) *shelf {
	return &shelf{
		proposer: deps.Proposer, viewer: deps.Viewer, logger: deps.Logger, metrics: deps.Metrics,
		queue: make(chan shelved, maxKeeping), waiting: make(map[shelfPlace]bool),
	}
}

// recall returns the ledger's copy of a document.
func (s *shelf) recall(ctx context.Context, place shelfPlace) kept {
	view, err := s.viewer.View(ctx, state.Local())
	if err != nil {
		return kept{} // this node cannot know
	}
	held := copyIn(view, place)
	if held.Text == "" {
		return kept{}
	}
	return kept{held.Text, time.UnixMicro(int64(held.Fetched)), time.Duration(held.Life) * time.Microsecond}
}

func copyIn(view *state.View, place shelfPlace) directory.ProviderCopy {
	if provider, ok := view.Provider(place.issuer); ok {
		return *provider.Copy(place.document)
	}
	return directory.ProviderCopy{}
}

// noteMoves reports endpoints that have moved to another host.
func (s *shelf) noteMoves(ctx context.Context, issuer string, old, made kept) {
	moves := movesBetween(old.text, made.text)
	view, err := s.viewer.View(ctx, state.Local())
	if err != nil || len(moves) == 0 {
		return
	}
	var endpoints []string
	for _, move := range moves {
		endpoints = append(endpoints, move.Endpoint)
	}
	s.metrics.moved.Inc()
	s.logger.WarnContext(ctx, "endpoints of an identity provider have moved to another host",
		slog.Any("endpoints", endpoints), slog.Any("connections", connectionsTo(view, issuer)))
}

// keep queues a document that is new to the ledger.
func (s *shelf) keep(ctx context.Context, place shelfPlace, made kept) {
	view, err := s.viewer.View(ctx, state.Local())
	if err != nil || news(view, shelved{place, made}) == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiting[place] {
		return
	}
	select {
	case s.queue <- shelved{place, made}:
		s.waiting[place] = true
	default:
	}
}

// news returns the command that stores a document; nil if the ledger has it, or cannot store it.
func news(view *state.View, made shelved) *command.PutProvider {
	held := copyIn(view, made.shelfPlace)
	put := &command.PutProvider{
		Issuer: made.issuer, Document: made.document, Seen: held.Hash(),
		Fetched: directory.Time(made.fetched.UnixMicro()), Life: directory.Time(made.life / time.Microsecond),
	}
	if view.Level() < command.SecondLevel || len(made.text) > directory.MaxProviderDocument || put.Fetched <= held.Fetched {
		return nil
	}
	if made.text == held.Text {
		if !made.document.Confirms(&held, put.Fetched) {
			return nil
		}
		return put
	}
	put.Text = made.text
	if made.document == directory.ProviderMetadata {
		put.Moves = movesBetween(held.Text, put.Text)
	}
	return put
}

// run writes the queued documents, one at a time, until ctx ends. One that cannot be written is queued again at its next fetch.
func (s *shelf) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case made := <-s.queue:
			s.write(ctx, made)
		}
	}
}

// flush writes what waits now.
func (s *shelf) flush(ctx context.Context) {
	for {
		select {
		case made := <-s.queue:
			s.write(ctx, made)
		default:
			return
		}
	}
}

func (s *shelf) write(ctx context.Context, made shelved) {
	ctx, cancel := context.WithTimeout(ctx, keepPatience)
	defer cancel()
	err := s.tryWrite(ctx, made)
	if err != nil && ctx.Err() == nil {
		s.logger.WarnContext(ctx, "a provider's document was not kept", slog.Any("error", err))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.waiting, made.shelfPlace)
}

// tryWrite replaces the document that this node sees, and retries if another node has written meanwhile.
func (s *shelf) tryWrite(ctx context.Context, made shelved) error {
	freshness, err := state.Local(), error(nil)
	for range keepTries {
		var view *state.View
		if view, err = s.viewer.View(ctx, freshness); err != nil {
			return err
		}
		put := news(view, made)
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

// movesBetween lists the endpoints whose host differs between two discovery documents.
func movesBetween(old, made string) []directory.ProviderMove {
	before, err := readMetadata([]byte(old))
	if err != nil {
		return nil
	}
	after, err := readMetadata([]byte(made))
	if err != nil {
		return nil
	}
	var moves []directory.ProviderMove
	for _, endpoint := range []struct{ name, before, after string }{
		{"authorization_endpoint", before.AuthorizationEndpoint, after.AuthorizationEndpoint},
		{"token_endpoint", before.TokenEndpoint, after.TokenEndpoint},
		{"userinfo_endpoint", before.UserinfoEndpoint, after.UserinfoEndpoint},
		{"jwks_uri", before.KeysURL, after.KeysURL},
		{"end_session_endpoint", before.EndSessionEndpoint, after.EndSessionEndpoint},
	} {
		move := directory.ProviderMove{Endpoint: endpoint.name, From: hostOf(endpoint.before), To: hostOf(endpoint.after)}
		if endpoint.before != "" && move.From != move.To {
			moves = append(moves, move)
		}
	}
	return moves
}

// hostOf returns the host and port of an address, cut to what the ledger takes.
func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return directory.Cut(u.Host, directory.MaxProviderHost)
}

// connectionsTo lists the ids of connections to an issuer, some of them.
func connectionsTo(view *state.View, issuer string) []directory.ConnectionID {
	var ids []directory.ConnectionID
	for connection := range view.ConnectionsTo(issuer) {
		if ids = append(ids, connection.ID); len(ids) == maxNamed {
			break
		}
	}
	return ids
}
