package connection

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/admin/input"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
	"domicile/text"
)

const (
	maxConnections = 20   // of one organization; checked before the command
	maxIssuer      = 512  // bytes
	maxSecret      = 2048 // bytes
)

// registration is our client registration at an identity provider, as a person writes it down.
type registration struct {
	Issuer        string // an authority: with or without a slash at its end, or the address of the discovery document
	ClientID      string
	ClientSecret  seal.Secret // zero: keep the one that is there
	SecretExpires *time.Time  // nil: as of the secret, or certificate, that is kept; a new one has no known end
	directory.ConnectionSettings
}

// modeQuery is what the API calls directory.ResponseQuery.
const modeQuery = "query"

func fromAPIRegistration(in *api.Registration, secret api.Secret) registration {
	mode := directory.ResponseMode(in.ResponseMode)
	if mode == modeQuery {
		mode = directory.ResponseQuery
	}
	return registration{
		Issuer: in.Issuer, ClientID: in.ClientID, ClientSecret: seal.NewSecret(string(secret)), SecretExpires: in.SecretExpires,
		ConnectionSettings: directory.ConnectionSettings{
			AuthMethod: directory.AuthMethod(in.AuthMethod), Scopes: in.Scopes, ResponseMode: mode, Prompt: in.Prompt, MaxAge: in.MaxAge,
			ACRValues: in.ACRValues, SharedRedirect: in.SharedRedirect, JustInTime: in.JustInTime, Authoritative: in.Authoritative,
			Name: strings.TrimSpace(in.Name),
		},
	}
}

func toAPIRegistration(c *directory.Connection) api.Registration {
	return api.Registration{
		Name: c.Name, Issuer: c.Issuer, ClientID: c.ClientID, SecretExpires: c.SecretExpires.UTCOrNil(),
		AuthMethod: string(c.AuthMethod), Scopes: c.Scopes, ResponseMode: cmp.Or(string(c.ResponseMode), modeQuery), Prompt: c.Prompt,
		MaxAge: c.MaxAge, ACRValues: c.ACRValues, SharedRedirect: c.SharedRedirect, JustInTime: c.JustInTime, Authoritative: c.Authoritative,
	}
}

// toAPISetup returns what an administrator registers at the provider.
func (s *Service) toAPISetup(c *directory.Connection) api.ConnectionSetup {
	region := &s.deps.Region
	setup := api.ConnectionSetup{
		RedirectURI: region.RedirectURI(c), PostLogoutURI: region.SignedOutURI(), InitiateURI: region.InitiateURI(c.ID),
		BackChannelURI: region.BackchannelURI(c.ID), FrontChannelURI: region.FrontchannelURI(c.ID), RevocationURI: region.RevocationURI(c.ID),
	}
	switch {
	case c.UsesCertificate():
		setup.CertificateURI = region.ClientCertificateURI()
	case c.AuthMethod == directory.AuthPrivateKey:
		setup.KeysURI = region.ClientKeysURI()
	}
	return setup
}

// getConnectionSetup returns what is to be registered at a provider before the next new connection is asked for: its addresses stay as
// they are until it is there. Errors: KindNotFound.
func (s *Service) getConnectionSetup(_ context.Context, _ api.Call, o *state.Organization, _ api.None) (api.ConnectionSetup, error) {
	return s.toAPISetup(&directory.Connection{ID: nextConnectionID(o)}), nil
}

// nextConnectionID is the id of the organization's next connection: the first that neither a connection nor a request has.
func nextConnectionID(o *state.Organization) directory.ConnectionID {
	taken := map[directory.ConnectionID]bool{}
	for connection := range o.Connections() {
		taken[connection.ID] = true
	}
	for request := range o.ConnectionRequests() {
		taken[request.Connection] = true
	}
	for n := 0; ; n++ {
		id := directory.ConnectionID(seal.DeriveID("connection", string(o.Record().ID), strconv.Itoa(n)))
		if !taken[id] {
			return id
		}
	}
}

// toAPIConnection returns everything but the secrets.
func (s *Service) toAPIConnection(o *state.Organization, c *directory.Connection) api.Connection {
	registration := toAPIRegistration(c)
	registration.Name = connectionName(o, c)
	return api.Connection{
		ID: string(c.ID), Registration: registration, Rotating: len(c.PreviousSecret) > 0, Domains: c.Domains, Enabled: c.Enabled,
		Algorithm: c.Algorithm, AlgorithmOffered: c.AlgorithmOffered, ConnectionSetup: s.toAPISetup(c),
		Created: c.Created.UTC(), Modified: c.Modified.UTC(),
	}
}

