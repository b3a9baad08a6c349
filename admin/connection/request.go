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
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/message"
	"domicile/service/conflict"
	"domicile/service/ledger"
	"domicile/service/paging"
)

// connectionRequestFields holds the settings that an owner enters in a connection request.
type connectionRequestFields struct {
	registration
	domains    []string // case-folded; domains that the organization does not own yet will be claimed
	breakGlass []string // email addresses; each must belong to a requested or owned domain, or to a subdomain of one
	phone      directory.PhonePolicy

	directorySync        bool
	requireUnusedDomains bool // reject domains that belong to another connection
	checkClient          bool // reject a client that the identity provider rejects
	clearSecretExpiry    bool

	// current holds the settings that were active when the input was received. It is used to tell which fields the
	// request changes.
	current *directory.ConnectionRequestChoices
	// provider is the connection's ProviderFingerprint when the input was received.
	provider string
}

func fromAPIRequestFields(in *api.RequestFields) connectionRequestFields {
	return connectionRequestFields{
		registration:         fromAPIRegistration(&in.Registration, in.ClientSecret),
		domains:              collections.Map(in.Domains, input.FoldDomain),
		breakGlass:           collections.Map(in.BreakGlass, input.FoldEmail),
		phone:                input.PhonePolicyFromAPI(in.Phone),
		directorySync:        in.DirectorySync,
		requireUnusedDomains: in.FreeDomains,
		checkClient:          in.CheckClient,
		clearSecretExpiry:    in.ClearSecretExpiry,
	}
}

// loadActiveSettings returns the active settings that a request would replace, both in their stored form and as API
// request fields.
func loadActiveSettings(
	o *state.Organization, request *directory.ConnectionRequest,
) (*directory.ConnectionRequestChoices, api.RequestFields) {
	active, _ := o.Connection(request.Connection)
	current := directory.CurrentChoices(active, o.Record())
	fields := api.RequestFields{
		Registration: toAPIRegistration(current.ToConnection()),
		Domains:      current.Domains,
		BreakGlass:   current.BreakGlass,
		Phone:        input.PhonePolicyToAPI(current.Phone),
	}
	if active != nil {
		fields.Name = connectionDisplayName(o, active)
	}
	return current, fields
}

// ResolveRequest returns a connection request with the settings that it would have if it were activated now. Fields
// that the request does not change are filled in from the active settings.
func ResolveRequest(o *state.Organization, request *directory.ConnectionRequest) *directory.ConnectionRequest {
	active, _ := o.Connection(request.Connection)
	effective := *request
	effective.ConnectionRequestChoices = request.MergeWith(directory.CurrentChoices(active, o.Record()))
	return &effective
}

// These states describe the client secret that a connection would have once a request is activated.
const (
	secretGiven     = "given"      // the request contains a secret
	secretKept      = "kept"       // the connection keeps its secret, because the issuer and client ID are unchanged
	secretMissing   = "missing"    // a secret is required but has not been provided
	secretNotNeeded = "not_needed" // the auth method does not use a secret
)

