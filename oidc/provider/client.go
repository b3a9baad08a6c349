package provider

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"net/http"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// spareProviders is the number of issuers that a node caches in addition to one for each connection in the region.
const spareProviders = 4096

// Deps holds the dependencies of a Client. All fields are required.
type Deps struct {
	Proposer command.Proposer
	Viewer   state.Viewer
	HTTP     *http.Client // must come from package egress and must not follow redirects
	Now      func() time.Time
	Logger   *slog.Logger
	Metrics  *Metrics
	Dev      bool // development mode: allow plain HTTP endpoints
}

// Client sends requests to identity providers. It caches discovery documents and key sets by issuer. These documents
// always come from the issuer itself, so organizations can safely share them. A Client is safe for concurrent use.
type Client struct {
	fetch  *fetcher
	store  *ledgerStore
	viewer state.Viewer
	now    func() time.Time
	cache  *lru.Cache[string, *Provider] // by issuer
}

// New returns a Client. Fetched documents are written to the ledger in the background, so the caller must also call
// Run.
func New(deps Deps) *Client {
	cache, _ := lru.New[string, *Provider](math.MaxInt) // Run sets the size. Only a size below 1 is an error.
	return &Client{
		fetch: &fetcher{http: deps.HTTP, metrics: deps.Metrics, allowHTTP: deps.Dev},
		store: newLedgerStore(&deps), viewer: deps.Viewer, now: deps.Now, cache: cache,
	}
}

// Run writes newly fetched documents to the ledger, and limits the size of the cache, until ctx is done.
func (c *Client) Run(ctx context.Context) {
	var group sync.WaitGroup
	defer group.Wait()
	group.Go(func() { c.store.putChangedUntilDone(ctx) })
	ticker := time.NewTicker(touchInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		c.store.touchUnchanged(ctx)
		if view, err := c.viewer.View(ctx, state.Local()); err == nil {
			c.cache.Resize(view.ConnectionCount() + spareProviders)
		}
	}
}

// Flush writes all queued documents to the ledger immediately.
func (c *Client) Flush(ctx context.Context) {
	c.store.touchUnchanged(ctx)
	c.store.putChanged(ctx)
}

// Provider returns the cached state for an issuer, creating it if necessary.
func (c *Client) Provider(issuer string) *Provider {
	if p, ok := c.cache.Get(issuer); ok {
		return p
	}
	created := c.newProvider(issuer)
	concurrent, _, _ := c.cache.PeekOrAdd(issuer, created)
	return cmp.Or(concurrent, created)
}

func (c *Client) newProvider(issuer string) *Provider {
	p := &Provider{slots: make(chan struct{}, maxConcurrency)}
	p.meta = newDocument(c.now, metadataTTL, metadataMaxAge, source[*Metadata]{
		fetch: func(ctx context.Context) ([]byte, time.Duration, error) {
			return c.fetchDocument(ctx, p, endpointDiscovery, directory.DiscoveryURL(issuer))
		},
		parse: func(text []byte) (*Metadata, error) { return c.fetch.parseMetadata(issuer, text) },
		load: func(ctx context.Context) rawDocument {
			return c.store.load(ctx, documentKey{issuer, directory.ProviderMetadata})
		},
		save: func(ctx context.Context, old, latest rawDocument) {
			c.store.logEndpointHostChanges(ctx, issuer, old, latest)
			c.store.enqueue(ctx, documentKey{issuer, directory.ProviderMetadata}, latest)
		},
	})
	p.keys = newDocument(c.now, keysTTL, keysMaxAge, source[[]verificationKey]{
		fetch: func(ctx context.Context) ([]byte, time.Duration, error) {
			meta, err := p.meta.get(ctx)
			if err != nil {
				return nil, 0, err
			}
			return c.fetchDocument(ctx, p, endpointKeys, meta.KeysURL)
		},
		parse: parseKeys,
		load: func(ctx context.Context) rawDocument {
			return c.store.load(ctx, documentKey{issuer, directory.ProviderKeys})
		},
		save: func(ctx context.Context, _, latest rawDocument) {
			c.store.enqueue(ctx, documentKey{issuer, directory.ProviderKeys}, latest)
		},
	})
	return p
}

// fetchDocument fetches a discovery document or key set, and returns it with its cache lifetime.
func (c *Client) fetchDocument(ctx context.Context, p *Provider, e endpoint, address string) ([]byte, time.Duration, error) {
	resp, err := c.fetch.get(ctx, e, address, "")
	if err != nil {
		return nil, 0, err
	}
	p.updateSkew(resp, c.now())
	return resp.body, cacheLifetime(resp.header), nil
}

// ErrBusy is returned when too many sign-ins are already waiting for the identity provider.
var ErrBusy = errors.New("too many requests are waiting for the identity provider")

// Metadata returns the discovery document of an issuer. It returns ErrBusy if too many sign-ins are waiting for that
// issuer. If the fetch fails and no cached copy is usable, it returns the fetch error.
func (c *Client) Metadata(ctx context.Context, issuer string) (*Metadata, error) {
	p := c.Provider(issuer)
	release, ok := p.TryAcquire()
	if !ok {
		return nil, ErrBusy
	}
	defer release()
	return p.meta.get(ctx)
}

// FetchUserInfo calls the UserInfo endpoint with an access token (OpenID Connect Core §5.3) and returns the response body
// without verifying it. Any error is an *Error.
func (c *Client) FetchUserInfo(ctx context.Context, meta *Metadata, accessToken string) ([]byte, error) {
	resp, err := c.fetch.get(ctx, endpointUserinfo, meta.UserinfoEndpoint, accessToken)
	if err != nil {
		return nil, err
	}
	return resp.body, nil
}

// IsValidEndpoint reports whether the given URL is acceptable as an identity provider endpoint.
func (c *Client) IsValidEndpoint(address string) bool {
	return c.fetch.validateEndpoint(address) == nil
}
