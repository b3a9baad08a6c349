package services

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/admin"
	"domicile/admin/backup"
	"domicile/admin/ledger"
	"domicile/admin/phone"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/httpapi"
	"domicile/httpapi/limit"
	"domicile/internal/egress"
	"domicile/internal/seal"
	"domicile/internal/telemetry"
	"domicile/internal/ui"
	"domicile/mail"
	"domicile/oidc"
	"domicile/oidc/apps"
	"domicile/oidc/local"
	"domicile/scim"
	"domicile/scim/oauth"
	"domicile/scim/synclog"
)

// Ledger is what services write to and read.
type Ledger interface {
	command.Proposer
	state.Viewer
}

// Parts are the dependencies of the services. All fields are required, unless their comment describes nil.
type Parts struct {
	Ledger   Ledger
	Operator admin.Operator
	Keyring  *seal.Keyring
	Identity seal.Identity
	Region   directory.Region   // this one
	Regions  []directory.Region // all regions that people can choose

	Providers    *egress.Client                            // the client for identity providers
	SignIn       *http.Client                              // the client for sign-ins; nil: Providers
	Applications *http.Client                              // the client for the operator's applications
	DNS          *egress.Resolver                          // nil: the system's servers
	Mail         func(context.Context, mail.Message) error // nil: the region sends no mails
	Brand        func() *ui.Brand                          // nil: Domicile
	Language     *ui.Language                              // of mails that are not requested from a browser; nil: English
	Phone        phone.Sender                              // nil: the region sends no codes to telephones
	Try          ledger.Try                                // the console's dry runs; nil: fsm.DryRun
	Backups      *backup.Store                             // nil: the region keeps none

	OperatorToken  func() [32]byte // its hash; nil: no token is valid
	TrustedProxies []netip.Prefix
	ClientHeader   string
	Ready          func() error // nil: always
	Dev            bool

	Now      func() time.Time
	Logger   *slog.Logger
	Registry *prometheus.Registry
	Tracing  *telemetry.Tracing

	TrustForwardedTraces bool // see httpapi.Deps
}

// Services are the services of one node. The caller must run the recorder and the sign-in service.
type Services struct {
	Recorder *synclog.Recorder
	SignIn   *oidc.Service
	Console  *admin.Service
	Apps     *apps.Service
	Local    *local.Service
	HTTP     httpapi.Deps // for the handler in front of all services
}

// New makes the services.
func New(p Parts) (*Services, error) {
	identity := state.Identity{Region: p.Identity.Region, Cluster: p.Identity.Cluster}
	s := &Services{Recorder: synclog.NewRecorder(p.Ledger, p.Now, p.Registry)}
	s.SignIn = oidc.New(oidc.Deps{
		Proposer: p.Ledger, Viewer: p.Ledger, Keyring: p.Keyring, Region: p.Region, HTTP: cmp.Or(p.SignIn, p.Providers.HTTP()), Now: p.Now,
		Dev: p.Dev, Identity: identity, Logger: p.Logger, Metrics: oidc.NewMetrics(p.Registry),
	})
	var err error
	s.Local, err = local.New(local.Deps{
		Proposer: p.Ledger, Viewer: p.Ledger, Keyring: p.Keyring, Identity: identity, Region: p.Region, SessionPrefix: s.SignIn.SessionPrefix(),
		Mail: p.Mail, Language: p.Language, Now: p.Now, Logger: p.Logger, Metrics: local.NewMetrics(p.Registry), Dev: p.Dev, Record: s.SignIn.Record,
	})
	if err != nil {
		return nil, fmt.Errorf("start the sign-in of people without an identity provider: %w", err)
	}
	engine := scim.New(scim.Deps{
		Proposer: p.Ledger, Viewer: p.Ledger, Recorder: s.Recorder, Try: fsm.DryRun, Region: p.Region, Regions: p.Regions,
		NewID: seal.NewID, Now: p.Now, Cursors: p.Keyring.Box("scim-cursor", identity.Region, identity.Cluster), Metrics: scim.NewMetrics(p.Registry),
	})
	tokens := oauth.New(oauth.Deps{
		Proposer: p.Ledger, Viewer: p.Ledger, Keyring: p.Keyring, Identity: identity, Region: p.Region, NewID: seal.NewID, Now: p.Now,
		Registry: p.Registry,
	})
	if p.Try == nil {
		p.Try = fsm.DryRun
	}
	s.Console, err = admin.New(admin.Deps{
		Proposer: p.Ledger, Viewer: p.Ledger, Operator: p.Operator, Keyring: p.Keyring, Identity: p.Identity, Region: p.Region,
		Egress: p.Providers, DNS: p.DNS, NewID: seal.NewID, Now: p.Now, Try: p.Try, RejectsSecrets: s.SignIn.RejectsSecrets, OnKeyUse: s.Recorder.RecordUse, Webhooks: p.Applications, Dev: p.Dev, Backups: p.Backups,
		Others: slices.Concat(engine.Operations(), tokens.Operations(), s.Local.Operations()), Resources: engine, LocksOut: oidc.LocksOut,
		Logger: p.Logger,
	})
	if err != nil {
		return nil, fmt.Errorf("start the operator's API: %w", err)
	}
	s.Apps = apps.New(apps.Deps{
		Proposer: p.Ledger, Viewer: p.Ledger, Keyring: p.Keyring, Identity: identity, Region: p.Region, HTTP: p.Applications,
		Resolve: newSessionResolver(s.SignIn), Touch: s.SignIn.Touch, NewID: seal.NewID, Now: p.Now, Registry: p.Registry,
	})
	s.HTTP = httpapi.Deps{
		SCIM: engine, OAuth: tokens, SignIn: s.SignIn, Console: s.Console, Apps: s.Apps, Local: s.Local,
		Phone: phone.New(phone.Deps{
			Ledger: ledger.Ledger{Proposer: p.Ledger, Viewer: p.Ledger, Try: p.Try}, Keyring: p.Keyring, Identity: identity, Region: p.Region,
			Sender: p.Phone, Now: p.Now, Logger: p.Logger, Registry: p.Registry,
		}),
		Limiter: limit.New(p.Now, p.Registry), Region: p.Region, Regions: p.Regions, Brand: p.Brand,
		OperatorTokenHash: p.OperatorToken, TrustedProxies: p.TrustedProxies, ClientHeader: p.ClientHeader, Dev: p.Dev, Ready: p.Ready,
		Logger: p.Logger, Metrics: telemetry.NewHTTPMetrics(p.Registry), Tracing: p.Tracing, TrustForwardedTraces: p.TrustForwardedTraces, Now: p.Now,
	}
	return s, nil
}

// newSessionResolver lets the OpenID provider for applications look up the signed-in person.
func newSessionResolver(signIn *oidc.Service) func(context.Context, string) (apps.Principal, error) {
	return func(ctx context.Context, cookie string) (apps.Principal, error) {
		who, err := signIn.Resolve(ctx, cookie)
		return apps.Principal{User: who.User, Organization: who.Organization, Session: who.Session}, err
	}
}