// Put makes a connection (without an id) or replaces one. The issuer's discovery document is fetched at once, and the
// issuer is taken from it, see directory.ResolveIssuer. A kept client secret survives only while issuer and client id stay
// the same: a secret is never shown to another party than the one it was given for. A new secret takes the place of the old
// one at once; rotateSecret lets them overlap. Errors: KindInvalid with the field, KindNotFound, KindForbidden when the plan
// does not include sign-in and the connection is enabled, KindConflict when another connection of the region has this client,
// another enabled one of the organization names one of the domains, or trust is wanted and was not given.
func (s *Service) Put(ctx context.Context, call api.Call, in api.NewConnection) (api.Connection, error) {
	r := fromAPIRegistration(&in.Registration, in.ClientSecret)
	if err := r.normalizeAndValidate(s.deps.Now()); err != nil {
		return api.Connection{}, err
	}
	requested := directory.Connection{Domains: collections.Map(in.Domains, input.FoldDomain), Enabled: in.Enabled == nil || *in.Enabled}
	if err := directory.ValidateDomains(requested.Domains); err != nil {
		return api.Connection{}, err
	}
	if err := s.checkPutAllowed(ctx, call, requested.Enabled); err != nil {
		return api.Connection{}, err // before the network is asked anything
	}
	discovery, err := s.discover(ctx, &r)
	if err != nil {
		return api.Connection{}, err
	}
	if err := checkSharedCallbackTrust(&r.ConnectionSettings, in.TrustSharedCallback); err != nil {
		return api.Connection{}, err
	}
	replace := func(o *state.Organization, next *directory.Connection) error {
		if r.Name == "" || r.Name == connectionName(o, next) { // not spoken of, or as it was shown
			r.Name = next.Name
		}
		next.Domains, next.Enabled = requested.Domains, requested.Enabled
		if err := s.applyRegistration(next, &r); err != nil {
			return err
		}
		return checkConflicts(o, next)
	}
	if call.ID != "" {
		_, err = s.updateConnection(ctx, call, replace)
	} else {
		call.ID, err = s.createConnection(ctx, call, replace)
	}
	if err != nil {
		return api.Connection{}, err
	}
	resp, err := s.getConnection(ctx, call, api.None{})
	resp.Discovery = discovery
	return resp, err
}

// createConnection makes a connection, and returns its id.
func (s *Service) createConnection(ctx context.Context, call api.Call, fill func(*state.Organization, *directory.Connection) error) (string, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return "", err
	}
	next := &directory.Connection{ID: directory.ConnectionID(s.deps.NewID()), Organization: directory.OrganizationID(call.Organization)}
	if err := fill(o, next); err != nil {
		return "", err
	}
	return string(next.ID), s.writeConnection(ctx, call, next)
}

// checkPutAllowed checks that there is something to replace, or room for one more, and that the plan lets people sign in.
func (s *Service) checkPutAllowed(ctx context.Context, call api.Call, enabled bool) error {
	view, o, err := s.Read(ctx, call)
	if err != nil {
		return err
	}
	if enabled {
		if err := checkPlanAllowsSignIn(view, o, "enabled"); err != nil {
			return err
		}
	}
	if call.ID != "" {
		_, err := findConnection(o, call)
		return err
	}
	return checkConnectionLimit(o)
}

// checkPlanAllowsSignIn checks that an organization's plan lets people sign in.
func checkPlanAllowsSignIn(view *state.View, o *state.Organization, field string) error {
	if allowed := view.Settings().Allows(o.Record().Plan); !allowed.SignIn {
		return input.NotInPlan(field, "sign-in", allowed.Name)
	}
	return nil
}

func checkConnectionLimit(o *state.Organization) error {
	if collections.Count(o.Connections()) >= maxConnections {
		return directory.Errorf(directory.KindTooLarge, "", "an organization has at most %d connections", maxConnections)
	}
	return nil
}

// applyRegistration gives a connection a client registration.
func (s *Service) applyRegistration(next *directory.Connection, in *registration) error {
	secret, expires, err := s.resolveSecret(in, next)
	if err != nil {
		return err
	}
	if len(secret) == 0 && in.AuthMethod.NeedsSecret() {
		return directory.Errorf(directory.KindInvalid, "client_secret",
			"a client secret is required for a new connection, and when the issuer or client ID changes")
	}
	if !bytes.Equal(secret, next.ClientSecret) {
		next.PreviousSecret = nil
	}
	if next.Issuer != in.Issuer || next.ClientID != in.ClientID {
		next.Algorithm, next.AlgorithmOffered = "", "" // as the ledger has it
	}
	next.Issuer, next.ClientID, next.ClientSecret, next.SecretExpires = in.Issuer, in.ClientID, secret, expires
	next.ConnectionSettings = in.ConnectionSettings
	return nil
}

