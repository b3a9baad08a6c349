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

	directorySync        bool
	requireUnusedDomains bool // none may lead to another connection

	current *directory.ConnectionRequestChoices // what was there when it was said; nil: the ledger cannot keep anything as it is yet
}

func fromAPIRequestFields(in *api.RequestFields) connectionRequestFields {
	return connectionRequestFields{
		registration: fromAPIRegistration(&in.Registration, in.ClientSecret), domains: collections.Map(in.Domains, input.FoldDomain), breakGlass: collections.Map(in.BreakGlass, input.FoldAddress),
		phone: input.PhonePolicy(in.Phone), directorySync: in.DirectorySync, requireUnusedDomains: in.FreeDomains,
	}
}

// currentSettings returns what is in force for a request, and as the fields of one that would change nothing.
func currentSettings(o *state.Organization, request *directory.ConnectionRequest) (*directory.ConnectionRequestChoices, api.RequestFields) {
	active, _ := o.Connection(request.Connection)
	current := directory.CurrentChoices(active, o.Record())
	fields := api.RequestFields{
		Registration: toAPIRegistration(current.ToConnection()), Domains: current.Domains, BreakGlass: current.BreakGlass, Phone: input.PhonePolicyToAPI(current.Phone),
	}
	if active != nil {
		fields.Name = connectionName(o, active)
	}
	return current, fields
}

// EffectiveRequest returns a request as it would be in force now: with what is there where it leaves that as it is.
func EffectiveRequest(o *state.Organization, request *directory.ConnectionRequest) *directory.ConnectionRequest {
	active, _ := o.Connection(request.Connection)
	effective := *request
	effective.ConnectionRequestChoices = request.MergeWith(directory.CurrentChoices(active, o.Record()))
	return &effective
}

// Which client secret a connection would have.
const (
	secretGiven     = "given"      // the request brings one
	secretKept      = "kept"       // the connection has one, for the same client of the same provider
	secretMissing   = "missing"    // there is none yet
	secretNotNeeded = "not_needed" // the auth method has none
)

// toAPIConnectionRequest compares a request with what is in force.
func (s *Service) toAPIConnectionRequest(o *state.Organization, r *directory.ConnectionRequest) api.ConnectionRequest {
	r = EffectiveRequest(o, r)
	active, _ := o.Connection(r.Connection)
	org, wanted := o.Record(), r.ToConnection()
	registration := toAPIRegistration(wanted)
	registration.Name = connectionName(o, wanted)
	resp := api.ConnectionRequest{
		ID: string(r.ID), Organization: api.ConnectionRequestOwner{ID: string(org.ID), Slug: org.Slug, Name: org.Name},
		Connection: string(r.Connection), State: r.State.String(), Registration: registration, ClientSecret: secretState(r, active),
		BreakGlass: r.BreakGlass, Phone: input.PhonePolicyToAPI(r.Phone), DirectorySync: r.DirectorySync, ConnectionSetup: s.toAPISetup(wanted), Note: r.Note, Author: r.Author,
		Reviewer: r.Reviewer, Created: r.Created.UTC(), Modified: r.Modified.UTC(), Version: r.Version,
		Domains: collections.Map(r.Domains, func(name string) api.ConnectionRequestDomain {
			claim := newDomainClaim(o, name)
			return api.ConnectionRequestDomain{Name: name, State: claim.state(), Belongs: claim.belongs}
		}),
	}
	if r.State != directory.ConnectionRequestActive {
		resp.Changes = diffRequest(r, active, org)
	}
	return resp
}

