package console

import (
	"slices"
	"time"

	"domicile/internal/api"
	"domicile/internal/idp"
)

// For whom a step waits.
const (
	waitsForOperator = "Waiting for the service operator"
	waitsForOwner    = "Waiting for an owner"
	waitsForDNS      = "Waiting for your DNS administrator"
	waitsForProvider = "Waiting for your identity provider"
	waitsForSignIn   = "Waiting for a sign-in with groups"
	waitsForHolder   = "Waiting for the account’s holder"
)

// setupState is what the guided setup knows about an organization. Whatever the caller may not read has its zero value.
type setupState struct {
	Organization api.Organization
	// The setup is about one connection. Until that exists, there may be a pending Request for it. At most one is set.
	Connection *api.Connection
	Request    *api.ConnectionRequest
	Provider   *idp.Provider    // never nil
	Domains    []api.Domain     // the domains of the pending request if it lists any, and otherwise all
	Untested   []api.Connection // the existing connections that the caller is asked to test
	Additional *additionalSetup // nil for the organization's first connection

	LastSCIMRequest  *time.Time
	RejectedRequests int             // number of SCIM requests without a valid token
	FirstUser        *api.User       // a user who was provisioned through SCIM
	IsImported       bool            // FirstUser came from an import, and so does not show that directory sync works
	Google           *api.GoogleSync // nil if Google Workspace is not connected
	Access           api.Access
	BreakGlass       []breakGlassAddress

	Replacement *replacementState // nil unless the steps replace an identity provider

	caller            api.Caller
	requestID         string // the request that the URL selects, even if it has been activated
	isProviderChosen  bool   // the URL selects the provider
	isAtCredentials   bool   // the current step is the one with the credentials form
	scimCredentials   int    // number of SCIM tokens and OAuth clients
	signsInWithGoogle bool
	hasGroups         bool // loaded only while the group mappings are the default ones
}

