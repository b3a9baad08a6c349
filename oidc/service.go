package oidc

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc/provider"
)

const transactionLifetime = 10 * time.Minute

// Deps holds the dependencies of a Service. Proposer, Viewer, Keyring, Identity, Region and HTTP are required.
type Deps struct {
	Proposer command.Proposer
	Viewer   state.Viewer
	Keyring  *seal.Keyring
	Identity state.Identity   // region and cluster that all encrypted values are bound to
	Region   directory.Region // the region; its LoginURL determines the origin of the redirect URIs
	HTTP     *http.Client     // client from package egress; must not follow redirects
	Now      func() time.Time // defaults to time.Now
	Logger   *slog.Logger     // if nil, logs are discarded
	Metrics  *Metrics         // if nil, metrics are not exported
	Dev      bool             // development mode: omit the __Host- cookie prefix and allow http endpoints

	// LookUpAtGoogle lets the Google sync provision an account ahead of its next run. It reports whether the account has a user now.
	// It may be nil.
	LookUpAtGoogle func(ctx context.Context, org directory.OrganizationID, account string) bool
}

// Service signs users in through their identity providers. It is safe for concurrent use.
type Service struct {
	deps          Deps
	origin        string // origin of the sign-in page
	box           *seal.Box
	hints         *seal.Box
	providers     *provider.Client
	order         *credentialOrder
	usedCodes     *usedCodeSet
	touches       *activityBuffer
	refusals      *refusalBuffer
	samlDownloads *metadataDownloads
	test          *testSignIn // non-nil only for a test sign-in
}

// New returns a new Service.
func New(deps Deps) *Service {
	if deps.Now == nil {
		deps.Now = time.Now
	}
	if deps.Logger == nil {
		deps.Logger = slog.New(slog.DiscardHandler)
	}
	if deps.Metrics == nil {
		deps.Metrics = NewMetrics(prometheus.NewRegistry())
	}
	return &Service{
		deps:   deps,
		origin: deps.Region.Origin(),
		box:    deps.Keyring.Box("login transaction", deps.Identity.Region, deps.Identity.Cluster),
		hints:  deps.Keyring.Box("id token hint", deps.Identity.Region, deps.Identity.Cluster),
		providers: provider.New(provider.Deps{
			Proposer: deps.Proposer, Viewer: deps.Viewer, HTTP: deps.HTTP, Now: deps.Now, Logger: deps.Logger,
			Metrics: deps.Metrics.providers, Dev: deps.Dev,
		}),
		order:         newCredentialOrder(),
		usedCodes:     newUsedCodeSet(),
		touches:       newActivityBuffer(),
		refusals:      newRefusalBuffer(),
		samlDownloads: &metadataDownloads{last: make(map[metadataKey]metadataDownload)},
	}
}

// Run performs background writes until ctx is done. It saves session activity, refused sign-ins, and identity
// providers' discovery documents and keys to the ledger.
func (s *Service) Run(ctx context.Context) {
	var group sync.WaitGroup
	group.Go(func() { s.providers.Run(ctx) })
	group.Go(func() { runEvery(ctx, touchFlushInterval, s.flushSessionActivity) })
	group.Go(func() { runEvery(ctx, refusalFlushInterval, s.flushRefusals) })
	group.Wait()
}

// Flush writes the buffered refusals before a node shuts down. Like any write, it waits up to a few seconds for a
// leader. It returns early if ctx is done.
func (s *Service) Flush(ctx context.Context) { s.flushRefusals(ctx) }

// RefreshProviders refreshes the discovery documents, key sets and SAML metadata of all enabled connections on behalf
// of the whole region. See provider.Client.Refresh.
func (s *Service) RefreshProviders(ctx context.Context) error {
	return errors.Join(s.providers.Refresh(ctx), s.refreshSAMLConnections(ctx))
}

// runEvery calls fn once per interval until ctx is done.
func runEvery(ctx context.Context, interval time.Duration, fn func(context.Context)) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			fn(ctx)
		}
	}
}

// serviceActor is the actor for commands that are not issued on behalf of a user.
const serviceActor = "oidc"

// propose submits a command to the ledger. It returns an error if the proposal fails or the ledger rejects the command.
func propose(ctx context.Context, proposer command.Proposer, c command.Command) (command.Result, error) {
	result, err := proposer.Propose(ctx, c)
	if err == nil {
		err = result.Err()
	}
	return result, err
}

func (s *Service) now() directory.Time { return directory.Time(s.deps.Now().UnixMicro()) }