// resolveSecret returns the client secret of a registration at the place of its connection, and its end: the one that was given, or
// the one of old, which may be a request's, while it is the same client of the same provider. None is no error. A certificate
// of ours has an end, too, there; keys that the provider fetches have none.
func (s *Service) resolveSecret(in *registration, old *directory.Connection) (secret seal.Sealed, expires directory.Time, err error) {
	next := &directory.Connection{Issuer: in.Issuer, ClientID: in.ClientID, ConnectionSettings: in.ConnectionSettings}
	if !next.AuthMethod.NeedsSecret() && !next.UsesCertificate() {
		return nil, 0, nil
	}
	if in.ClientSecret.IsZero() && old.SameCredentialType(next) {
		secret, expires = old.ClientSecret, old.SecretExpires
	}
	if in.SecretExpires != nil {
		expires = directory.Time(in.SecretExpires.UnixMicro())
	}
	if !next.AuthMethod.NeedsSecret() {
		return nil, expires, nil
	}
	if in.ClientSecret.IsZero() {
		return secret, expires, nil
	}
	secret, err = s.deps.Keyring.Seal(s.secretContext(old.Organization, old.ID), in.ClientSecret)
	if err != nil {
		return nil, 0, &directory.Error{Kind: directory.KindInternal, Err: err}
	}
	return secret, expires, nil
}

// updateConnection changes a connection as it is now, again while others change it too.
func (s *Service) updateConnection(
	ctx context.Context, call api.Call, change func(*state.Organization, *directory.Connection) error,
) (*directory.Connection, error) {
	var next directory.Connection
	err := s.Change(ctx, call, func(_ *state.View, o *state.Organization) error {
		old, err := findConnection(o, call)
		if err != nil {
			return err
		}
		next = *old
		if err := change(o, &next); err != nil {
			return err
		}
		return s.writeConnection(ctx, call, &next)
	})
	return &next, err
}

// writeConnection puts a connection in place of its version, and stamps it.
func (s *Service) writeConnection(ctx context.Context, call api.Call, c *directory.Connection) error {
	result, err := s.Propose(ctx, call, &command.PutConnection{
		ID: c.ID, ExpectVersion: c.Version, Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret,
		ConnectionSettings: c.ConnectionSettings, Enabled: c.Enabled, SecretExpires: c.SecretExpires,
		PreviousSecret: c.PreviousSecret, Domains: c.Domains,
	})
	c.Created, c.Modified, c.Version = result.Created, result.Modified, result.Version
	return err
}

// rotateSecret gives a connection a new client secret. The old one stays beside it, for as long as the provider takes
// either, until dropPreviousSecret. The secret that is there already changes nothing but its end. Errors: KindInvalid with the
// field, KindNotFound, KindConflict for a connection that has no secret, or has two.
func (s *Service) rotateSecret(ctx context.Context, call api.Call, in api.NewSecret) (api.Connection, error) {
	secret := trimSecret(seal.NewSecret(string(in.Secret)))
	if secret.IsZero() {
		return api.Connection{}, directory.Errorf(directory.KindInvalid, "client_secret", "%s must not be empty", "client_secret")
	}
	if err := validateSecret(secret, in.Expires, "expires_at", s.deps.Now()); err != nil {
		return api.Connection{}, err
	}
	_, err := s.updateConnection(ctx, call, func(_ *state.Organization, next *directory.Connection) error {
		next.SecretExpires = 0
		if in.Expires != nil {
			next.SecretExpires = directory.Time(in.Expires.UnixMicro())
		}
		return s.addSecret(next, secret, in.ReplaceNewest)
	})
	if err != nil {
		return api.Connection{}, err
	}
	return s.getConnection(ctx, call, api.None{})
}

