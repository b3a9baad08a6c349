package console

import (
	"cmp"
	"context"
	"slices"
	"time"

	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/idp"
	"domicile/service/paging"
)

var signInPages = []Page{
	{
		Path: "/sign-in", Title: "Single sign-on", Section: sectionSignIn, File: "sign-in", Requires: api.Do.ListConnections.Spec,
		Guide:             "docs/customers/connections.md",
		CallsExternalHost: true, Show: showSingleSignOn, Actions: map[string]Button{
			"replace-secret": {api.Do.RotateSecret.Spec, replaceClientSecret},
			"drop-secret":    {api.Do.DropPreviousSecret.Spec, dropPreviousSecret},
			"algorithm": newFormButton(api.Do.PinAlgorithm, Result{Text: "The signing algorithm was accepted."},
				"connection"),
			"mail-setup": {api.Do.MailSetup.Spec, sendEnrollmentLink},
			"clear-mark": {api.Do.ClearBreakGlassMark.Spec, clearBreakGlassMark},
			"stop-requiring": newButton(api.Do.StopRequiringSSO, Result{
				Text: "Invited users can once again sign in with an emailed code or a passkey.",
			}),
			"update-certificates": {api.Do.UpdateSAMLMetadata.Spec, saveSAMLCertificates},
			"test":                {api.Do.EditConnectionRequest.Spec, testConnection},
			"disable":             {api.Do.DisableConnection.Spec, confirmDisableConnection},
			"disable-now":         {api.Do.DisableConnection.Spec, disableConnection},
			"enable":              newButton(api.Do.EnableConnection, Result{Text: "The connection was re-enabled."}, "connection"),
			"reset-links":         {api.Do.ResetLinks.Spec, resetLinks},
			actionRemoveKept:      {api.Do.UpdateSAMLMetadata.Spec, removeKeptCertificates},
		},
		Tasks: []Task{
			{api.Do.UpdateSAMLMetadata.Spec, "Renew a SAML certificate: certificates, metadata, expires, expired, rotate"},
			{api.Do.RotateSecret.Spec, "Renew the client secret: OIDC, OpenID Connect, expires, expired, rotate"},
			{api.Do.CreateConnectionRequest.Spec, "Connect an identity provider: SSO, IdP, connection, SAML, OIDC, Okta, Entra ID, Azure, Google"},
		},
		Name: nameFrom(api.Do.GetConnection, func(_ *Request, c api.Connection) string { return cmp.Or(c.Name, providerForIssuer(c.Issuer).Name) }),
	},
	advancedSignInPage,
	{
		Path: "/connect/:id", Title: "Connect an identity provider", Parent: "/sign-in", File: "connect",
		Guide:    "docs/customers/connection-settings.md",
		Requires: api.Do.CreateConnectionRequest.Spec, CallsExternalHost: true, Show: showConnectPage, Actions: map[string]Button{
			"create": {api.Do.CreateConnectionRequest.Spec, createConnectionRequest},
		},
	},
	{
		Path: "/requests/:id", Title: "Connection request", Parent: "/sign-in", File: "request",
		Guide:    "docs/customers/connections.md#guided-setup",
		Requires: api.Do.GetConnectionRequest.Spec, CallsExternalHost: true, Show: showConnectionRequest, Actions: map[string]Button{
			"edit":   {api.Do.EditConnectionRequest.Spec, editConnectionRequest},
			"check":  {api.Do.CheckConnectionRequest.Spec, refetchDiscoveryDocument},
			"test":   {api.Do.EditConnectionRequest.Spec, testConnectionRequest},
			"delete": {api.Do.DeleteConnectionRequest.Spec, deleteConnectionRequest},
			"submit": {api.Do.SubmitConnectionRequest.Spec, submitConnectionRequest},
			"withdraw": newFormButton(api.Do.WithdrawConnectionRequest, Result{
				Text: "The request was withdrawn. You can edit it.",
			}),
			"activate": {api.Do.ActivateConnectionRequest.Spec, activateConnectionRequest},
			"approve": newFormButton(api.Do.ApproveConnectionRequest, Result{
				Text: "The request was approved. An owner can now enable the connection.",
			}),
			"return":      newFormButton(api.Do.ReturnConnectionRequest, Result{Text: "The owner was asked to make changes."}),
			"disable":     {api.Do.DisableConnection.Spec, confirmDisableConnection},
			"disable-now": {api.Do.DisableConnection.Spec, disableConnection},
			"enable":      newFormButton(api.Do.EnableConnectionRequest, Result{Text: "The connection was re-enabled."}),
		},
		Name: nameFrom(api.Do.GetConnectionRequest, func(_ *Request, r api.ConnectionRequest) string {
			return cmp.Or(r.Name, providerForIssuer(r.Issuer).Name)
		}),
	},
}

