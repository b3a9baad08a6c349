package admin

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"domicile/admin/access"
	"domicile/admin/brand"
	"domicile/admin/connection"
	"domicile/admin/importer"
	"domicile/admin/move"
	"domicile/admin/recovery"
	"domicile/admin/residency"
	"domicile/cluster/backup"
	"domicile/events"
	"domicile/events/webhook"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/egress"
	"domicile/internal/seal"
	"domicile/service/ledger"
)

// Deps holds the dependencies of a Service. All fields are required except DNS, Others, Backups, Resources, Webhooks,
// Dev, Logger, OnKeyUse, IsAllowedReturnURL and InvitationURL.
type Deps struct {
	Proposer  command.Proposer
	Viewer    state.Viewer
	Operator  Operator
	Keyring   *seal.Keyring
	Identity  seal.Identity // region and cluster to which sealed values are bound
	Region    directory.Region
	Egress    *egress.Client   // fetches issuers' discovery documents
	DNS       *egress.Resolver // looks up domain verification records; nil uses the system's DNS servers
	Others    []api.Handler    // operations implemented by other services
	Backups   *backup.Store    // nil if backups are disabled
	NewID     func() string    // usually seal.NewID
	Try       ledger.DryRunFunc
	Migrate   recovery.MigrateFunc
	TryStep   importer.StepFunc
	Resources importer.Resources // parses imported resources
	// RejectsSecrets checks a connection's client secrets with the identity provider. Its results report whether the
	// newest secret is rejected and whether all secrets are rejected.
	RejectsSecrets func(context.Context, *directory.Connection) (newest, all bool)
	Webhooks       *http.Client // delivers webhooks; nil uses Egress
	Dev            bool         // allows http webhook URLs
	Now            func() time.Time
	Logger         *slog.Logger
	// LocksOut reports whether a change would lock out a user who can currently sign in, and whether their address would stop working.
	LocksOut func(before, after *state.View, organization directory.OrganizationID, user *directory.User,
		now directory.Time) (entirely, byAddress bool)
	// OnKeyUse is called with the client's IP address whenever a key is used. It must not block. If it is nil, key
	// usage is not recorded.
	OnKeyUse func(organization directory.OrganizationID, key directory.TokenID, at directory.Time, ip string)
	// IsAllowedReturnURL reports whether a sign-in may end at the given URL. If it is nil, no URL is allowed.
	IsAllowedReturnURL func(ctx context.Context, url string) (bool, error)
	// RefusesGrowth reports whether the region has no memory to spare. It may be nil.
	RefusesGrowth func() bool
	// InvitationURL returns the sign-in page for an invited user. If it is nil, invitations have no URL.
	InvitationURL func(o *state.Organization, email string, invitation *directory.Invitation) string
}

// Service implements the administration API. It is safe for concurrent use. Its errors have the type *directory.Error.
type Service struct {
	ledger.Ledger
	Events      *events.Service
	Webhooks    *webhook.Service
	deps        Deps
	access      *access.Service
	connections *connection.Service
	recovery    *recovery.Service
	formSecrets *seal.Box  // seals secrets entered in forms
	cookies     *seal.Box  // seals the session cookies for console links and setup links
	backupMu    sync.Mutex // held while a backup is being written

	operations map[string]api.Handler // keyed by operation ID
}

// New validates deps and returns a Service.
func New(deps Deps) (*Service, error) {
	switch {
	case deps.Proposer == nil, deps.Viewer == nil, deps.Operator == nil, deps.Keyring == nil, deps.Egress == nil,
		deps.NewID == nil, deps.Now == nil, deps.Try == nil, deps.Migrate == nil, deps.RejectsSecrets == nil, deps.LocksOut == nil:
		return nil, errors.New("admin: a required dependency is missing")
	case deps.Identity.Region == "" || deps.Identity.Cluster == "":
		return nil, errors.New("admin: the node identity is missing its region or cluster ID")
	case deps.Region.ID != deps.Identity.Region:
		return nil, errors.New("admin: the configured region does not match the region in the node identity")
	}
	if deps.DNS == nil {
		var err error
		if deps.DNS, err = egress.NewResolver(egress.DNSConfig{}); err != nil {
			return nil, err
		}
	}
	deps.Logger = cmp.Or(deps.Logger, slog.New(slog.DiscardHandler))
	deps.Viewer = ledger.Viewer{Viewer: deps.Viewer}
	client := ledger.Ledger{Proposer: deps.Proposer, Viewer: deps.Viewer, Try: deps.Try, RefusesGrowth: deps.RefusesGrowth}
	feed := events.New(deps.Viewer)
	s := &Service{
		Ledger: client, deps: deps, Events: feed, access: access.New(client, deps.NewID, deps.Now),
		formSecrets: deps.Keyring.Box("typed secret", deps.Identity.Region, deps.Identity.Cluster),
		cookies:     deps.Keyring.Box("console cookie", deps.Identity.Region, deps.Identity.Cluster),
		Webhooks: webhook.New(webhook.Deps{
			Ledger: client,
			Events: feed,
			Mentions: func(view *state.View, o *state.Organization, row *directory.AuditRow) []api.Mention {
				return (&auditLog{view: view, o: o}).resolveMentions(row)
			},
			Keyring:  deps.Keyring,
			Identity: deps.Identity,
			HTTP:     cmp.Or(deps.Webhooks, deps.Egress.HTTPClient()),
			Dev:      deps.Dev,
			NewID:    deps.NewID,
			Now:      deps.Now,
		}),
		operations: make(map[string]api.Handler),
	}
	s.connections = s.newConnectionService()
	s.recovery = &recovery.Service{
		Ledger: client, Backups: deps.Backups, Take: s.WriteBackup, Write: deps.Operator.WriteBackup, Now: deps.Now,
		Migrate: deps.Migrate, Logger: deps.Logger,
	}
	moves := &move.Service{Ledger: client, Keyring: deps.Keyring, Identity: deps.Identity, Region: deps.Region, Now: deps.Now}
	reports := &residency.Service{
		Ledger: client, Nodes: deps.Operator, Keyring: deps.Keyring, Region: deps.Region, Backups: deps.Backups,
	}
	brands := brand.Service{Ledger: client}
	for _, operation := range slices.Concat(s.Operations(), s.recovery.Operations(), moves.Operations(),
		reports.Operations(), brands.Operations(), deps.Others) {
		if operation.Method == http.MethodDelete {
			operation = s.waitIfAlreadyDeleted(operation)
		}
		s.operations[operation.ID] = operation
	}
	return s, nil
}

// newConnectionService returns a connection service that uses the same ledger as s.
func (s *Service) newConnectionService() *connection.Service {
	return connection.New(s.Ledger, connection.Deps{
		Keyring:            s.deps.Keyring,
		Identity:           s.deps.Identity,
		Region:             s.deps.Region,
		Egress:             s.deps.Egress,
		DNS:                s.deps.DNS,
		NewID:              s.deps.NewID,
		Now:                s.deps.Now,
		RejectsSecrets:     s.deps.RejectsSecrets,
		LocksOut:           s.deps.LocksOut,
		ChangeOrganization: s.patchOrganizationInLedger,
	})
}