// loadSetupState takes a nil replacement for the setup.
func loadSetupState(req *Request, requestID, providerID string, replacement *replacementState) (*setupState, error) {
	s := &setupState{caller: req.Caller, Provider: idp.ByID(providerID), Replacement: replacement}
	s.isProviderChosen = s.Provider.ID == providerID
	for _, part := range []struct {
		requires Operation
		load     func(*Request) error
	}{
		{api.Do.GetOrganization.Spec, s.loadOrganization},
		{api.Do.ListConnections.Spec, func(req *Request) error { return s.loadConnection(req, requestID) }},
		{api.Do.ListDomains.Spec, s.loadDomains},
		{api.Do.ListScimTokens.Spec, s.loadSCIM},
		{api.Do.ListUsers.Spec, s.loadFirstUser},
		{api.Do.GetAccess.Spec, s.loadAccess},
		{api.Do.ListGroups.Spec, s.loadSignInGroups},
	} {
		if !part.requires.Allows(req.Caller) {
			continue
		}
		if err := part.load(req); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (s *setupState) loadOrganization(req *Request) (err error) {
	if s.Organization, err = runOp(req, api.Do.GetOrganization, api.None{}); err != nil {
		return err
	}
	s.BreakGlass, err = loadBreakGlassAddresses(req, s.Organization.BreakGlass)
	return err
}

// loadConnection selects the connection or request that the setup is about. A request that no longer exists is ignored.
func (s *setupState) loadConnection(req *Request, requestID string) error {
	if s.Replacement != nil { // It has selected its connection.
		return nil
	}
	connections, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
	if err != nil {
		return err
	}
	if requestID == "new" {
		s.requestID, s.Additional = requestID, s.findAdditionalSetup(connections.Connections, nil)
		return nil
	}
	requests, err := runOp(req, api.Do.ListConnectionRequests, api.None{})
	if err != nil {
		return err
	}
	connectionOf := func(r api.ConnectionRequest) *api.Connection {
		return findFirstMatch(connections.Connections, func(c api.Connection) bool { return c.ID == r.Connection })
	}
	isForNewConnection := func(r api.ConnectionRequest) bool {
		return r.State != "active" && r.State != "disabled" && connectionOf(r) == nil
	}
	selected := findFirstMatch(requests.Requests, func(r api.ConnectionRequest) bool { return r.ID == requestID })
	pending := findFirstMatch(requests.Requests, func(r api.ConnectionRequest) bool {
		return isForNewConnection(r) && !isLeftoverDraft(&r, connections.Connections)
	})
	enabled := findFirstMatch(connections.Connections, func(c api.Connection) bool { return c.Enabled })
	switch {
	case selected != nil && isForNewConnection(*selected):
		s.Request, s.requestID = selected, requestID
	case selected != nil && connectionOf(*selected) != nil:
		s.Connection, s.requestID = connectionOf(*selected), requestID
	case pending != nil && (enabled == nil || req.Caller.ViaSetupLink):
		s.Request = pending
	case enabled != nil:
		s.Connection = enabled
	case len(connections.Connections) > 0:
		s.Connection = &connections.Connections[0]
	}
	s.Additional = s.findAdditionalSetup(connections.Connections, selected)
	for _, c := range connections.Connections {
		if s.asksForTest(&c) {
			s.Untested = append(s.Untested, c)
		}
	}
	if s.HasCredentials() && !s.isProviderChosen {
		s.Provider = providerForRegistration(s.Registration())
	}
	return nil
}

// isLeftoverDraft reports whether a draft's application has since been connected through another request. A double click
// leaves such a draft behind if the caller may not delete requests.
func isLeftoverDraft(r *api.ConnectionRequest, connections []api.Connection) bool {
	return r.State == "draft" && slices.ContainsFunc(connections, func(c api.Connection) bool {
		if r.Modified.After(c.Created) {
			return false
		}
		if r.SAML != nil {
			return c.SAML != nil && c.SAML.EntityID == r.SAML.EntityID
		}
		return c.Issuer == r.Issuer && c.ClientID == r.ClientID
	})
}

// findFirstMatch returns a pointer to the first element that matches, or nil if none does.
func findFirstMatch[T any](all []T, matches func(T) bool) *T {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return &all[i]
	}
	return nil
}

func (s *setupState) loadDomains(req *Request) (err error) {
	if s.Domains, err = loadVisibleDomains(req); s.ListsDomains() {
		s.Domains = slices.DeleteFunc(s.Domains, func(d api.Domain) bool {
			return !slices.ContainsFunc(s.Request.Domains, func(r api.ConnectionRequestDomain) bool { return r.Name == d.Name })
		})
	}
	if s.Additional != nil && s.Connection != nil && len(s.Connection.Domains) > 0 {
		s.Domains = slices.DeleteFunc(s.Domains, func(d api.Domain) bool { return !slices.Contains(s.Connection.Domains, d.Name) })
	}
	return err
}

func (s *setupState) loadSCIM(req *Request) error {
	sync, err := loadDirectorySync(req)
	if err != nil {
		return err
	}
	if s.Additional != nil {
		s.dropEarlierDirectory(&sync)
	}
	s.scimCredentials, s.LastSCIMRequest, s.RejectedRequests = len(sync.Tokens)+len(sync.Clients), sync.LastUsed, sync.RejectedRequests
	s.Google, s.signsInWithGoogle = sync.Google, sync.GoogleSignIn.Exists
	return nil
}

// loadFirstUser relies on the list's default order, in which provisioned users come first. A filter for them would scan all
// users if there are none.
func (s *setupState) loadFirstUser(req *Request) error {
	if s.Additional != nil {
		return nil // The user may have come from an earlier identity provider.
	}
	found, err := runOp(req, api.Do.ListUsers, api.UserQuery{Paging: api.Paging{PageSize: 1}})
	s.FirstUser = findFirstMatch(found.Users, func(u api.User) bool { return u.Source == "scim" })
	if s.FirstUser != nil {
		s.IsImported, err = req.Console.IsImportedUser(req, req.NewCall(s.FirstUser.ID))
	}
	return err
}

func (s *setupState) loadAccess(req *Request) (err error) {
	if s.Access, err = runOp(req, api.Do.GetAccess, api.None{}); err != nil || s.Access.Version > 0 {
		return err
	}
	groups, err := runOp(req, api.Do.ListGroups, api.GroupQuery{Paging: api.Paging{PageSize: 1}})
	s.hasGroups = len(groups.Groups) > 0
	return err
}

// Registration returns the settings of the connection or of its pending request, or nil if there is neither.
func (s *setupState) Registration() *api.Registration {
	switch {
	case s.Request != nil:
		return &s.Request.Registration
	case s.Connection != nil:
		return &s.Connection.Registration
	}
	return nil
}

// HasCredentials reports whether the identity provider's credentials have been saved.
func (s *setupState) HasCredentials() bool { return s.Registration() != nil }

// hasSavedForm reports false for a request with another protocol than the chosen one, because the form then switches it.
func (s *setupState) hasSavedForm() bool {
	return s.Connection != nil || s.Request != nil && protocolOf(&s.Request.Registration) == s.Provider.Protocol
}

func (s *setupState) hasProvider() bool { return s.isProviderChosen || s.HasCredentials() }

// hasCopiedURLs takes the caller's word for it, once the caller has moved on. Only the test sign-in can check the URLs.
func (s *setupState) hasCopiedURLs() bool {
	return s.hasSavedForm() || s.isProviderChosen && s.isAtCredentials
}

// ListsDomains reports whether there is a pending request that names its domains.
func (s *setupState) ListsDomains() bool { return s.Request != nil && len(s.Request.Domains) > 0 }

// UnverifiedDomains returns the domains of the pending request that are not verified yet.
func (s *setupState) UnverifiedDomains() []string {
	if s.Request == nil {
		return nil
	}
	return connectionRequestData{ConnectionRequest: *s.Request}.UnverifiedDomains()
}

// isDomainPending reports whether a domain's DNS record is awaited.
func isDomainPending(d api.Domain) bool { return d.State == "pending" && !d.Belongs }

func (s *setupState) hasPendingDomain() bool { return slices.ContainsFunc(s.Domains, isDomainPending) }

func (s *setupState) areDomainsVerified() bool {
	switch {
	case s.AwaitsDomainChoice():
		return false
	case s.ListsDomains():
		return len(s.UnverifiedDomains()) == 0
	case s.caller.ViaSetupLink && s.hasPendingDomain(): // the link may have been sent for this very domain
		return false
	}
	return slices.ContainsFunc(s.Domains, func(d api.Domain) bool { return d.Belongs })
}

func (s *setupState) waitForDomains() string {
	return waitIf(s.hasPendingDomain() && !s.AwaitsDomainChoice(), waitsForDNS)
}

func waitIf(condition bool, phrase string) string {
	if condition {
		return phrase
	}
	return ""
}

// asksForTest reports whether the setup asks for the test of an existing connection. It asks only the holder of a setup link, which
// may have been sent for that test. One link is enough for all connections with legacy values.
func (s *setupState) asksForTest(c *api.Connection) bool {
	isAsked := s.caller.ViaSetupLink && TestSignInPage.Requires.Allows(s.caller)
	isRelevant := c.Legacy != nil || (s.Connection != nil && s.Connection.ID == c.ID)
	return isAsked && isRelevant && c.Tested == nil
}

func (s *setupState) isTested() bool {
	if s.Request != nil {
		return s.Request.Tested != nil
	}
	return s.Connection != nil && len(s.Untested) == 0
}

// IsEnabled reports whether the connection exists and is enabled.
func (s *setupState) IsEnabled() bool { return s.Connection != nil && s.Connection.Enabled }

func (s *setupState) waitForActivation() string {
	switch {
	case s.Connection != nil:
		return waitIf(!api.Do.EnableConnection.Allows(s.caller), waitsForOwner)
	case s.Request == nil:
		return ""
	case s.Request.State == "approved":
		return waitIf(!api.Do.ActivateConnectionRequest.Allows(s.caller), waitsForOwner)
	case s.Request.State != "submitted":
		return ""
	case s.Request.AutoActivate && len(s.UnverifiedDomains()) > 0:
		if api.Do.VerifyDomain.Allows(s.caller) {
			return waitsForDNS
		}
		return waitsForOwner
	}
	return waitIf(!s.Request.AutoActivate || s.isTested(), waitsForOperator)
}

// IsSCIMPartOfRequest reports whether directory sync will be approved together with the pending request.
func (s *setupState) IsSCIMPartOfRequest() bool { return s.Request != nil && s.Request.DirectorySync }

func (s *setupState) usesSCIM() bool { return s.usesDirectorySync() && !s.UsesGoogleSync() }

// usesDirectorySync reports false for an organization that has chosen just-in-time users instead. A setup link keeps its steps,
// because whoever created it asked for them.
func (s *setupState) usesDirectorySync() bool {
	if s.LeavesDirectoryAlone() {
		return false
	}
	// If the identity provider cannot provision, only a token shows that another tool is going to.
	isOn := s.Organization.SCIM != "off" && (!s.Provider.Sync.Unavailable || s.scimCredentials > 0)
	return s.caller.ViaSetupLink || isOn || s.IsSCIMPartOfRequest() || !s.HasCredentials() || !s.Registration().JustInTime
}

// HasToken reports whether the identity provider can authenticate its SCIM requests.
func (s *setupState) HasToken() bool { return s.Organization.SCIM == "active" && s.scimCredentials > 0 }

func (s *setupState) waitForSCIM() string {
	if s.Organization.SCIM == "approved" {
		return waitIf(!api.Do.ActivateDirectorySync.Allows(s.caller), waitsForOwner)
	}
	return waitIf(s.Organization.SCIM == "requested", waitsForOperator)
}

// hasSynced reports whether a user has been provisioned. For a caller who may not read users, a request is enough.
// The same applies after an import, because the identity provider may have no new user to send, and to an additional connection.
func (s *setupState) hasSynced() bool {
	if s.IsImported || s.Additional != nil || !api.Do.ListUsers.Allows(s.caller) {
		return s.LastSCIMRequest != nil
	}
	return s.FirstUser != nil
}

func (s *setupState) waitForFirstUser() string { return waitIf(s.HasToken(), waitsForProvider) }

// ReadsGroupsAtSignIn reports whether the connection or its request has a group claim.
func (s *setupState) ReadsGroupsAtSignIn() bool {
	return s.HasCredentials() && s.Registration().Groups != nil
}

func (s *setupState) receivesGroups() bool {
	selectsNoGroups := s.hasGoogleStarted() && len(s.Google.Groups) == 0
	return s.ReadsGroupsAtSignIn() || s.usesSCIM() && !s.Provider.Sync.NoGroups || s.UsesGoogleSync() && !selectsNoGroups
}

// areGroupsMapped also accepts the default mappings once there are groups, because these give each group a team.
func (s *setupState) areGroupsMapped() bool {
	return !s.Access.OnHold && !s.lacksOwnGroups() && (s.Access.Version > 0 || s.hasGroups)
}

func (s *setupState) waitForGroups() string {
	switch {
	case s.Access.OnHold:
		return ""
	case s.HasToken() || s.hasGoogleStarted():
		return waitsForProvider
	}
	return waitIf(s.ReadsGroupsAtSignIn() && s.IsEnabled(), waitsForSignIn)
}

func (s *setupState) hasBreakGlass() bool {
	return slices.ContainsFunc(s.BreakGlass, canSignIn)
}

func (s *setupState) waitForBreakGlass() string { return waitIf(len(s.BreakGlass) > 0, waitsForHolder) }