// singleSignOnData is the template data for the single sign-on page.
type singleSignOnData struct {
	Connections          []connectionDetails
	Requests             []api.ConnectionRequest // pending requests
	BreakGlass           []breakGlassAddress
	CanEditBreakGlass    bool // the caller may change the break-glass addresses
	CanToggleConnections bool // the caller may disable and enable connections
	CanCreateSetupLink   bool // the caller may create a setup link
	CanUpdateMetadata    bool // the caller may replace the certificates of a SAML identity provider
	CanResetLinks        bool // the caller may unlink all accounts of a connection
	CanReplaceProvider   bool // the caller may start to replace an identity provider
	RequiresSSO          bool // invited users must sign in through the identity provider
	IsReplacing          bool // an identity provider is being replaced
	IsBreakGlassSession  bool
	NotInPlan            planGaps
}

// IsBreakGlassReady reports whether there are break-glass accounts, and none of them needs attention.
func (d singleSignOnData) IsBreakGlassReady() bool {
	needsAttention := func(a breakGlassAddress) bool { return a.MarkStatus != "" || !a.HasCredentials }
	return len(d.BreakGlass) > 0 && !slices.ContainsFunc(d.BreakGlass, needsAttention)
}

// IsForNewConnection reports whether a pending request would create a connection rather than change one.
func (d singleSignOnData) IsForNewConnection(request api.ConnectionRequest) bool {
	return !slices.ContainsFunc(d.Connections, func(c connectionDetails) bool { return c.ID == request.Connection })
}

// breakGlassAddress is the email address of a break-glass account. Once the account has credentials, it can be used to
// sign in and fix single sign-on even if the identity provider is failing.
type breakGlassAddress struct {
	Email            string
	CredentialsKnown bool   // false if the caller may not list credentials, in which case HasCredentials is meaningless
	HasCredentials   bool   // the account has a passkey or recovery codes
	MarkStatus       string // the status of an account that a leaver has marked; otherwise empty
	ClearURL         string // the page that clears the mark
	credentialsID    string // empty if the account has no credentials
}

func loadBreakGlassAddresses(req *Request, addresses []string) ([]breakGlassAddress, error) {
	all := collections.Map(addresses, func(address string) breakGlassAddress { return breakGlassAddress{Email: address} })
	if len(addresses) == 0 || !api.Do.ListCredentials.Allows(req.Caller) {
		return all, nil
	}
	if err := addBreakGlassStatuses(req, all); err != nil {
		return nil, err
	}
	list, err := runOp(req, api.Do.ListCredentials, api.Paging{PageSize: 200})
	for i := range all {
		if err != nil {
			return nil, err
		}
		page, address := list, all[i].Email
		isOwn := func(c api.Credentials) bool { return c.Email == address }
		if page.NextPageToken != "" && address != "" && !slices.ContainsFunc(page.Credentials, isOwn) {
			// The list is sorted by address, so skip to just before this one.
			start := paging.NextPageAfter(address[:len(address)-1])
			page, err = runOp(req, api.Do.ListCredentials, api.Paging{PageToken: start.NextPageToken})
		}
		found := findFirstMatch(page.Credentials, isOwn)
		all[i].CredentialsKnown, all[i].HasCredentials = true, found != nil && len(found.Passkeys)+found.Recovery > 0
		if found != nil {
			all[i].credentialsID = found.ID
		}
	}
	return all, err
}

func sendEnrollmentLink(req *Request) (Result, error) {
	address := req.Form.Get("email")
	_, err := runOp(req, api.Do.MailSetup, api.SetupMail{Email: address})
	return Result{Text: "The link was sent to %s.", Args: []any{address}}, err
}

// connectionDetails is a connection with the additional information that the console shows.
type connectionDetails struct {
	api.Connection
	Provider              *idp.Provider
	UnverifiedDomains     []string // unverified domains; users in these domains are not routed to this connection
	AnyHasExplicitDomains bool     // whether any enabled connection lists its domains explicitly
	// OverriddenBy is the name of the connection that takes precedence over this one, if any. See
	// findOverridingConnectionName.
	OverriddenBy     string
	PendingRequestID string // ID of the pending request to change the connection, if any
	ReliesOnNames    bool   // see markReassignableNames
}

// LastSignIn returns the time of the last sign-in, or nil if the log has none or the caller may not read it.
func (c connectionDetails) LastSignIn() *time.Time {
	if c.Usage == nil {
		return nil
	}
	return c.Usage.LastSignIn
}