// toAPIConnectionRequest converts a request to its API form, including how it differs from the active settings.
func (s *Service) toAPIConnectionRequest(
	view *state.View, o *state.Organization, r *directory.ConnectionRequest,
) api.ConnectionRequest {
	r = ResolveRequest(o, r)
	active, _ := o.Connection(r.Connection)
	org, wanted := o.Record(), r.ToConnection()
	registration := toAPIRegistration(wanted)
	registration.Name = connectionDisplayName(o, wanted)
	resp := api.ConnectionRequest{
		ID:               string(r.ID),
		Organization:     api.ConnectionRequestOwner{ID: string(org.ID), Slug: org.Slug, Name: org.Name},
		Connection:       string(r.Connection),
		State:            r.State.String(),
		Registration:     registration,
		ClientSecret:     secretStateAfterActivation(r, active),
		BreakGlass:       r.BreakGlass,
		Phone:            input.PhonePolicyToAPI(r.Phone),
		DirectorySync:    r.DirectorySync,
		SAMLCertificates: toAPISAMLCertificates(&r.SAML),
		ConnectionSetup:  s.toAPIConnectionSetup(wanted),
		Note:             r.Note,
		Author:           r.Author,
		Reviewer:         r.Reviewer,
		Created:          r.Created.UTC(),
		Modified:         r.Modified.UTC(),
		Version:          r.Version,
		Tested:           r.Tested.UTCOrNil(),
		Outdated:         view.IsRequestOutdated(o, r),
		Superseded:       r.State == directory.ConnectionRequestDisabled && o.IsRequestSuperseded(r),
		TakesOver:        takesOverUsers(o, r),
		Domains: collections.Map(r.Domains, func(name string) api.ConnectionRequestDomain {
			claim := newDomainClaim(o, name)
			return api.ConnectionRequestDomain{Name: name, State: claim.state(), Belongs: claim.isOwned}
		}),
	}
	if active != nil {
		resp.Legacy = toAPILegacy(new(active.LegacyAfterChange(wanted)))
	}
	if r.State != directory.ConnectionRequestActive {
		resp.Changes = diffConnectionRequest(r, active, org)
	}
	if view.Settings().AutoActivate && r.State.IsEditable() && r.State != directory.ConnectionRequestApproved {
		resp.ReviewReason = string(view.ReviewReason(o, r))
		resp.AutoActivate = resp.ReviewReason == ""
	}
	return resp
}

// createConnectionRequest creates a draft request and claims its domains. Like PutConnection, it fetches the discovery document
// immediately.
//
// It returns KindForbidden if the plan does not include sign-in. It returns KindConflict if a domain belongs to another
// organization, if another connection in the region uses the same client, or if the connection already has an open
// request.
func (s *Service) createConnectionRequest(
	ctx context.Context, call api.Call, in api.Patch[api.NewConnectionRequest],
) (api.ConnectionRequest, error) {
	body, err := in.Apply(api.NewConnectionRequest{})
	if err == nil && body.DryRun {
		_, s, err = s.newSandbox(ctx)
	}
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
	fields, discovery, err := s.prepareRequest(ctx, call, applyPatch,
		func(o *state.Organization) (*directory.ConnectionRequest, error) {
			if connection == "" {
				next.Connection = deriveNextConnectionID(o)
				return next, checkConnectionLimit(o)
			}
			if _, ok := o.Connection(connection); !ok {
				return nil, directory.Errorf(directory.KindInvalid, "connection",
					"connection %q not found in the organization", connection)
			}
			return next, nil
		})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	err = s.writeConnectionRequest(ctx, call, next, fields)
	if e, ok := errors.AsType[*directory.Error](err); ok && connection == "" && e.Field == "connection" {
		// Another caller has just used this connection ID, so generate a new one.
		next.Connection = directory.ConnectionID(s.deps.NewID())
		err = s.writeConnectionRequest(ctx, call, next, fields)
	}
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	call.ID = string(next.ID)
	return s.getRequestWithDiscoveryResult(ctx, call, discovery)
}

