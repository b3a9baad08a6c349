package connection

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"domicile/admin/input"
	"domicile/admin/ledger"
	"domicile/admin/paging"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// connectionRequestFields is what an owner chooses about a connection.
type connectionRequestFields struct {
	registration
	domains    []string // that the connection is for, folded; those that the organization does not have are claimed
	breakGlass []string // addresses in one of domains or below one
	phone      directory.PhonePolicy

	directorySync bool
	freeDomains   bool // none may lead to another connection

	inForce *directory.ConnectionRequestChoices // what was there when it was said; nil: the ledger cannot keep anything as it is yet
}

func connectionRequestFieldsOf(in *api.RequestFields) connectionRequestFields {
	return connectionRequestFields{
		registration: registrationOf(&in.Registration, in.ClientSecret), domains: collections.Map(in.Domains, input.FoldDomain), breakGlass: collections.Map(in.BreakGlass, input.FoldAddress),
		phone: input.PhonePolicy(in.Phone), directorySync: in.DirectorySync, freeDomains: in.FreeDomains,
	}
}

// inForceFor returns what is in force for a request, and as the fields of one that would change nothing.
func inForceFor(o *state.Organization, request *directory.ConnectionRequest) (*directory.ConnectionRequestChoices, api.RequestFields) {
	active, _ := o.Connection(request.Connection)
	inForce := directory.ChoicesInForce(active, o.Record())
	fields := api.RequestFields{
		Registration: showRegistration(inForce.Registration()), Domains: inForce.Domains, BreakGlass: inForce.BreakGlass, Phone: input.PhonePolicyToAPI(inForce.Phone),
	}
	if active != nil {
		fields.Name = connectionName(o, active)
	}
	return inForce, fields
}

// EffectiveRequest returns a request as it would be in force now: with what is there where it leaves that as it is.
func EffectiveRequest(o *state.Organization, request *directory.ConnectionRequest) *directory.ConnectionRequest {
	active, _ := o.Connection(request.Connection)
	whole := *request
	whole.ConnectionRequestChoices = request.Over(directory.ChoicesInForce(active, o.Record()))
	return &whole
}

// Which client secret a connection would have.
const (
	secretGiven     = "given"      // the request brings one
	secretKept      = "kept"       // the connection has one, for the same client of the same provider
	secretMissing   = "missing"    // there is none yet
	secretNotNeeded = "not_needed" // the auth method has none
)

// showConnectionRequest compares a request with what is in force.
func (s *Service) showConnectionRequest(o *state.Organization, r *directory.ConnectionRequest) api.ConnectionRequest {
	r = EffectiveRequest(o, r)
	active, _ := o.Connection(r.Connection)
	org, wanted := o.Record(), r.Registration()
	registration := showRegistration(wanted)
	registration.Name = connectionName(o, wanted)
	shown := api.ConnectionRequest{
		ID: string(r.ID), Organization: api.ConnectionRequestOwner{ID: string(org.ID), Slug: org.Slug, Name: org.Name},
		Connection: string(r.Connection), State: r.State.String(), Registration: registration, ClientSecret: secretOf(r, active),
		BreakGlass: r.BreakGlass, Phone: input.PhonePolicyToAPI(r.Phone), DirectorySync: r.DirectorySync, ConnectionSetup: s.showSetup(wanted), Note: r.Note, Author: r.Author,
		Reviewer: r.Reviewer, Created: r.Created.UTC(), Modified: r.Modified.UTC(), Version: r.Version,
		Domains: collections.Map(r.Domains, func(name string) api.ConnectionRequestDomain {
			claim := domainClaimOf(o, name)
			return api.ConnectionRequestDomain{Name: name, State: claim.state(), Belongs: claim.belongs}
		}),
	}
	if r.State != directory.ConnectionRequestActive {
		shown.Changes = changesOf(r, active, org)
	}
	return shown
}