// createConnectionRequest makes a draft of a request. The authority's discovery document is fetched at once, as by Put, and
// the domains are claimed. Errors: KindInvalid with the field, KindNotFound, KindForbidden when the plan does not include
// sign-in, KindConflict when a domain is another organization's, another connection of the region has the client, or another
// request for the connection is under way, KindTooLarge.
func (s *Service) createConnectionRequest(ctx context.Context, call api.Call, in api.Patch[api.NewConnectionRequest]) (api.ConnectionRequest, error) {
	body, err := in.Apply(api.NewConnectionRequest{})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	connection := directory.ConnectionID(body.Connection)
	next := &directory.ConnectionRequest{
		ID: directory.ConnectionRequestID(s.deps.NewID()), Organization: directory.OrganizationID(call.Organization),
		Connection: connection,
	}
	applyPatch := func(current api.RequestFields) (api.RequestFields, error) {
		merged, err := in.Apply(api.NewConnectionRequest{RequestFields: current})
		return merged.RequestFields, err
	}
	fields, discovery, err := s.prepareRequest(ctx, call, applyPatch, func(o *state.Organization) (*directory.ConnectionRequest, error) {
		if connection == "" {
			next.Connection = nextConnectionID(o)
			return next, checkConnectionLimit(o)
		}
		if _, ok := o.Connection(connection); !ok {
			return nil, directory.Errorf(directory.KindInvalid, "connection", "the organization has no connection %q", connection)
		}
		return next, nil
	})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	err = s.writeConnectionRequest(ctx, call, next, fields)
	if e, ok := errors.AsType[*directory.Error](err); ok && connection == "" && e.Field == "connection" { // somebody was faster
		next.Connection = directory.ConnectionID(s.deps.NewID())
		err = s.writeConnectionRequest(ctx, call, next, fields)
	}
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	call.ID = string(next.ID)
	return s.getRequestWithDiscovery(ctx, call, discovery)
}

// editConnectionRequest changes what a request asks for; whatever its state was, it is a draft again. A kept client secret survives
// only while issuer and client id stay the same, as by Put; an edit that would lose it is refused. Errors as of
// createConnectionRequest, KindConflict for a request that is or was in force, and KindStale when the version that was read is not
// the present one.
func (s *Service) editConnectionRequest(ctx context.Context, call api.Call, in api.Patch[api.ConnectionRequestEdit]) (api.ConnectionRequest, error) {
	body, err := in.Apply(api.ConnectionRequestEdit{})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	applyPatch := func(current api.RequestFields) (api.RequestFields, error) {
		merged, err := in.Apply(api.ConnectionRequestEdit{RequestFields: current})
		return merged.RequestFields, err
	}
	fields, discovery, err := s.prepareRequest(ctx, call, applyPatch, func(o *state.Organization) (*directory.ConnectionRequest, error) {
		old, err := findConnectionRequest(o, call, body.Version)
		if err == nil && !old.State.IsEditable() {
			err = directory.Errorf(directory.KindConflict, "state", "the request is %s and cannot be changed; make a new one", old.State)
		}
		return old, err
	})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	err = ledger.RetryIfUnversioned(body.Version, func() error {
		o, err := s.Organization(ctx, call)
		if err != nil {
			return err
		}
		old, err := findConnectionRequest(o, call, body.Version)
		if err != nil {
			return err
		}
		return s.writeConnectionRequest(ctx, call, old, fields)
	})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	return s.getRequestWithDiscovery(ctx, call, discovery)
}

// getRequestWithDiscovery returns a request with what its provider said of itself just now.
func (s *Service) getRequestWithDiscovery(ctx context.Context, call api.Call, discovery *api.Discovery) (api.ConnectionRequest, error) {
	resp, err := s.getConnectionRequest(ctx, call, api.None{})
	resp.Discovery = discovery
	return resp, err
}

