package oidc

import (
	"context"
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

// Deps is what a Service needs. Proposer, Viewer, Keyring, Identity, Region and HTTP are required.
type Deps struct {
	Proposer command.Proposer
	Viewer   state.Viewer
	Keyring  *seal.Keyring
	Identity state.Identity   // region and cluster: bound into all that is sealed
	Region   directory.Region // LoginURL's origin is where providers send browsers back to
	HTTP     *http.Client     // the guarded client (egress); redirects must be off
	Now      func() time.Time // nil = time.Now
	Logger   *slog.Logger     // nil = silent
	Metrics  *Metrics         // nil = measured, but not exported
	Dev      bool             // plain-http development: no __Host- prefix, http endpoints allowed
}

// Service signs people in. Safe for concurrent use.
type Service struct {
	deps      Deps
	origin    string // of the sign-in page
	box       *seal.Box
	hints     *seal.Box
	providers *provider.Client
	order     *credentialOrder
	usedCodes *usedCodeSet
	touches   *touchBuffer
	refusals  *refusalBuffer
	test      *testSignIn // nil: sign-ins count
}

// New makes a Service.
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
		order:     newCredentialOrder(),
		usedCodes: newUsedCodeSet(),
		touches:   newTouchBuffer(),
		refusals:  newRefusalBuffer(),
	}
}

// Run does the background writes until ctx ends: the use of sessions, refusals, and providers' documents.
func (s *Service) Run(ctx context.Context) {
	var group sync.WaitGroup
	group.Go(func() { s.providers.Run(ctx) })
	group.Go(func() { runEvery(ctx, touchFlushInterval, s.flushTouches) })
	group.Go(func() { runEvery(ctx, refusalFlushInterval, s.flushRefusals) })
	group.Wait()
}

// Flush writes the buffered refusals, for a stopping node. Like every write it waits a few seconds for a leader, and no longer than
// ctx.
func (s *Service) Flush(ctx context.Context) { s.flushRefusals(ctx) }

// RefreshProviders asks the providers of all enabled connections for their documents, for the whole region (provider.Client.Refresh).
func (s *Service) RefreshProviders(ctx context.Context) error { return s.providers.Refresh(ctx) }

// runEvery calls do once in each pause, until ctx ends.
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

// serviceActor is the actor of commands that no person caused.
const serviceActor = "oidc"

// propose writes a command; that the ledger refuses it is an error.
func propose(ctx context.Context, proposer command.Proposer, c command.Command) (command.Result, error) {
	result, err := proposer.Propose(ctx, c)
	if err == nil {
		err = result.Err()
	}
	return result, err
}

func (s *Service) now() directory.Time { return directory.Time(s.deps.Now().UnixMicro()) }