// addSecret puts a client secret beside the one that a connection has, or in place of the newest of two.
func (s *Service) addSecret(next *directory.Connection, secret seal.Secret, replaceNewest bool) error {
	if !next.AuthMethod.NeedsSecret() {
		return directory.Errorf(directory.KindConflict, "", "the connection uses %s, which has no client secret", next.AuthMethod)
	}
	sealContext := s.secretContext(next.Organization, next.ID)
	sealed, err := s.deps.Keyring.Seal(sealContext, secret)
	if err != nil {
		return &directory.Error{Kind: directory.KindInternal, Err: err}
	}
	current, err := s.deps.Keyring.Open(sealContext, next.ClientSecret)
	if err != nil {
		return &directory.Error{Kind: directory.KindInternal, Err: err}
	}
	rotating := len(next.PreviousSecret) > 0
	switch same := current.Equal(secret); {
	case same:
	case rotating && replaceNewest:
		next.ClientSecret = sealed
	case rotating:
		return directory.Errorf(directory.KindConflict, "", "a rotation is under way, and a third secret would take the oldest one away: "+
			"drop the previous secret when sign-in works, or say replace_newest if the newest one is wrong")
	default:
		next.PreviousSecret, next.ClientSecret = next.ClientSecret, sealed
	}
	return nil
}

// dropPreviousSecret ends the rotation of a connection's client secret. Errors: KindNotFound, also when there is none; KindConflict when nobody
// could sign in any more.
func (s *Service) dropPreviousSecret(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.updateConnection(ctx, call, func(_ *state.Organization, next *directory.Connection) error {
		if len(next.PreviousSecret) == 0 {
			return directory.Errorf(directory.KindNotFound, "", "the connection has no previous client secret")
		}
		if s.acceptsOnlyPreviousSecret(ctx, next) {
			return directory.Errorf(directory.KindConflict, "", "the identity provider refuses the newest client secret, and takes only the one before: replace the newest first")
		}
		next.PreviousSecret = nil
		return nil
	})
	return api.None{}, err
}

// pinAlgorithm has a connection keep to the signing algorithm that its provider offered, or to the one that it keeps to and forget
// the offer, or, where it is empty, to that of the next sign-in. Errors: KindNotFound, KindConflict for one that was not offered.
func (s *Service) pinAlgorithm(ctx context.Context, call api.Call, in api.AlgorithmChoice) (api.Connection, error) {
	if _, err := s.Propose(ctx, call, &command.PinAlgorithm{Connection: directory.ConnectionID(call.ID), Algorithm: in.Algorithm}); err != nil {
		return api.Connection{}, err
	}
	return s.getConnection(ctx, call, api.None{})
}

// secretContext is where a connection's client secret lives; oidc opens it at the same place.
func (s *Service) secretContext(org directory.OrganizationID, id directory.ConnectionID) seal.Scope {
	return id.SecretRow().SealContext(s.deps.Identity.Region, s.deps.Identity.Cluster, org)
}

// getConnection finds a connection of an organization. While it has two secrets its provider is asked whether it takes the newest. Errors:
// KindNotFound.
func (s *Service) getConnection(ctx context.Context, call api.Call, _ api.None) (api.Connection, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Connection{}, err
	}
	c, err := findConnection(o, call)
	if err != nil {
		return api.Connection{}, err
	}
	resp := s.toAPIConnection(o, c)
	resp.Refused = s.acceptsOnlyPreviousSecret(ctx, c)
	return resp, nil
}

// acceptsOnlyPreviousSecret reports whether the provider of a connection with two client secrets refuses the newest, and takes the one before.
func (s *Service) acceptsOnlyPreviousSecret(ctx context.Context, c *directory.Connection) bool {
	if len(c.PreviousSecret) == 0 {
		return false
	}
	newest, all := s.deps.RejectsSecrets(ctx, c)
	return newest && !all
}

// listConnections returns an organization's connections, oldest first. Errors: KindNotFound.
func (s *Service) listConnections(_ context.Context, _ api.Call, o *state.Organization, _ api.None) (api.Connections, error) {
	return api.Connections{Connections: collections.Map(sortedConnections(o), func(c *directory.Connection) api.Connection { return s.toAPIConnection(o, c) })}, nil
}

// sortedConnections returns an organization's connections, oldest first.
func sortedConnections(o *state.Organization) []*directory.Connection {
	return slices.SortedStableFunc(o.Connections(), func(a, b *directory.Connection) int { return cmp.Compare(a.Created, b.Created) })
}

// connectionName returns what people call a connection, which need not be there yet. Those that are asked for are told apart from each other, too.
func connectionName(o *state.Organization, c *directory.Connection) string {
	all := sortedConnections(o)
	for request := range o.ConnectionRequests() {
		if _, ok := o.Connection(request.Connection); !ok && request.State.IsEditable() {
			all = append(all, request.ToConnection())
		}
	}
	if i := slices.IndexFunc(all, func(other *directory.Connection) bool { return other.ID == c.ID }); i >= 0 {
		all[i] = c
	} else {
		all = append(all, c)
	}
	return directory.ConnectionNames(all)[c.ID]
}