// createConnectionRequest makes a draft of a request. The authority's discovery document is fetched at once, as by Put, and
// the domains are claimed. Errors: KindInvalid with the field, KindNotFound, KindForbidden when the plan does not include
// sign-in, KindConflict when a domain is another organization's, another connection of the region has the client, or another
// request for the connection is under way, KindTooLarge.
func (s *Service) createConnectionRequest(ctx context.Context, at api.At, in api.Patch[api.NewConnectionRequest]) (api.ConnectionRequest, error) {
	said, err := in.Onto(api.NewConnectionRequest{})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	connection := directory.ConnectionID(said.Connection)
	next := &directory.ConnectionRequest{
		ID: directory.ConnectionRequestID(s.deps.NewID()), Organization: directory.OrganizationID(at.Organization),
		Connection: connection,
	}
	onto := func(inForce api.RequestFields) (api.RequestFields, error) {
		whole, err := in.Onto(api.NewConnectionRequest{RequestFields: inForce})
		return whole.RequestFields, err
	}
	fields, discovery, err := s.prepare(ctx, at, onto, func(o *state.Organization) (*directory.ConnectionRequest, error) {
		if connection == "" {
			next.Connection = nextConnection(o)
			return next, roomForConnection(o)
		}
		if _, ok := o.Connection(connection); !ok {
			return nil, directory.Errorf(directory.KindInvalid, "connection", "the organization has no connection %q", connection)
		}
		return next, nil
	})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	err = s.writeConnectionRequest(ctx, at, next, fields)
	if refused, ok := errors.AsType[*directory.Error](err); ok && connection == "" && refused.Field == "connection" { // somebody was faster
		next.Connection = directory.ConnectionID(s.deps.NewID())
		err = s.writeConnectionRequest(ctx, at, next, fields)
	}
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	at.ID = string(next.ID)
	return s.prepared(ctx, at, discovery)
}

// editConnectionRequest changes what a request asks for; whatever its state was, it is a draft again. A kept client secret survives
// only while issuer and client id stay the same, as by Put; an edit that would lose it is refused. Errors as of
// createConnectionRequest, KindConflict for a request that is or was in force, and KindStale when the version that was read is not
// the present one.
func (s *Service) editConnectionRequest(ctx context.Context, at api.At, in api.Patch[api.ConnectionRequestEdit]) (api.ConnectionRequest, error) {
	said, err := in.Onto(api.ConnectionRequestEdit{})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	onto := func(inForce api.RequestFields) (api.RequestFields, error) {
		whole, err := in.Onto(api.ConnectionRequestEdit{RequestFields: inForce})
		return whole.RequestFields, err
	}
	fields, discovery, err := s.prepare(ctx, at, onto, func(o *state.Organization) (*directory.ConnectionRequest, error) {
		old, err := connectionRequestOf(o, at, said.Version)
		if err == nil && !old.State.Editable() {
			err = directory.Errorf(directory.KindConflict, "state", "the request is %s and cannot be changed; make a new one", old.State)
		}
		return old, err
	})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	err = ledger.RetryIfUnversioned(said.Version, func() error {
		o, err := s.Organization(ctx, at)
		if err != nil {
			return err
		}
		old, err := connectionRequestOf(o, at, said.Version)
		if err != nil {
			return err
		}
		return s.writeConnectionRequest(ctx, at, old, fields)
	})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	return s.prepared(ctx, at, discovery)
}

// prepared returns a request with what its provider said of itself just now.
func (s *Service) prepared(ctx context.Context, at api.At, discovery *api.Discovery) (api.ConnectionRequest, error) {
	shown, err := s.getConnectionRequest(ctx, at, api.None{})
	shown.Discovery = discovery
	return shown, err
}