// editConnectionRequest changes a request and resets it to a draft. As with PutConnection, an existing client secret is
// kept only if the issuer and client ID stay the same. If a secret is stored and still needed, an edit that changes the
// issuer or client ID must include a new one.
//
// The errors are the same as for createConnectionRequest. In addition, the error is KindConflict if the request has
// ever been activated, and KindStale if the given version is outdated.
func (s *Service) editConnectionRequest(
	ctx context.Context, call api.Call, in api.Patch[api.ConnectionRequestEdit],
) (api.ConnectionRequest, error) {
	body, err := in.Apply(api.ConnectionRequestEdit{})
	if err == nil && body.DryRun {
		_, s, err = s.newSandbox(ctx)
	}
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	applyPatch := func(current api.RequestFields) (api.RequestFields, error) {
		merged, err := in.Apply(api.ConnectionRequestEdit{RequestFields: current})
		return merged.RequestFields, err
	}
	fields, discovery, err := s.prepareRequest(ctx, call, applyPatch,
		func(o *state.Organization) (*directory.ConnectionRequest, error) {
			old, err := findConnectionRequest(o, call, body.Version)
			if err == nil && !old.State.IsEditable() {
				err = directory.Errorf(directory.KindConflict, "state",
					"cannot edit a connection request in the %s state; create a new request", old.State)
			}
			return old, err
		})
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	err = ledger.RetryUnlessVersionSpecified(body.Version, func() error {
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
	return s.getRequestWithDiscoveryResult(ctx, call, discovery)
}

// getRequestWithDiscoveryResult returns a request together with the discovery result that was just fetched for it.
func (s *Service) getRequestWithDiscoveryResult(
	ctx context.Context, call api.Call, discovery *api.Discovery,
) (api.ConnectionRequest, error) {
	resp, err := s.getRequestWithPreview(ctx, call, api.None{})
	resp.Discovery = discovery
	return resp, err
}

// prepareRequest applies the caller's patch to the active settings, and validates the result. Checks that need no
// network access run first. The findTarget callback returns the connection request to update, or an error if that request
// cannot be updated.
func (s *Service) prepareRequest(
	ctx context.Context, call api.Call, applyPatch func(api.RequestFields) (api.RequestFields, error),
	findTarget func(*state.Organization) (*directory.ConnectionRequest, error),
) (*connectionRequestFields, *api.Discovery, error) {
	view, o, err := s.ReadOrganization(ctx, call)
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
	current, base := loadActiveSettings(o, old)
	given, err := applyPatch(api.RequestFields{})
	if err != nil {
		return nil, nil, err
	}
	dropReplacedSAMLProvider(&base.Registration, &given.Registration)
	merged, err := applyPatch(base)
	if err != nil {
		return nil, nil, err
	}
	in := fromAPIRequestFields(&merged)
	active, _ := o.Connection(old.Connection)
	in.current, in.provider = current, active.ProviderFingerprint()
	in.keepNameIfUnchanged(o, old, current)
	if err := checkPlanAllowsSCIM(view, o, in.directorySync); err != nil {
		return nil, nil, err
	}
	if err := in.enforceCallerPermissions(call, o, old); err != nil {
		return nil, nil, err
	}
	discovery, err := s.validateWithProvider(ctx, &in, view, o, old)
	if err != nil {
		return nil, nil, err
	}
	if discovery, err = s.carryOverCertificates(&in.registration, discovery, active, old.ToConnection()); err != nil {
		return nil, nil, err
	}
	if err := in.checkCanClearSecretExpiry(call, o, old); err != nil {
		return nil, nil, err
	}
	return &in, discovery, nil
}

// validateWithProvider validates the fields, and then checks them against the identity provider. Unless checkClient is
// set, invalid fields prevent all network requests.
func (s *Service) validateWithProvider(
	ctx context.Context, in *connectionRequestFields, view *state.View, o *state.Organization, old *directory.ConnectionRequest,
) (*api.Discovery, error) {
	invalid := in.normalizeAndValidate(s.deps.Now(), view, o, old)
	if invalid != nil && (!in.checkClient || hasErrorForField(invalid, "issuer")) {
		return nil, invalid
	}
	discovery, err := s.loadProvider(ctx, &in.registration, old.Connection)
	if e, ok := errors.AsType[*directory.Error](err); ok && in.checkClient && e.Err != nil {
		// An error with a cause describes a failed request, but not what to do about it.
		err = directory.Errorf(e.Kind, e.Field, "%v. Copy the issuer from your identity provider again", e.Message())
	}
	if err != nil {
		return nil, directory.JoinErrors(err, invalid)
	}
	invalid = directory.JoinErrors(invalid, checkClientAvailable(view, o, old, in.Issuer, in.ClientID),
		in.requireSecretIfClientChanges(o, old), s.resolveAssertionIssuer(ctx, &in.registration, ResolveRequest(o, old).AssertionIssuer))
	if in.checkClient && !hasErrorForField(invalid, "client_id", "client_secret", "auth_method") {
		invalid = directory.JoinErrors(s.checkRequestedClient(ctx, in, o, old), invalid)
	}
	return discovery, invalid
}

// keepNameIfUnchanged keeps the stored name if the caller sent back the displayed name unchanged. Otherwise, a
// generated name would be stored as if the user had chosen it.
func (f *connectionRequestFields) keepNameIfUnchanged(
	o *state.Organization, old *directory.ConnectionRequest, current *directory.ConnectionRequestChoices,
) {
	before := old.ToConnection()
	if old.Version == 0 {
		before = current.ToConnection()
		before.ID = old.Connection
	}
	if f.Name == connectionDisplayName(o, before) {
		f.Name = before.Name
	}
}

// normalizeAndValidate fills in defaults and validates the fields. It reports all validation errors together.
func (f *connectionRequestFields) normalizeAndValidate(
	now time.Time, view *state.View, o *state.Organization, old *directory.ConnectionRequest,
) error {
	errs := []error{f.registration.normalizeAndValidate(now)}
	choices := f.toRequestChoices()
	if err := directory.ValidateDomains(f.domains); err != nil {
		errs = append(errs, err)
	} else {
		for _, name := range f.domains {
			errs = append(errs, checkDomainClaimable("domains", name))
		}
		errs = append(errs, choices.ValidateBreakGlass(o.Record()), f.checkDomainOwnership(view, o.Record().ID))
	}
	next := choices.ToConnection()
	next.ID, next.Enabled = old.Connection, true
	if errs = append(errs, checkNameAvailable(o, next)); f.requireUnusedDomains {
		errs = append(errs, checkDomainsAvailable(o, next))
	}
	return directory.JoinErrors(errs...)
}

func (f *connectionRequestFields) toRequestChoices() directory.ConnectionRequestChoices {
	return directory.ConnectionRequestChoices{
		Issuer: f.Issuer, ClientID: f.ClientID, ConnectionSettings: f.ConnectionSettings,
		Domains: f.domains, BreakGlass: f.breakGlass, Phone: f.phone, DirectorySync: f.directorySync,
	}
}

// checkDomainOwnership rejects domains that belong to other organizations, before anything is written.
func (f *connectionRequestFields) checkDomainOwnership(view *state.View, org directory.OrganizationID) error {
	for _, name := range f.domains {
		if holder, taken := view.OrganizationByDomain(name); taken && holder.Record().ID != org {
			cause := conflict.DomainTaken.With(holder.Record().ID, string(holder.Record().ID))
			return explainDomainConflict(&directory.Error{Kind: directory.KindConflict, Conflict: cause}, "domains")
		}
	}
	return nil
}

// requireSecretIfClientChanges rejects an edit that changes the client without providing a new secret, because the existing
// secret is valid only for the old client. A user who changes the client is expected to have the new client's secret.
// The check is skipped if neither the request nor its connection has a secret.
func (f *connectionRequestFields) requireSecretIfClientChanges(o *state.Organization, old *directory.ConnectionRequest) error {
	choices := f.toRequestChoices()
	if old.Version == 0 || !f.ClientSecret.IsZero() || !f.AuthMethod.NeedsSecret() ||
		old.ToConnection().HasSameCredentialType(choices.ToConnection()) {
		return nil
	}
	active, _ := o.Connection(old.Connection)
	next := &directory.ConnectionRequest{Connection: old.Connection, ConnectionRequestChoices: choices}
	if secretStateAfterActivation(next, active) == secretKept {
		return nil
	}
	if before := secretStateAfterActivation(old, active); before != secretGiven && before != secretKept {
		return nil
	}
	return directory.Errorf(directory.KindInvalid, "client_secret",
		"client_secret cannot be reused because issuer or client_id changed. Send the new client's secret, or set auth_method to private_key_jwt")
}

// checkClientAvailable rejects an OAuth client that another connection in the region already uses, so that the operator
// does not review a request that cannot be activated. The error names the other connection only if it belongs to the
// same organization.
func checkClientAvailable(
	view *state.View, o *state.Organization, request *directory.ConnectionRequest, issuer, clientID string,
) error {
	holder, taken := view.ConnectionByClient(issuer, clientID)
	switch {
	case !taken || holder.ID == request.Connection:
		return nil
	case holder.Organization == request.Organization:
		return directory.Errorf(directory.KindConflict, "client_id",
			"connection %q already uses this issuer and client_id; create a request to change that connection instead",
			connectionDisplayName(o, holder)).Because(conflict.ClientTaken.With(holder.Organization, string(holder.ID)))
	default:
		return directory.Errorf(directory.KindConflict, "client_id",
			"another connection in this region already uses this issuer and client_id; register a separate client with the identity provider").
			Because(conflict.ClientTaken.With(holder.Organization, string(holder.ID)))
	}
}

// writeConnectionRequest claims the requested domains, and stores the fields as the next version of an existing request. For a
// new request, old.Version is zero.
func (s *Service) writeConnectionRequest(
	ctx context.Context, call api.Call, old *directory.ConnectionRequest, in *connectionRequestFields,
) error {
	choices, err := s.sealRequestChoices(in, old)
	if err != nil {
		return err
	}
	choices.MarkUnchanged(in.current)
	choices.MarkUnchangedCertificates(in.current)
	choices.ListChangedFields(in.current)
	return s.writeAfterTrial(ctx, func(s *Service) error {
		if err := s.claimDomains(ctx, call, in.domains); err != nil {
			return err
		}
		_, err := s.Propose(ctx, call, &command.PutConnectionRequest{
			ID: old.ID, ExpectVersion: old.Version, Connection: old.Connection, ConnectionRequestChoices: choices,
			ExpectProvider: in.provider,
		})
		if err != nil {
			return err
		}
		if err := s.withdrawDroppedClaims(ctx, call, old.Domains); err != nil || !in.clearSecretExpiry {
			return err
		}
		return s.clearInheritedSecretExpiry(ctx, call, in, old)
	})
}

// sealRequestChoices returns the choices to store for the fields, including the sealed client secret and its expiry.
func (s *Service) sealRequestChoices(
	in *connectionRequestFields, old *directory.ConnectionRequest,
) (choices directory.ConnectionRequestChoices, err error) {
	choices = in.toRequestChoices()
	if in.IsSAML() {
		choices.ClientID = old.Connection.SAMLClientID() // the ID may have been replaced since the provider was loaded
		if in.current.IsSAML() {
			return choices, nil // the connection keeps its key
		}
	}
	choices.ClientSecret, choices.SecretExpires, err = s.resolveSecret(&in.registration, &directory.Connection{
		ID: old.Connection, Organization: old.Organization, Issuer: old.Issuer, ClientID: old.ClientID,
		ClientSecret: old.ClientSecret, SecretExpires: old.SecretExpires, ConnectionSettings: old.ConnectionSettings,
	})
	if in.clearSecretExpiry {
		choices.SecretExpires = 0
	}
	return choices, err
}

// newStepHandler returns a handler that runs one workflow step, such as submit or activate, on a connection request.
//
// The handler returns KindInvalid if a required client secret is missing, KindForbidden if the plan does not include
// sign-in, and KindStale if the version is outdated. It returns KindConflict if the request's state does not allow the
// step, if the request is outdated, if another connection in the region uses the same client, or if
// trust_shared_callback is required but not set.
func (s *Service) newStepHandler(
	step directory.ConnectionRequestStep,
) api.Method[api.ConnectionRequestStep, api.ConnectionRequest] {
	return func(ctx context.Context, call api.Call, in api.ConnectionRequestStep) (api.ConnectionRequest, error) {
		return s.runRequestStep(ctx, call, step, api.ConnectionRequestApproval{ConnectionRequestStep: in})
	}
}

// approveConnectionRequest approves a request. Unlike the other steps, it may require the operator to confirm that the
// identity provider is trusted.
func (s *Service) approveConnectionRequest(
	ctx context.Context, call api.Call, in api.ConnectionRequestApproval,
) (api.ConnectionRequest, error) {
	return s.runRequestStep(ctx, call, directory.StepApprove, in)
}

func (s *Service) runRequestStep(
	ctx context.Context, call api.Call, step directory.ConnectionRequestStep, in api.ConnectionRequestApproval,
) (api.ConnectionRequest, error) {
	in.Note = input.NormalizeNote(in.Note)
	if err := validateStep(step, &in); err != nil {
		return api.ConnectionRequest{}, err
	}
	err := ledger.RetryUnlessVersionSpecified(in.Version, func() error {
		view, o, err := s.ReadOrganization(ctx, call)
		if err != nil {
			return err
		}
		request, err := findConnectionRequest(o, call, in.Version)
		if err != nil {
			return err
		}
		if err := checkSwitchIsTested(call, view, o, request, step); err != nil {
			return err
		}
		if err := checkStepAllowed(view, o, request, step); err != nil {
			return err
		}
		note, err := buildStepNote(step, request, &in)
		if err != nil {
			return err
		}
		_, err = s.Propose(ctx, call, &command.StepConnectionRequest{
			ID: request.ID, ExpectVersion: request.Version, To: step.Target(), Note: note,
		})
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

// isClientRejected reports whether the identity provider rejects a connection's client, either because the client is
// unknown or because none of its credentials are accepted.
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
		return directory.Errorf(directory.KindInvalid, "version",
			"version is required; specify the version of the connection request that you reviewed")
	}
	return input.ValidateNote(in.Note, step == directory.StepReturn)
}

// trustedNote is prepended to the note when a request is approved with trust_shared_callback. It comes first so that
// the audit log always records it, even if the rest of the note is long.
const trustedNote = "Approved for the shared redirect URI, although the provider does not identify itself in responses."

// buildStepNote returns the note to store with a workflow step. If an approval requires trust_shared_callback, the note
// records that the operator set this flag.
func buildStepNote(
	step directory.ConnectionRequestStep, request *directory.ConnectionRequest, in *api.ConnectionRequestApproval,
) (string, error) {
	if step != directory.StepApprove || !request.UsesSharedRedirectWithoutIssuerCheck() {
		return in.Note, nil
	}
	if err := checkSharedCallbackTrust(&request.ConnectionSettings, in.TrustSharedCallback); err != nil {
		return "", err
	}
	note := strings.TrimSpace(trustedNote + "\n" + in.Note)
	if len(note) > directory.MaxNote {
		return "", directory.Errorf(directory.KindInvalid, "note", "the note is too long; shorten it by %d bytes",
			len(note)-directory.MaxNote)
	}
	return note, nil
}

// checkSharedCallbackTrust returns an error if a connection requires the operator's explicit trust and the operator has
// not given it. Trust is required if the identity provider uses the shared redirect URL and does not identify itself in
// its responses.
func checkSharedCallbackTrust(s *directory.ConnectionSettings, trusted bool) error {
	if trusted || !s.UsesSharedRedirectWithoutIssuerCheck() {
		return nil
	}
	return directory.Errorf(directory.KindConflict, "trust_shared_callback",
		"trust_shared_callback is required to use the shared redirect URI because this identity provider does not identify itself in its responses (RFC 9207). If you do not trust the identity provider, register the connection's own redirect URI instead").
		Because(conflict.SharedCallbackUntrusted.Alone())
}

// checkStepAllowed checks the preconditions of a workflow step before the step is proposed, because the ledger's own
// errors would not tell the user how to fix the problem.
func checkStepAllowed(
	view *state.View, o *state.Organization, request *directory.ConnectionRequest, step directory.ConnectionRequestStep,
) error {
	if !request.State.AllowsStep(step) {
		return directory.Errorf(directory.KindConflict, "state",
			"the connection request is in the %s state, so the %q action is not allowed",
			request.State, step)
	}
	active, exists := o.Connection(request.Connection)
	advances := step == directory.StepSubmit || step == directory.StepApprove || step == directory.StepActivate
	if (advances || step == directory.StepEnable) && view.IsRequestOutdated(o, request) {
		return directory.OutdatedRequestError()
	}
	if step == directory.StepEnable && o.IsRequestSuperseded(request) {
		return directory.Errorf(directory.KindConflict, "state",
			"another request has replaced this one. Enable the connection itself, or create a new request to return to these settings")
	}
	if advances {
		wanted := request.ToConnection()
		wanted.Enabled = request.Enables(active)
		if err := directory.JoinErrors(checkClientAvailable(view, o, request, request.Issuer, request.ClientID),
			checkNameAndDomainsAvailable(o, wanted)); err != nil {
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
	if advances && secretStateAfterActivation(request, active) == secretMissing {
		return directory.Errorf(directory.KindInvalid, "client_secret",
			"the connection request is missing a client secret; edit the request to add one")
	}
	if !exists {
		return checkConnectionLimit(o)
	}
	return nil
}

// getConnectionRequest returns one of an organization's connection requests.
func (s *Service) getConnectionRequest(ctx context.Context, call api.Call, _ api.None) (api.ConnectionRequest, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	request, err := findConnectionRequest(o, call, 0)
	if err != nil {
		return api.ConnectionRequest{}, err
	}
	return s.toAPIConnectionRequest(view, o, request), nil
}

// revalidateConnectionRequest refetches the discovery document for a request. If the fetch fails or the issuer has changed,
// it returns a KindInvalid error for the issuer field. If the identity provider rejects the client, it adds a warning.
func (s *Service) revalidateConnectionRequest(
	ctx context.Context, call api.Call, o *state.Organization, _ api.None,
) (api.Discovery, error) {
	request, err := findConnectionRequest(o, call, 0)
	if err != nil {
		return api.Discovery{}, err
	}
	found, err := s.loadProvider(ctx, &registration{
		Issuer: request.Issuer, ConnectionSettings: request.ConnectionSettings,
		samlSource: toAPISAMLRegistration(request.ToConnection()),
	}, request.Connection)
	if err != nil {
		return api.Discovery{}, err
	}
	if request.AuthMethod.NeedsSecret() {
		if rejected, _ := s.probeRequest(ctx, o, request); rejected {
			warning := message.New("The identity provider rejects the client ID or secret. Edit the request to correct them.")
			found.Warnings = append(found.Warnings, api.Warning{
				Code: "client_refused", Detail: warning.String(), Message: warning,
			})
		}
	}
	return *found, nil
}

// listConnectionRequests returns an organization's connection requests, oldest first.
func (s *Service) listConnectionRequests(ctx context.Context, call api.Call, _ api.None) (api.ConnectionRequests, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.ConnectionRequests{}, err
	}
	all := slices.SortedStableFunc(o.ConnectionRequests(), func(a, b *directory.ConnectionRequest) int {
		return cmp.Compare(a.Created, b.Created)
	})
	return api.ConnectionRequests{
		Requests: collections.Map(all, func(r *directory.ConnectionRequest) api.ConnectionRequest {
			return s.toAPIConnectionRequest(view, o, r)
		}),
	}, nil
}

// listAllConnectionRequests returns a page of connection requests from all organizations, sorted by organization and ID.
func (s *Service) listAllConnectionRequests(
	ctx context.Context, _ api.Call, in api.ConnectionRequestQuery,
) (api.ConnectionRequests, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.ConnectionRequests{}, err
	}
	org, id, ok := strings.Cut(after, "/")
	if after != "" && !ok {
		return api.ConnectionRequests{}, paging.InvalidTokenError()
	}
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.ConnectionRequests{}, err
	}
	hasRequests := state.Summary.HasConnectionRequests
	if wanted, ok := directory.ParseConnectionRequestState(in.State); ok {
		hasRequests = func(s state.Summary) bool { return s.HasConnectionRequestIn(wanted) }
	}
	organizations := view.SelectOrganizations(directory.OrganizationID(org), hasRequests)
	rest := collections.Filter(connectionRequestsOf(organizations), func(r *directory.ConnectionRequest) bool {
		afterCursor := string(r.Organization) > org || string(r.Organization) == org && string(r.ID) > id
		return afterCursor && (in.State == "" || r.State.String() == in.State)
	})
	page, next := paging.TakePage(rest, size, func(r *directory.ConnectionRequest) string {
		return string(r.Organization) + "/" + string(r.ID)
	})
	return api.ConnectionRequests{
		NextPage: next,
		Requests: collections.Map(page, func(r *directory.ConnectionRequest) api.ConnectionRequest {
			o, _ := view.Organization(r.Organization)
			return s.toAPIConnectionRequest(view, o, r)
		}),
	}, nil
}

// connectionRequestsOf iterates over the requests of each organization in ID order.
func connectionRequestsOf(organizations iter.Seq[*state.Organization]) iter.Seq[*directory.ConnectionRequest] {
	return func(yield func(*directory.ConnectionRequest) bool) {
		for o := range organizations {
			for request := range o.ConnectionRequests() {
				if !yield(request) {
					return
				}
			}
		}
	}
}

// deleteConnectionRequest deletes a request. It returns KindConflict if the request is active.
func (s *Service) deleteConnectionRequest(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteConnectionRequest{ID: directory.ConnectionRequestID(call.ID)})
	return api.None{}, err
}

// findConnectionRequest returns the connection request named in the call, with ResolveRequest applied. A nonzero
// version must match the request's current version.
func findConnectionRequest(o *state.Organization, call api.Call, version uint64) (*directory.ConnectionRequest, error) {
	request, ok := o.ConnectionRequest(directory.ConnectionRequestID(call.ID))
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "connection request %q not found", call.ID)
	}
	if version != 0 && version != request.Version {
		return nil, directory.Errorf(directory.KindStale, "version",
			"the connection request has changed since you last read it; review it again")
	}
	return ResolveRequest(o, request), nil
}

// secretStateAfterActivation returns the state that the client secret would have if the request were activated. For a
// new connection, pass a nil *directory.Connection.
func secretStateAfterActivation(request *directory.ConnectionRequest, active *directory.Connection) string {
	switch {
	case !request.AuthMethod.NeedsSecret():
		return secretNotNeeded
	case len(request.ClientSecret) > 0:
		return secretGiven
	case active != nil && active.HasSameCredentialType(request.ToConnection()) && len(active.ClientSecret) > 0:
		return secretKept
	default:
		return secretMissing
	}
}

// checkPlanAllowsSCIM returns an error if SCIM is requested but the organization's plan does not include it.
func checkPlanAllowsSCIM(view *state.View, o *state.Organization, requested bool) error {
	if allowed := view.Settings().EffectivePlan(o.Record().Plan); requested && !allowed.SCIM {
		return input.FeatureNotInPlanError("directory_sync", "SCIM", allowed.Name)
	}
	return nil
}