// Unused reports whether the connection is enabled but has never been used to sign in. A caller who may not read the log can tell
// only by the algorithm, which a SAML connection does not have.
func (c connectionDetails) Unused() bool {
	if c.Usage == nil {
		return c.Enabled && c.SAML == nil && c.Algorithm == ""
	}
	return c.Enabled && !c.Usage.SignedIn
}

// IsBroken reports whether the connection's own data shows that no sign-in through it can succeed.
func (c connectionDetails) IsBroken() bool {
	return c.ClientRefused || c.AlgorithmOffered != "" || c.CertificatesExpireSoon() && c.RefusesAllCertificates()
}

// expiryWarningPeriod is how far in advance the console warns that a secret or certificate will expire.
const expiryWarningPeriod = 30 * 24 * time.Hour

// SecretExpiresSoon reports whether the client secret expires soon.
func (c connectionDetails) SecretExpiresSoon() bool { return expiresSoon(c.SecretExpires) }

func expiresSoon(expiry *time.Time) bool {
	return expiry != nil && time.Until(*expiry) < expiryWarningPeriod
}

// loadConnections returns the organization's connections with their details.
func loadConnections(req *Request) ([]connectionDetails, error) {
	connections, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{Usage: true})
	if err != nil {
		return nil, err
	}
	domains, err := loadVisibleDomains(req)
	if err != nil {
		return nil, err
	}
	var result []connectionDetails
	for _, c := range connections.Connections {
		c.ConnectionSetup = withLegacyValues(c.ConnectionSetup, c.Legacy)
		details := connectionDetails{
			Connection:   c,
			Provider:     providerForRegistration(&c.Registration),
			OverriddenBy: findOverridingConnectionName(connections.Connections, c.ID),
		}
		details.AnyHasExplicitDomains = slices.ContainsFunc(connections.Connections, func(other api.Connection) bool {
			return other.Enabled && len(other.Domains) > 0
		})
		for _, name := range c.Domains {
			verified := slices.ContainsFunc(domains, func(d api.Domain) bool { return d.Name == name && d.Belongs })
			if !verified && api.Do.ListDomains.Allows(req.Caller) {
				details.UnverifiedDomains = append(details.UnverifiedDomains, name)
			}
		}
		result = append(result, details)
	}
	return result, nil
}

// clientCheckTimeout limits how long a page waits for all of its identity providers together.
const clientCheckTimeout = 5 * time.Second

// checkSuspectClients sets ClientRefused on the connections whose identity provider rejects the client. To spare working
// providers, it checks only connections that are unused or rotating, or whose secret was rejected after their last sign-in.
func checkSuspectClients(req *Request, connections []connectionDetails) error {
	if req.AllowProbe == nil {
		return nil
	}
	var refusals api.SignInLog
	if len(connections) > 0 && api.Do.ListSignIns.Allows(req.Caller) {
		var err error
		refusals, err = runOp(req, api.Do.ListSignIns, api.SignInQuery{Outcome: "refused", Paging: api.Paging{PageSize: 200}})
		if err != nil {
			return err
		}
	}
	checkClients(req, connections, func(c *connectionDetails) bool {
		wasRejected := slices.ContainsFunc(refusals.Rows, func(row api.SignInRow) bool {
			return row.Connection == c.ID && (row.Reason == "client_secret_refused" || row.Reason == "client_secret_expired") &&
				(c.LastSignIn() == nil || !row.At.Before(*c.LastSignIn()))
		})
		// A break-glass session cannot read the log, and exists to repair this very fault.
		return c.Rotating || c.Enabled && (c.Unused() || wasRejected || req.Caller.Authority == api.BreakGlass)
	})
	return nil
}

// checkClients asks the identity providers of the selected connections whether they accept the client, and sets Refused and
// ClientRefused. A check that fails counts as no rejection, because the page is still needed when the identity provider is down.
func checkClients(req *Request, connections []connectionDetails, isSelected func(*connectionDetails) bool) {
	if req.AllowProbe == nil {
		return
	}
	limited := *req
	var cancel context.CancelFunc
	limited.Context, cancel = context.WithTimeout(req.Context, clientCheckTimeout)
	defer cancel()
	for i := range connections {
		c := &connections[i]
		if c.SAML != nil || !isSelected(c) || !req.AllowProbe() { // SAML has no client
			continue
		}
		if checked, err := runOp(&limited, api.Do.CheckConnection, api.None{}, c.ID); err == nil {
			c.Refused, c.ClientRefused = checked.Refused, checked.ClientRefused
		}
	}
}