// prepare puts what somebody says of a request over what is in force, checks it, first without the network, and claims its domains. previous
// returns the request that it is put into, if it may be.
func (s *Service) prepare(
	ctx context.Context, at api.At, onto func(api.RequestFields) (api.RequestFields, error),
	previous func(*state.Organization) (*directory.ConnectionRequest, error),
) (*connectionRequestFields, *api.Discovery, error) {
	view, o, err := s.Read(ctx, at)
	if err != nil {
		return nil, nil, err
	}
	if err := maySignIn(view, o, ""); err != nil {
		return nil, nil, err
	}
	old, err := previous(o)
	if err != nil {
		return nil, nil, err
	}
	inForce, begins := inForceFor(o, old)
	said, err := onto(begins)
	if err != nil {
		return nil, nil, err
	}
	in := connectionRequestFieldsOf(&said)
	if view.Level() >= command.SixthLevel {
		in.inForce = inForce
	}
	in.named(o, old, inForce)
	if err := maySync(view, o, in.directorySync); err != nil {
		return nil, nil, err
	}
	if err := in.byGuest(at, o, old); err != nil {
		return nil, nil, err
	}
	if err := in.complete(s.deps.Now(), view, o, old); err != nil {
		return nil, nil, err
	}
	discovery, err := s.discover(ctx, &in.registration)
	if err != nil {
		return nil, nil, err
	}
	if err := directory.Together(clientFree(view, o, old, in.Issuer, in.ClientID), in.losesSecret(o, old)); err != nil {
		return nil, nil, err
	}
	return &in, discovery, s.claimDomains(ctx, at, in.domains)
}

// named takes a name that is as it was shown for one that nobody chose.
func (f *connectionRequestFields) named(o *state.Organization, old *directory.ConnectionRequest, inForce *directory.ConnectionRequestChoices) {
	before := old.Registration()
	if old.Version == 0 {
		before = inForce.Registration()
		before.ID = old.Connection
	}
	if f.Name == connectionName(o, before) {
		f.Name = before.Name
	}
}

// complete gives zero values their meaning and checks the rest. It names all that is wrong.
func (f *connectionRequestFields) complete(now time.Time, view *state.View, o *state.Organization, old *directory.ConnectionRequest) error {
	faults := []error{f.registration.complete(now)}
	choices := f.choices()
	if err := directory.ValidateDomains(f.domains); err != nil {
		faults = append(faults, err)
	} else {
		for _, name := range f.domains {
			faults = append(faults, provable("domains", name))
		}
		faults = append(faults, choices.ValidateBreakGlass(o.Record()), f.domainsFree(view, o.Record().ID))
	}
	next := choices.Registration()
	next.ID, next.Enabled = old.Connection, true
	if faults = append(faults, nameFree(o, next)); f.freeDomains {
		faults = append(faults, leadHere(o, next))
	}
	return directory.Together(faults...)
}

func (f *connectionRequestFields) choices() directory.ConnectionRequestChoices {
	return directory.ConnectionRequestChoices{
		Issuer: f.Issuer, ClientID: f.ClientID, ConnectionSettings: f.ConnectionSettings,
		Domains: f.domains, BreakGlass: f.breakGlass, Phone: f.phone, DirectorySync: f.directorySync,
	}
}

// domainsFree refuses domains of other organizations, before anything is written.
func (f *connectionRequestFields) domainsFree(view *state.View, org directory.OrganizationID) error {
	for _, name := range f.domains {
		if holder, taken := view.OrganizationByDomain(name); taken && holder.Record().ID != org {
			return explainTaken(directory.Errorf(directory.KindConflict, "", ""), "domains")
		}
	}
	return nil
}

// losesSecret refuses fields that would leave a request without the client secret that it has, or that its connection keeps: it
// was given for another client, and the person who changes that has the new one at hand.
func (f *connectionRequestFields) losesSecret(o *state.Organization, old *directory.ConnectionRequest) error {
	choices := f.choices()
	if old.Version == 0 || !f.ClientSecret.IsZero() || !f.AuthMethod.NeedsSecret() || old.Registration().SameProof(choices.Registration()) {
		return nil
	}
	active, _ := o.Connection(old.Connection)
	next := &directory.ConnectionRequest{Connection: old.Connection, ConnectionRequestChoices: choices}
	if secretOf(next, active) == secretKept {
		return nil
	}
	if before := secretOf(old, active); before != secretGiven && before != secretKept {
		return nil
	}
	return directory.Errorf(directory.KindInvalid, "client_secret", "client_secret stays with the client that it was given for, and issuer or "+
		"client_id are others now: send the new client's secret too, or choose the auth_method private_key_jwt")
}