// prepareRequest puts what somebody says of a request over what is in force, checks it, first without the network, and claims its domains. previous
// returns the request that it is put into, if it may be.
func (s *Service) prepareRequest(
	ctx context.Context, call api.Call, applyPatch func(api.RequestFields) (api.RequestFields, error),
	findTarget func(*state.Organization) (*directory.ConnectionRequest, error),
) (*connectionRequestFields, *api.Discovery, error) {
	view, o, err := s.Read(ctx, call)
	if err != nil {
		return nil, nil, err
	}
	if err := checkPlanAllowsSignIn(view, o, ""); err != nil {
		return nil, nil, err
	}
	old, err := findTarget(o)
	if err != nil {
		return nil, nil, err
	}
	current, base := currentSettings(o, old)
	merged, err := applyPatch(base)
	if err != nil {
		return nil, nil, err
	}
	in := fromAPIRequestFields(&merged)
	if view.Level() >= command.SixthLevel {
		in.current = current
	}
	in.restoreUnchangedName(o, old, current)
	if err := checkPlanAllowsSCIM(view, o, in.directorySync); err != nil {
		return nil, nil, err
	}
	if err := in.restrictToCaller(call, o, old); err != nil {
		return nil, nil, err
	}
	if err := in.normalizeAndValidate(s.deps.Now(), view, o, old); err != nil {
		return nil, nil, err
	}
	discovery, err := s.discover(ctx, &in.registration)
	if err != nil {
		return nil, nil, err
	}
	if err := directory.JoinErrors(checkClientUnused(view, o, old, in.Issuer, in.ClientID), in.checkSecretNotLost(o, old)); err != nil {
		return nil, nil, err
	}
	return &in, discovery, s.claimDomains(ctx, call, in.domains)
}

// restoreUnchangedName takes a name that is as it was shown for one that nobody chose.
func (f *connectionRequestFields) restoreUnchangedName(o *state.Organization, old *directory.ConnectionRequest, current *directory.ConnectionRequestChoices) {
	before := old.ToConnection()
	if old.Version == 0 {
		before = current.ToConnection()
		before.ID = old.Connection
	}
	if f.Name == connectionName(o, before) {
		f.Name = before.Name
	}
}

// normalizeAndValidate gives zero values their meaning and checks the rest. It names all that is wrong.
func (f *connectionRequestFields) normalizeAndValidate(now time.Time, view *state.View, o *state.Organization, old *directory.ConnectionRequest) error {
	errs := []error{f.registration.normalizeAndValidate(now)}
	choices := f.choices()
	if err := directory.ValidateDomains(f.domains); err != nil {
		errs = append(errs, err)
	} else {
		for _, name := range f.domains {
			errs = append(errs, validateClaimable("domains", name))
		}
		errs = append(errs, choices.ValidateBreakGlass(o.Record()), f.checkDomainOwners(view, o.Record().ID))
	}
	next := choices.ToConnection()
	next.ID, next.Enabled = old.Connection, true
	if errs = append(errs, checkNameUnused(o, next)); f.requireUnusedDomains {
		errs = append(errs, checkDomainsUnused(o, next))
	}
	return directory.JoinErrors(errs...)
}

func (f *connectionRequestFields) choices() directory.ConnectionRequestChoices {
	return directory.ConnectionRequestChoices{
		Issuer: f.Issuer, ClientID: f.ClientID, ConnectionSettings: f.ConnectionSettings,
		Domains: f.domains, BreakGlass: f.breakGlass, Phone: f.phone, DirectorySync: f.directorySync,
	}
}

// checkDomainOwners refuses domains of other organizations, before anything is written.
func (f *connectionRequestFields) checkDomainOwners(view *state.View, org directory.OrganizationID) error {
	for _, name := range f.domains {
		if holder, taken := view.OrganizationByDomain(name); taken && holder.Record().ID != org {
			return explainDomainConflict(directory.Errorf(directory.KindConflict, "", ""), "domains")
		}
	}
	return nil
}

