package provider

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

const maxProviders = 4096

// Deps is what a Client needs. All fields are required.
type Deps struct {
	Proposer command.Proposer
	Viewer   state.Viewer
	HTTP     *http.Client // the guarded client (egress); redirects must be off
	Now      func() time.Time
	Logger   *slog.Logger
	Metrics  *Metrics
	Dev      bool // plain-http development: http endpoints allowed
}

// Client keeps what is known about issuers, a bounded number of them. An issuer's documents are fetched from the issuer itself,
// so connections of several organizations may share them. Safe for concurrent use.
type Client struct {
	fetch  *fetcher
	shelf  *shelf
	viewer state.Viewer
	now    func() time.Time

	mu   sync.Mutex
	byID map[string]*Provider // by issuer; guarded by mu
}

// New makes a Client.
func New(deps Deps) *Client {
	return &Client{
		fetch: &fetcher{http: deps.HTTP, metrics: deps.Metrics, plain: deps.Dev},
		shelf: newShelf(&deps), viewer: deps.Viewer, now: deps.Now, byID: make(map[string]*Provider),
	}
}

// Run keeps new documents in the ledger, until ctx ends.
func (c *Client) Run(ctx context.Context) { c.shelf.run(ctx) }

// Flush stores the waiting documents now.
func (c *Client) Flush(ctx context.Context) { c.shelf.flush(ctx) }

// Of returns the provider of an issuer.
func (c *Client) Of(issuer string) *Provider {
	c.mu.Lock()
	defer c.mu.Unlock()
	found, ok := c.byID[issuer]
	if !ok {
		c.makeRoom()
		found = c.open(issuer)
		c.byID[issuer] = found
	}
	found.used = c.now()
	return found
}

// makeRoom evicts the least recently used provider when there are too many.
func (c *Client) makeRoom() {
	if len(c.byID) < maxProviders {
		return
	}
	var oldest string
	for issuer, candidate := range c.byID {
		if oldest == "" || candidate.used.Before(c.byID[oldest].used) {
			oldest = issuer
		}
	}
	delete(c.byID, oldest)
}

func (c *Client) open(issuer string) *Provider {
	opened := &Provider{slots: make(chan struct{}, maxConcurrency)}
	opened.meta = newDocument(c.now, metadataFresh, metadataStale, source[*Metadata]{
		fetch: func(ctx context.Context) ([]byte, time.Duration, error) {
			return c.document(ctx, opened, endpointDiscovery, directory.DiscoveryURL(issuer))
		},
		parse: func(text []byte) (*Metadata, error) { return c.fetch.parseMetadata(issuer, text) },
		recall: func(ctx context.Context) kept {
			return c.shelf.recall(ctx, shelfPlace{issuer, directory.ProviderMetadata})
		},
		keep: func(ctx context.Context, old, made kept) {
			c.shelf.noteMoves(ctx, issuer, old, made)
			c.shelf.keep(ctx, shelfPlace{issuer, directory.ProviderMetadata}, made)
		},
	})
	opened.keys = newDocument(c.now, keysFresh, keysStale, source[[]verificationKey]{
		fetch: func(ctx context.Context) ([]byte, time.Duration, error) {
			meta, err := opened.meta.get(ctx)
			if err != nil {
				return nil, 0, err
			}
			return c.document(ctx, opened, endpointKeys, meta.KeysURL)
		},
		parse:  parseKeys,
		recall: func(ctx context.Context) kept { return c.shelf.recall(ctx, shelfPlace{issuer, directory.ProviderKeys}) },
		keep: func(ctx context.Context, _, made kept) {
			c.shelf.keep(ctx, shelfPlace{issuer, directory.ProviderKeys}, made)
		},
	})
	return opened
}

// document fetches a discovery document or key set, and returns it with its cache lifetime.
func (c *Client) document(ctx context.Context, of *Provider, e endpoint, address string) ([]byte, time.Duration, error) {
	answer, err := c.fetch.get(ctx, e, address, "")
	if err != nil {
		return nil, 0, err
	}
	of.note(answer, c.now())
	return answer.body, lifeOf(answer.header), nil
}

// ErrBusy: too many sign-ins wait for the provider already.
var ErrBusy = errors.New("too many wait for the identity provider")

// Metadata returns the discovery document of an issuer. The error is ErrBusy, or why there is none.
func (c *Client) Metadata(ctx context.Context, issuer string) (*Metadata, error) {
	of := c.Of(issuer)
	leave, ok := of.Enter()
	if !ok {
		return nil, ErrBusy
	}
	defer leave()
	return of.meta.get(ctx)
}

// Userinfo returns the endpoint's response about the owner of an access token (Core §5.3), unverified. The error is an *Error.
func (c *Client) Userinfo(ctx context.Context, meta *Metadata, accessToken string) ([]byte, error) {
	answer, err := c.fetch.get(ctx, endpointUserinfo, meta.UserinfoEndpoint, accessToken)
	if err != nil {
		return nil, err
	}
	return answer.body, nil
}

// Names reports whether an address is one that a provider may name as an endpoint.
func (c *Client) Names(address string) bool { return c.fetch.endpointURL(address) == nil }