// clientFree refuses the client of another connection of the region, before somebody reviews what cannot be put in force. Whose it
// is is said to its own organization only.
func clientFree(view *state.View, o *state.Organization, request *directory.ConnectionRequest, issuer, clientID string) error {
	holder, taken := view.ConnectionByClient(issuer, clientID)
	switch {
	case !taken || holder.ID == request.Connection:
		return nil
	case holder.Organization == request.Organization:
		return directory.Errorf(directory.KindConflict, "client_id", "client_id is in use: the connection %q has this client of "+
			"this issuer. To change it, make a request for that connection", connectionName(o, holder))
	default:
		return directory.Errorf(directory.KindConflict, "client_id", "client_id is in use: another connection of this region has this client of "+
			"this issuer. Register a client of its own at the provider")
	}
}

// writeConnectionRequest puts the fields into a request in place of old, which has no version if it is new.
func (s *Service) writeConnectionRequest(ctx context.Context, at api.At, old *directory.ConnectionRequest, in *connectionRequestFields) error {
	choices := in.choices()
	var err error
	choices.ClientSecret, choices.SecretExpires, err = s.sealed(&in.registration, &directory.Connection{
		ID: old.Connection, Organization: old.Organization, Issuer: old.Issuer, ClientID: old.ClientID,
		ClientSecret: old.ClientSecret, SecretExpires: old.SecretExpires, ConnectionSettings: old.ConnectionSettings,
	})
	if err != nil {
		return err
	}
	if in.inForce != nil {
		choices.Keep(in.inForce)
	}
	_, err = s.Propose(ctx, at, &command.PutConnectionRequest{
		ID: old.ID, ExpectVersion: old.Version, Connection: old.Connection, ConnectionRequestChoices: choices,
	})
	return err
}

// stepConnectionRequest returns the operation that takes a step. Errors: KindInvalid with the field, among them client_secret where there is
// none yet, KindNotFound, KindForbidden when the plan does not include sign-in, KindConflict from a state that does not allow it, when
// another connection of the region has the client, and where trust is wanted and was not given, KindStale.
func (s *Service) stepConnectionRequest(step directory.ConnectionRequestStep) api.Method[api.ConnectionRequestStep, api.ConnectionRequest] {
	return func(ctx context.Context, at api.At, in api.ConnectionRequestStep) (api.ConnectionRequest, error) {
		return s.takeStep(ctx, at, step, api.ConnectionRequestApproval{ConnectionRequestStep: in})
	}
}

// approveConnectionRequest takes the step that may want the operator's trust in the provider.
func (s *Service) approveConnectionRequest(ctx context.Context, at api.At, in api.ConnectionRequestApproval) (api.ConnectionRequest, error) {
	return s.takeStep(ctx, at, directory.StepApprove, in)
}

func (s *Service) takeStep(ctx context.Context, at api.At, step directory.ConnectionRequestStep, in api.ConnectionRequestApproval) (api.ConnectionRequest, error) {
	in.Note = input.NormalizeNote(in.Note)
	if err := validateStep(step, &in); err != nil {
		return api.ConnectionRequest{}, err
	}
	err := ledger.RetryIfUnversioned(in.Version, func() error {
		view, o, err := s.Read(ctx, at)
		if err != nil {
			return err
		}
		request, err := connectionRequestOf(o, at, in.Version)
		if err != nil {
			return err
		}
		if err := mayStep(view, o, request, step); err != nil {
			return err
		}
		note, err := noteOn(step, request, &in)
		if err != nil {
			return err
		}
		_, err = s.Propose(ctx, at, &command.StepConnectionRequest{ID: request.ID, ExpectVersion: request.Version, To: step.To(), Note: note})
		return err
	})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	shown, err := s.getConnectionRequest(ctx, at, api.None{})
	if err == nil && shown.State == directory.ConnectionRequestActive.String() {
		shown.Refused = s.refusesAll(ctx, at, shown.Connection)
	}
	return shown, err
}