// checkSecretNotLost refuses fields that would leave a request without the client secret that it has, or that its connection keeps: it
// was given for another client, and the person who changes that has the new one at hand.
func (f *connectionRequestFields) checkSecretNotLost(o *state.Organization, old *directory.ConnectionRequest) error {
	choices := f.choices()
	if old.Version == 0 || !f.ClientSecret.IsZero() || !f.AuthMethod.NeedsSecret() || old.ToConnection().SameCredentialType(choices.ToConnection()) {
		return nil
	}
	active, _ := o.Connection(old.Connection)
	next := &directory.ConnectionRequest{Connection: old.Connection, ConnectionRequestChoices: choices}
	if secretState(next, active) == secretKept {
		return nil
	}
	if before := secretState(old, active); before != secretGiven && before != secretKept {
		return nil
	}
	return directory.Errorf(directory.KindInvalid, "client_secret", "client_secret stays with the client that it was given for, and issuer or "+
		"client_id are others now: send the new client's secret too, or choose the auth_method private_key_jwt")
}

// checkClientUnused refuses the client of another connection of the region, before somebody reviews what cannot be put in force. Whose it
// is is said to its own organization only.
func checkClientUnused(view *state.View, o *state.Organization, request *directory.ConnectionRequest, issuer, clientID string) error {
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
func (s *Service) writeConnectionRequest(ctx context.Context, call api.Call, old *directory.ConnectionRequest, in *connectionRequestFields) error {
	choices := in.choices()
	var err error
	choices.ClientSecret, choices.SecretExpires, err = s.resolveSecret(&in.registration, &directory.Connection{
		ID: old.Connection, Organization: old.Organization, Issuer: old.Issuer, ClientID: old.ClientID,
		ClientSecret: old.ClientSecret, SecretExpires: old.SecretExpires, ConnectionSettings: old.ConnectionSettings,
	})
	if err != nil {
		return err
	}
	if in.current != nil {
		choices.MarkUnchanged(in.current)
	}
	_, err = s.Propose(ctx, call, &command.PutConnectionRequest{
		ID: old.ID, ExpectVersion: old.Version, Connection: old.Connection, ConnectionRequestChoices: choices,
	})
	return err
}

// stepConnectionRequest returns the operation that takes a step. Errors: KindInvalid with the field, among them client_secret where there is
// none yet, KindNotFound, KindForbidden when the plan does not include sign-in, KindConflict from a state that does not allow it, when
// another connection of the region has the client, and where trust is wanted and was not given, KindStale.
func (s *Service) stepConnectionRequest(step directory.ConnectionRequestStep) api.Method[api.ConnectionRequestStep, api.ConnectionRequest] {
	return func(ctx context.Context, call api.Call, in api.ConnectionRequestStep) (api.ConnectionRequest, error) {
		return s.runStep(ctx, call, step, api.ConnectionRequestApproval{ConnectionRequestStep: in})
	}
}

// approveConnectionRequest takes the step that may want the operator's trust in the provider.
func (s *Service) approveConnectionRequest(ctx context.Context, call api.Call, in api.ConnectionRequestApproval) (api.ConnectionRequest, error) {
	return s.runStep(ctx, call, directory.StepApprove, in)
}

func (s *Service) runStep(ctx context.Context, call api.Call, step directory.ConnectionRequestStep, in api.ConnectionRequestApproval) (api.ConnectionRequest, error) {
	in.Note = input.NormalizeNote(in.Note)
	if err := validateStep(step, &in); err != nil {
		return api.ConnectionRequest{}, err
	}
	err := ledger.RetryIfUnversioned(in.Version, func() error {
		view, o, err := s.Read(ctx, call)
		if err != nil {
			return err
		}
		request, err := findConnectionRequest(o, call, in.Version)
		if err != nil {
			return err
		}
		if err := checkStepAllowed(view, o, request, step); err != nil {
			return err
		}
		note, err := buildStepNote(step, request, &in)
		if err != nil {
			return err
		}
		_, err = s.Propose(ctx, call, &command.StepConnectionRequest{ID: request.ID, ExpectVersion: request.Version, To: step.Target(), Note: note})
		return err
	})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	resp, err := s.getConnectionRequest(ctx, call, api.None{})
	if err == nil && resp.State == directory.ConnectionRequestActive.String() {
		resp.Refused = s.isClientRejected(ctx, call, resp.Connection)
	}
	return resp, err
}

// isClientRejected reports whether the provider of a connection knows nothing of our client there, or lets it in by none of its means.
func (s *Service) isClientRejected(ctx context.Context, call api.Call, connection string) bool {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return false
	}
	c, ok := o.Connection(directory.ConnectionID(connection))
	if !ok {
		return false
	}
	_, all := s.deps.RejectsSecrets(ctx, c)
	return all
}