// checkConflicts refuses the name of another connection of the organization, and domains that lead to another one.
func checkConflicts(o *state.Organization, next *directory.Connection) error {
	return directory.JoinErrors(checkNameUnused(o, next), checkDomainsUnused(o, next))
}

func checkNameUnused(o *state.Organization, next *directory.Connection) error {
	for id, name := range directory.ConnectionNames(sortedConnections(o)) {
		if id != next.ID && next.Name != "" && directory.Fold(name) == directory.Fold(next.Name) {
			return directory.Errorf(directory.KindConflict, "name", "another connection of the organization is called %q", name)
		}
	}
	return nil
}

// checkDomainsUnused refuses domains that lead to another connection, and says to which.
func checkDomainsUnused(o *state.Organization, next *directory.Connection) error {
	var errs []error
	names := directory.ConnectionNames(sortedConnections(o))
	for _, domain := range next.Domains {
		if other, ok := o.ConnectionListingDomain(domain); ok && next.Enabled && other.ID != next.ID {
			errs = append(errs, directory.Errorf(directory.KindConflict, "domains",
				"%s belongs to the connection %q; remove it there first", domain, names[other.ID]))
		}
	}
	return directory.JoinErrors(errs...)
}

// deleteConnection removes a connection and ends the sessions that came through it. Errors: KindNotFound.
func (s *Service) deleteConnection(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteConnection{ID: directory.ConnectionID(call.ID)})
	return api.None{}, err
}

func findConnection(o *state.Organization, call api.Call) (*directory.Connection, error) {
	connection, ok := o.Connection(directory.ConnectionID(call.ID))
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "there is no connection %q", call.ID)
	}
	return connection, nil
}

// normalizeAndValidate gives zero values their meaning and checks the rest. It names all that is wrong.
func (r *registration) normalizeAndValidate(now time.Time) error {
	if r.AuthMethod == "" {
		r.AuthMethod = directory.AuthBasic
	}
	r.Issuer = NormalizeAuthority(r.Issuer)
	r.ClientID, r.ClientSecret = strings.TrimFunc(r.ClientID, text.IsBlank), trimSecret(r.ClientSecret)
	fields := directory.Connection{Issuer: r.Issuer, ClientID: r.ClientID, ConnectionSettings: r.ConnectionSettings}
	errs := []error{fields.Validate()}
	if errs[0] == nil {
		errs = append(errs, directory.CheckAuthority(r.Issuer))
	}
	if len(r.Issuer) > maxIssuer {
		errs = append(errs, directory.Errorf(directory.KindInvalid, "issuer", "%s must have at most %d characters", "issuer", maxIssuer))
	}
	if !r.AuthMethod.NeedsSecret() && !r.ClientSecret.IsZero() {
		errs = append(errs, directory.Errorf(directory.KindInvalid, "client_secret", "%s has no client secret", r.AuthMethod))
	}
	return directory.JoinErrors(append(errs, validateScopes(r.Scopes), directory.ValidateText("client_id", r.ClientID),
		validateSecret(r.ClientSecret, r.SecretExpires, "client_secret_expires_at", now))...)
}

// validateScopes checks what the ledger leaves open: the characters of RFC 6749 §3.3.
func validateScopes(scopes []string) error {
	for _, scope := range scopes {
		if strings.ContainsFunc(scope, func(r rune) bool { return r < 0x21 || r > 0x7e }) {
			return directory.Errorf(directory.KindInvalid, "scopes", "%q is not a scope", scope)
		}
	}
	return nil
}

// trimSecret takes away the blanks that were copied along with a secret: the provider would refuse every sign-in.
func trimSecret(secret seal.Secret) seal.Secret {
	return seal.NewSecret(strings.TrimFunc(secret.Reveal(), text.IsBlank))
}

// validateSecret checks a client secret, if there is one, and its end, if it has one.
func validateSecret(secret seal.Secret, expires *time.Time, expiresField string, now time.Time) error {
	if len(secret.Reveal()) > maxSecret {
		return directory.Errorf(directory.KindInvalid, "client_secret", "%s must have at most %d characters", "client_secret", maxSecret)
	}
	if err := directory.ValidateText("client_secret", secret.Reveal()); err != nil {
		return err
	}
	if expires != nil && !expires.After(now) {
		return directory.Errorf(directory.KindInvalid, expiresField, "%s must be in the future", expiresField)
	}
	return nil
}