// refusesAll reports whether the provider of a connection knows nothing of our client there, or lets it in by none of its means.
func (s *Service) refusesAll(ctx context.Context, at api.At, connection string) bool {
	o, err := s.Organization(ctx, at)
	if err != nil {
		return false
	}
	c, ok := o.Connection(directory.ConnectionID(connection))
	if !ok {
		return false
	}
	_, all := s.deps.Refuses(ctx, c)
	return all
}

func validateStep(step directory.ConnectionRequestStep, in *api.ConnectionRequestApproval) error {
	if step == directory.StepApprove && in.Version == 0 {
		return directory.Errorf(directory.KindInvalid, "version", "say which version of the request was reviewed")
	}
	return input.ValidateNote(in.Note, step == directory.StepReturn)
}

// trusted begins the note of an approval with trust, so that the audit log has it whatever follows.
const trusted = "Trusted at the shared redirect address, although the provider does not say who it is in its answers."

// noteOn returns the words that go with a step. An approval that takes trust says that it was given.
func noteOn(step directory.ConnectionRequestStep, request *directory.ConnectionRequest, in *api.ConnectionRequestApproval) (string, error) {
	if step != directory.StepApprove || !request.SharedUnnamed() {
		return in.Note, nil
	}
	if err := trustedToShare(&request.ConnectionSettings, in.TrustSharedCallback); err != nil {
		return "", err
	}
	note := strings.TrimSpace(trusted + "\n" + in.Note)
	if len(note) > directory.MaxNote {
		return "", directory.Errorf(directory.KindInvalid, "note", "the note must be shorter by %d bytes", len(note)-directory.MaxNote)
	}
	return note, nil
}

// trustedToShare wants an operator's word for a provider that calls back at the shared address and need not say who it is.
func trustedToShare(s *directory.ConnectionSettings, given bool) error {
	if given || !s.SharedUnnamed() {
		return nil
	}
	return directory.Errorf(directory.KindConflict, "trust_shared_callback", "trust_shared_callback is required: the connection uses the redirect "+
		"address that all share, and the provider does not say who it is in its answers (RFC 9207), which alone would keep them apart from "+
		"another provider's. Have the connection's own redirect address registered instead, unless you trust this provider")
}

// mayStep checks what the ledger could not explain to the person who has to fix it.
func mayStep(view *state.View, o *state.Organization, request *directory.ConnectionRequest, step directory.ConnectionRequestStep) error {
	if !request.State.MayTake(step) {
		return directory.Errorf(directory.KindConflict, "state", "the request is %s; it cannot take the step %q", request.State, step)
	}
	if step == directory.StepSubmit || step == directory.StepApprove || step == directory.StepActivate {
		wanted := request.Registration()
		wanted.Enabled = true
		if err := directory.Together(clientFree(view, o, request, request.Issuer, request.ClientID), free(o, wanted)); err != nil {
			return err
		}
		if err := maySync(view, o, request.DirectorySync); err != nil {
			return err
		}
	}
	to := step.To()
	if to != directory.ConnectionRequestSubmitted && to != directory.ConnectionRequestActive {
		return nil
	}
	if err := maySignIn(view, o, ""); err != nil {
		return err
	}
	active, exists := o.Connection(request.Connection)
	if secretOf(request, active) == secretMissing {
		return directory.Errorf(directory.KindInvalid, "client_secret", "the request needs a client secret; change the request and enter it")
	}
	if !exists {
		return roomForConnection(o)
	}
	return nil
}

// getConnectionRequest finds a connection request of an organization. Errors: KindNotFound.
func (s *Service) getConnectionRequest(ctx context.Context, at api.At, _ api.None) (api.ConnectionRequest, error) {
	o, err := s.Organization(ctx, at)
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	request, err := connectionRequestOf(o, at, 0)
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	return s.showConnectionRequest(o, request), nil
}

// checkConnectionRequest asks the provider of a request again what it says about itself. Errors: KindInvalid about the issuer when it
// cannot be asked or is another one by now, KindNotFound.
func (s *Service) checkConnectionRequest(ctx context.Context, at api.At, o *state.Organization, _ api.None) (api.Discovery, error) {
	request, err := connectionRequestOf(o, at, 0)
	if err != nil {
		return api.Discovery{}, err
	}
	found, err := s.discover(ctx, &registration{Issuer: request.Issuer, ConnectionSettings: request.ConnectionSettings})
	if err != nil {
		return api.Discovery{}, err
	}
	return *found, nil
}