func validateStep(step directory.ConnectionRequestStep, in *api.ConnectionRequestApproval) error {
	if step == directory.StepApprove && in.Version == 0 {
		return directory.Errorf(directory.KindInvalid, "version", "say which version of the request was reviewed")
	}
	return input.ValidateNote(in.Note, step == directory.StepReturn)
}

// trustedNote begins the note of an approval with trust, so that the audit log has it whatever follows.
const trustedNote = "Trusted at the shared redirect address, although the provider does not say who it is in its answers."

// buildStepNote returns the words that go with a step. An approval that takes trust says that it was given.
func buildStepNote(step directory.ConnectionRequestStep, request *directory.ConnectionRequest, in *api.ConnectionRequestApproval) (string, error) {
	if step != directory.StepApprove || !request.SharesRedirectWithoutIssuer() {
		return in.Note, nil
	}
	if err := checkSharedCallbackTrust(&request.ConnectionSettings, in.TrustSharedCallback); err != nil {
		return "", err
	}
	note := strings.TrimSpace(trustedNote + "\n" + in.Note)
	if len(note) > directory.MaxNote {
		return "", directory.Errorf(directory.KindInvalid, "note", "the note must be shorter by %d bytes", len(note)-directory.MaxNote)
	}
	return note, nil
}

// checkSharedCallbackTrust wants an operator's word for a provider that calls back at the shared address and need not say who it is.
func checkSharedCallbackTrust(s *directory.ConnectionSettings, trusted bool) error {
	if trusted || !s.SharesRedirectWithoutIssuer() {
		return nil
	}
	return directory.Errorf(directory.KindConflict, "trust_shared_callback", "trust_shared_callback is required: the connection uses the redirect "+
		"address that all share, and the provider does not say who it is in its answers (RFC 9207), which alone would keep them apart from "+
		"another provider's. Have the connection's own redirect address registered instead, unless you trust this provider")
}

// checkStepAllowed checks what the ledger could not explain to the person who has to fix it.
func checkStepAllowed(view *state.View, o *state.Organization, request *directory.ConnectionRequest, step directory.ConnectionRequestStep) error {
	if !request.State.AllowsStep(step) {
		return directory.Errorf(directory.KindConflict, "state", "the request is %s; it cannot take the step %q", request.State, step)
	}
	if step == directory.StepSubmit || step == directory.StepApprove || step == directory.StepActivate {
		wanted := request.ToConnection()
		wanted.Enabled = true
		if err := directory.JoinErrors(checkClientUnused(view, o, request, request.Issuer, request.ClientID), checkConflicts(o, wanted)); err != nil {
			return err
		}
		if err := checkPlanAllowsSCIM(view, o, request.DirectorySync); err != nil {
			return err
		}
	}
	to := step.Target()
	if to != directory.ConnectionRequestSubmitted && to != directory.ConnectionRequestActive {
		return nil
	}
	if err := checkPlanAllowsSignIn(view, o, ""); err != nil {
		return err
	}
	active, exists := o.Connection(request.Connection)
	if secretState(request, active) == secretMissing {
		return directory.Errorf(directory.KindInvalid, "client_secret", "the request needs a client secret; change the request and enter it")
	}
	if !exists {
		return checkConnectionLimit(o)
	}
	return nil
}