// findOverridingConnectionName returns the name of the connection that takes precedence over the given one, or "" if there is
// none. If several enabled connections have no domain list, the oldest one handles all domains and the others are
// unused.
func findOverridingConnectionName(oldestFirst []api.Connection, id string) string {
	all := slices.DeleteFunc(slices.Clone(oldestFirst), func(c api.Connection) bool { return !c.Enabled || len(c.Domains) > 0 })
	if slices.IndexFunc(all, func(c api.Connection) bool { return c.ID == id }) < 1 {
		return ""
	}
	return all[0].Name
}

// loadVisibleDomains returns the organization's domains, or nil if the caller may not list them.
func loadVisibleDomains(req *Request) ([]api.Domain, error) {
	if !api.Do.ListDomains.Allows(req.Caller) {
		return nil, nil
	}
	all, err := runOp(req, api.Do.ListDomains, api.None{})
	return all.Domains, err
}

// loadPendingRequests returns the connection requests that have not been activated yet.
func loadPendingRequests(req *Request) ([]api.ConnectionRequest, error) {
	requests, err := runOp(req, api.Do.ListConnectionRequests, api.None{})
	return slices.DeleteFunc(requests.Requests, func(r api.ConnectionRequest) bool {
		return r.State == "active" || r.State == "disabled"
	}), err
}

func showSingleSignOn(req *Request) (any, error) {
	data := singleSignOnData{
		CanEditBreakGlass:    api.Do.UpdateOrganization.Allows(req.Caller),
		CanToggleConnections: api.Do.DisableConnection.Allows(req.Caller),
		CanCreateSetupLink:   api.Do.CreateSetupLink.Allows(req.Caller),
		CanUpdateMetadata:    api.Do.UpdateSAMLMetadata.Allows(req.Caller),
		CanResetLinks:        canResetLinks(req.Caller),
		CanReplaceProvider:   api.Do.StartReplacement.Allows(req.Caller),
	}
	var err error
	if data.Connections, err = loadConnections(req); err != nil {
		return nil, err
	}
	if err := checkSuspectClients(req, data.Connections); err != nil {
		return nil, err
	}
	if err := markReassignableNames(req, data.Connections); err != nil {
		return nil, err
	}
	if data.Requests, err = loadPendingRequests(req); err != nil {
		return nil, err
	}
	for i := range data.Connections {
		for _, request := range data.Requests {
			if request.Connection == data.Connections[i].ID {
				data.Connections[i].PendingRequestID = request.ID
			}
		}
	}
	organization, err := runOp(req, api.Do.GetOrganization, api.None{})
	if err != nil {
		return nil, err
	}
	if data.NotInPlan, err = loadPlanGaps(req); err != nil {
		return nil, err
	}
	data.RequiresSSO, data.IsBreakGlassSession = organization.SignIn.RequireSSO, req.Caller.Authority == api.BreakGlass
	if _, data.IsReplacing, err = findReplacement(req); err != nil {
		return nil, err
	}
	data.BreakGlass, err = loadBreakGlassAddresses(req, organization.BreakGlass)
	return data, err
}

// confirmDisableConnection asks for confirmation and shows who would no longer be able to sign in.
func confirmDisableConnection(req *Request) (Result, error) {
	id := req.Form.Get("connection")
	connection, err := runOp(req, api.Do.GetConnection, api.None{}, id)
	if err != nil {
		return Result{}, err
	}
	return askAboutSignInChange(req, disableConnection, confirmPrompt{
		Title:    "Disable %s?",
		TitleArg: connection.Name,
		Text:     "No one can sign in through this connection until you enable it again.",
		Action:   "disable-now",
		Hidden:   []Value{{"connection", id}},
		Button:   "Disable",
	})
}

func disableConnection(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.DisableConnection, api.None{}, req.Form.Get("connection"))
	return Result{Text: "The connection was disabled."}, err
}

func testConnection(req *Request) (Result, error) {
	id := req.Form.Get("connection")
	ledger, err := req.Console.PrepareTestSignIn(req, req.NewCall(id))
	return Result{TestSignIn: &TestSignInSetup{ledger, id, id}}, err
}

func replaceClientSecret(req *Request) (Result, error) {
	changed, err := runOpWithForm(req, api.Do.RotateSecret, req.Form, req.Form.Get("connection"))
	if changed.Refused || changed.ClientRefused {
		return Result{}, err // not a success: the page shows the rejection until it is fixed
	}
	return Result{Text: "The new secret is now in use. The old one remains valid until you remove it."}, err
}

var dropPreviousSecret = withConfirmation(confirmPrompt{
	Title: "Remove the old secret?", Text: "If your identity provider does not accept the new secret, no one can sign in.", Button: "Remove old secret",
}, newButtonAction(api.Do.DropPreviousSecret, Result{Text: "The old secret was removed."}, "connection"))