// listConnectionRequests returns an organization's connection requests, oldest first. Errors: KindNotFound.
func (s *Service) listConnectionRequests(_ context.Context, _ api.At, o *state.Organization, _ api.None) (api.ConnectionRequests, error) {
	all := slices.SortedStableFunc(o.ConnectionRequests(), func(a, b *directory.ConnectionRequest) int { return cmp.Compare(a.Created, b.Created) })
	return api.ConnectionRequests{Requests: collections.Map(all, func(r *directory.ConnectionRequest) api.ConnectionRequest { return s.showConnectionRequest(o, r) })}, nil
}

// reviewConnectionRequests returns a page of the requests of all organizations, by organization and id. Errors: KindInvalid.
func (s *Service) reviewConnectionRequests(ctx context.Context, _ api.At, in api.ConnectionRequestQuery) (api.ConnectionRequests, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.ConnectionRequests{}, err
	}
	org, id, ok := strings.Cut(after, "/")
	if after != "" && !ok {
		return api.ConnectionRequests{}, paging.InvalidToken()
	}
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.ConnectionRequests{}, err
	}
	rest := collections.Filter(connectionRequestsOf(view), func(r *directory.ConnectionRequest) bool {
		past := string(r.Organization) > org || string(r.Organization) == org && string(r.ID) > id
		return past && (in.State == "" || r.State.String() == in.State)
	})
	page, next := paging.Take(rest, size, func(r *directory.ConnectionRequest) string { return string(r.Organization) + "/" + string(r.ID) })
	return api.ConnectionRequests{NextPage: next, Requests: collections.Map(page, func(r *directory.ConnectionRequest) api.ConnectionRequest {
		o, _ := view.Organization(r.Organization)
		return s.showConnectionRequest(o, r)
	})}, nil
}

// connectionRequestsOf iterates over the requests of the region by organization and id.
func connectionRequestsOf(view *state.View) iter.Seq[*directory.ConnectionRequest] {
	return func(yield func(*directory.ConnectionRequest) bool) {
		for o := range view.Organizations() {
			for request := range o.ConnectionRequests() {
				if !yield(request) {
					return
				}
			}
		}
	}
}

// deleteConnectionRequest removes a request that is not in force. Errors: KindNotFound, KindConflict.
func (s *Service) deleteConnectionRequest(ctx context.Context, at api.At, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, at, &command.DeleteConnectionRequest{ID: directory.ConnectionRequestID(at.ID)})
	return api.None{}, err
}

// connectionRequestOf finds a request at a version, as it would be in force now; 0 is any version.
func connectionRequestOf(o *state.Organization, at api.At, version uint64) (*directory.ConnectionRequest, error) {
	request, ok := o.ConnectionRequest(directory.ConnectionRequestID(at.ID))
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "there is no connection request %q", at.ID)
	}
	if version != 0 && version != request.Version {
		return nil, directory.Errorf(directory.KindStale, "version", "the request was changed meanwhile; look at it again")
	}
	return EffectiveRequest(o, request), nil
}

// secretOf says which secret the connection of a request would have; active is nil where there is none yet.
func secretOf(request *directory.ConnectionRequest, active *directory.Connection) string {
	switch {
	case !request.AuthMethod.NeedsSecret():
		return secretNotNeeded
	case len(request.ClientSecret) > 0:
		return secretGiven
	case active != nil && active.SameProof(request.Registration()) && len(active.ClientSecret) > 0:
		return secretKept
	default:
		return secretMissing
	}
}

// maySync checks that an organization's plan includes the SCIM that a connection request asks for.
func maySync(view *state.View, o *state.Organization, wanted bool) error {
	if allowed := view.Settings().Allows(o.Record().Plan); wanted && !allowed.SCIM {
		return input.NotInPlan("directory_sync", "SCIM", allowed.Name)
	}
	return nil
}