// getConnectionRequest finds a connection request of an organization. Errors: KindNotFound.
func (s *Service) getConnectionRequest(ctx context.Context, call api.Call, _ api.None) (api.ConnectionRequest, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	request, err := findConnectionRequest(o, call, 0)
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	return s.toAPIConnectionRequest(o, request), nil
}

// checkConnectionRequest asks the provider of a request again what it says about itself. Errors: KindInvalid about the issuer when it
// cannot be asked or is another one by now, KindNotFound.
func (s *Service) checkConnectionRequest(ctx context.Context, call api.Call, o *state.Organization, _ api.None) (api.Discovery, error) {
	request, err := findConnectionRequest(o, call, 0)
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
func (s *Service) listConnectionRequests(_ context.Context, _ api.Call, o *state.Organization, _ api.None) (api.ConnectionRequests, error) {
	all := slices.SortedStableFunc(o.ConnectionRequests(), func(a, b *directory.ConnectionRequest) int { return cmp.Compare(a.Created, b.Created) })
	return api.ConnectionRequests{Requests: collections.Map(all, func(r *directory.ConnectionRequest) api.ConnectionRequest { return s.toAPIConnectionRequest(o, r) })}, nil
}

// reviewConnectionRequests returns a page of the requests of all organizations, by organization and id. Errors: KindInvalid.
func (s *Service) reviewConnectionRequests(ctx context.Context, _ api.Call, in api.ConnectionRequestQuery) (api.ConnectionRequests, error) {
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
	rest := collections.Filter(allConnectionRequests(view), func(r *directory.ConnectionRequest) bool {
		afterCursor := string(r.Organization) > org || string(r.Organization) == org && string(r.ID) > id
		return afterCursor && (in.State == "" || r.State.String() == in.State)
	})
	page, next := paging.Take(rest, size, func(r *directory.ConnectionRequest) string { return string(r.Organization) + "/" + string(r.ID) })
	return api.ConnectionRequests{NextPage: next, Requests: collections.Map(page, func(r *directory.ConnectionRequest) api.ConnectionRequest {
		o, _ := view.Organization(r.Organization)
		return s.toAPIConnectionRequest(o, r)
	})}, nil
}

// allConnectionRequests iterates over the requests of the region by organization and id.
func allConnectionRequests(view *state.View) iter.Seq[*directory.ConnectionRequest] {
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
func (s *Service) deleteConnectionRequest(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteConnectionRequest{ID: directory.ConnectionRequestID(call.ID)})
	return api.None{}, err
}

// findConnectionRequest finds a request at a version, as it would be in force now; 0 is any version.
func findConnectionRequest(o *state.Organization, call api.Call, version uint64) (*directory.ConnectionRequest, error) {
	request, ok := o.ConnectionRequest(directory.ConnectionRequestID(call.ID))
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "there is no connection request %q", call.ID)
	}
	if version != 0 && version != request.Version {
		return nil, directory.Errorf(directory.KindStale, "version", "the request was changed meanwhile; look at it again")
	}
	return EffectiveRequest(o, request), nil
}

// secretState says which secret the connection of a request would have; active is nil where there is none yet.
func secretState(request *directory.ConnectionRequest, active *directory.Connection) string {
	switch {
	case !request.AuthMethod.NeedsSecret():
		return secretNotNeeded
	case len(request.ClientSecret) > 0:
		return secretGiven
	case active != nil && active.SameCredentialType(request.ToConnection()) && len(active.ClientSecret) > 0:
		return secretKept
	default:
		return secretMissing
	}
}

// checkPlanAllowsSCIM checks that an organization's plan includes the SCIM that a connection request asks for.
func checkPlanAllowsSCIM(view *state.View, o *state.Organization, requested bool) error {
	if allowed := view.Settings().Allows(o.Record().Plan); requested && !allowed.SCIM {
		return input.NotInPlan("directory_sync", "SCIM", allowed.Name)
	}
	return nil
}
