package googlesync

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/google"
	"domicile/internal/seal"
	"domicile/oidc/match"
	"domicile/scim"
	"domicile/service/ledger"
)

// Deps holds the dependencies of a Service. All fields are required.
type Deps struct {
	ledger.Ledger
	SCIM     *scim.Engine
	HTTP     *http.Client
	Keyring  *seal.Keyring
	Identity state.Identity
	Now      func() time.Time
	Pause    func(context.Context, time.Duration) error // waits before a request to Google is repeated
	Logger   *slog.Logger
}

// Service connects organizations to Google Workspace, and runs their syncs. It is safe for concurrent use.
type Service struct {
	Deps
	runs   runSet
	limits limiter
}

// New returns a Service. No sync runs until Run is called.
func New(deps Deps) *Service {
	return &Service{Deps: deps, runs: runSet{busy: make(map[directory.OrganizationID]bool)}}
}

func (s *Service) now() directory.Time { return directory.Time(s.Now().UnixMicro()) }

func (s *Service) sealScope(org directory.OrganizationID, row directory.SecretRow) seal.Scope {
	return row.SealContext(s.Identity.Region, s.Identity.Cluster, org)
}

// newClient returns a client that repeats requests only briefly, for a caller who waits.
func (s *Service) newClient(c *directory.Connection, token seal.Secret) (*google.Client, error) {
	client := &google.Client{
		HTTP: s.HTTP, Credentials: google.Credentials{ClientID: c.ClientID, RefreshToken: token}, Pause: s.Pause, IsQuick: true,
	}
	for _, sealed := range []seal.Sealed{c.ClientSecret, c.PreviousSecret} {
		if len(sealed) == 0 {
			continue
		}
		secret, err := s.Keyring.Open(s.sealScope(c.Organization, c.ID.SecretRow()), sealed)
		if err != nil {
			return nil, err
		}
		client.ClientSecrets = append(client.ClientSecrets, secret)
	}
	return client, nil
}

// openClient is like newClient, but uses the stored consent. The consent ends with the last connection that has its OAuth client.
func (s *Service) openClient(o *state.Organization, sync *directory.GoogleSync) (*google.Client, error) {
	c := o.GoogleConnection()
	if c == nil || len(sync.Token) == 0 {
		return nil, errNoConsent
	}
	token, err := s.openToken(sync)
	if err != nil {
		return nil, err
	}
	return s.newClient(c, token)
}

func (s *Service) openToken(sync *directory.GoogleSync) (seal.Secret, error) {
	return s.Keyring.Open(s.sealScope(sync.Organization, directory.GoogleSecretRow), sync.Token)
}

// checkAvailable returns an error unless the organization may use directory sync. A pause stops only the runs.
func checkAvailable(view *state.View, o *state.Organization) error {
	switch view.Settings().SCIMBlockReasonFor(o.Record()) {
	case directory.SCIMBlockedByPlan:
		return directory.Errorf(directory.KindForbidden, "", "the organization's plan does not include directory sync")
	case directory.SCIMBlockedByState:
		return directory.Errorf(directory.KindConflict, "", "enable directory sync first")
	}
	return nil
}

// PrepareConsent returns the connection through which an administrator can consent: the one that has the current consent, or else
// the first at Google. The caller must have authorized the call for api.Do.UpdateGoogleSync.
func (s *Service) PrepareConsent(ctx context.Context, call api.Call) (*directory.Connection, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return nil, err
	}
	if err := checkAvailable(view, o); err != nil {
		return nil, err
	}
	var consent directory.GoogleConsent
	if sync, ok := o.GoogleSync(); ok {
		consent = sync.GoogleConsent
	}
	var found *directory.Connection
	for c := range o.Connections() {
		canConsent := c.Enabled && !c.IsSAML() && c.Issuer == directory.GoogleIssuer
		if canConsent && (found == nil || c.ClientID == consent.ClientID) {
			found = c
		}
	}
	if found == nil {
		return nil, directory.Errorf(directory.KindConflict, "", "set up single sign-on with Google through OpenID Connect first")
	}
	_, err = s.Preview(view, call, &command.ConnectGoogle{GoogleConsent: consent}) // Nobody should consent in vain.
	return found, err
}

// Consent is what a Google administrator has granted through a connection.
type Consent struct {
	Connection      *directory.Connection
	Subject, Domain string
	RefreshToken    seal.Secret
	Lifetime        time.Duration // of the refresh token; 0 if it has no limit
}

// Connect checks a consent with Google, and stores it. The caller must have authorized the call for api.Do.UpdateGoogleSync.
func (s *Service) Connect(ctx context.Context, call api.Call, consent Consent) error {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return err
	}
	org, c := o.Record(), consent.Connection
	switch err := checkAvailable(view, o); {
	case err != nil:
		return err
	case c.Organization != org.ID || !match.IsOrganizationDomain(org, consent.Domain):
		return directory.Errorf(directory.KindInvalid, "", "this Google account is not in one of the organization's verified domains")
	case consent.RefreshToken.IsZero():
		return directory.Errorf(directory.KindConflict, "", "Google did not grant lasting access; try again")
	}
	client, err := s.newClient(c, consent.RefreshToken)
	if err != nil {
		return err
	}
	administrator, err := client.User(ctx, consent.Subject)
	if err == nil {
		err = client.CheckAccess(ctx, administrator.CustomerID)
	}
	if err != nil {
		return explainGoogleError(err)
	}
	stored := directory.GoogleConsent{
		Connection: c.ID, ClientID: c.ClientID, Customer: administrator.CustomerID, Administrator: directory.Fold(administrator.PrimaryEmail),
	}
	if consent.Lifetime > 0 {
		stored.Expires = s.now() + directory.Time(consent.Lifetime.Microseconds())
	}
	if stored.Token, err = s.Keyring.Seal(s.sealScope(org.ID, directory.GoogleSecretRow), consent.RefreshToken); err == nil {
		_, err = s.Propose(ctx, call, &command.ConnectGoogle{GoogleConsent: stored})
	}
	return err
}
