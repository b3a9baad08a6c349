package console

import (
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// connectionRequestData is the template data for a connection request's page.
type connectionRequestData struct {
	api.ConnectionRequest
	Form  connectPageData
	IsNew bool // the request would create a connection rather than change one
	// OffersDomain reports whether the form has a domain that is not saved yet; see paramAddDomain.
	OffersDomain bool
	// AcceptsAssertions reports whether the connection that the request changes accepts identity assertions.
	AcceptsAssertions bool

	activeCertificates []api.SAMLCertificate // of the connection that the request changes
}

// Editable reports whether the request may still be changed.
func (r connectionRequestData) Editable() bool { return r.State != "active" && r.State != "disabled" }

// CanEnableAgain reports whether the operator can enable the connection through this disabled request.
func (r connectionRequestData) CanEnableAgain() bool {
	return r.State == "disabled" && !r.Outdated && !r.Superseded
}

// ActivatedAutomatically reports whether the request was activated without a review.
func (r connectionRequestData) ActivatedAutomatically() bool {
	return r.Reviewer == directory.ActorRegion
}

func (r connectionRequestData) domainNames() []string {
	return collections.Map(r.Domains, func(d api.ConnectionRequestDomain) string { return d.Name })
}

// UnverifiedDomains returns the domains that are not verified yet.
func (r connectionRequestData) UnverifiedDomains() (names []string) {
	for _, domain := range r.Domains {
		if !domain.Belongs {
			names = append(names, domain.Name)
		}
	}
	return names
}

func showConnectionRequest(req *Request) (any, error) { return loadConnectionRequest(req) }

func loadConnectionRequest(req *Request) (connectionRequestData, error) {
	request, err := runOp(req, api.Do.GetConnectionRequest, api.None{}, req.ID)
	if err != nil {
		return connectionRequestData{}, err
	}
	connections, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
	if err != nil {
		return connectionRequestData{}, err
	}
	existing := slices.IndexFunc(connections.Connections, func(c api.Connection) bool { return c.ID == request.Connection })
	request.ConnectionSetup = withLegacyValues(request.ConnectionSetup, request.Legacy)
	form := connectPageData{
		Provider: providerForRegistration(&request.Registration), ConnectionSetup: request.ConnectionSetup,
		InitialValues: encodeForm(request), CanChangeGroups: canChangeGroups(req.Caller), HasLegacy: request.Legacy != nil,
	}
	completeInitialValues(form.InitialValues, form.Provider)
	offerToKeepCertificates(form.InitialValues, request.SAML, request.SAMLCertificates)
	if existing >= 0 && request.SecretExpires == nil {
		c := &connections.Connections[existing]
		keepsCertificate := request.ClientSecret == "not_needed" && c.AuthMethod == request.AuthMethod &&
			c.Issuer == request.Issuer && c.ClientID == request.ClientID
		if c.SecretExpires != nil && (request.ClientSecret == "kept" || keepsCertificate) {
			form.InitialValues.Set("client_secret_expires_at", c.SecretExpires.Format(time.RFC3339))
		}
	}
	form.InitialValues.Set("check_client", "true")
	data := connectionRequestData{ConnectionRequest: request, Form: form, IsNew: existing < 0}
	data.AcceptsAssertions = existing >= 0 && connections.Connections[existing].IdentityAssertions
	if !data.IsNew {
		data.activeCertificates = connections.Connections[existing].SAMLCertificates
	}
	data.Form.RemovesLegacy = data.RemovesLegacy()
	form.InitialValues.Set("domains", strings.Join(data.domainNames(), "\n"))
	data.OffersDomain = addOfferedDomain(req, form.InitialValues)
	return data, nil
}

func editConnectionRequest(req *Request) (Result, error) {
	request, err := loadConnectionRequest(req)
	if err != nil {
		return Result{}, err
	}
	return Result{Text: "Saved. The request is now a draft again."}, saveEditedRequest(req, request.Form)
}

// saveEditedRequest applies the user's edits to the form of the request with the ID req.ID, and saves the result.
func saveEditedRequest(req *Request, form connectPageData) error {
	_, err := saveConnectionForm(req, api.Do.EditConnectionRequest, mergeConnectionForm(req, form.InitialValues), req.ID)
	return err
}

func refetchDiscoveryDocument(req *Request) (Result, error) {
	discovery, err := runOp(req, api.Do.CheckConnectionRequest, api.None{}, req.ID)
	if err != nil {
		return Result{}, err
	}
	request, err := loadConnectionRequest(req)
	request.Discovery = &discovery
	return Result{File: "request", Data: request}, err
}

func testConnectionRequest(req *Request) (Result, error) {
	request, err := runOp(req, api.Do.GetConnectionRequest, api.None{}, req.ID)
	if err != nil {
		return Result{}, err
	}
	ledger, err := req.Console.PrepareTestSignIn(req, req.NewCall(req.ID))
	return Result{TestSignIn: &TestSignInSetup{ledger, req.ID, request.Connection}}, err
}

var submitConnectionRequest = newFormAction(api.Do.SubmitConnectionRequest, Result{Text: "The request was submitted."})

// activateConnectionRequest activates a connection request and reports anything that still prevents the connection from being
// used.
func activateConnectionRequest(req *Request) (Result, error) {
	request, err := runOpWithForm(req, api.Do.ActivateConnectionRequest, req.Form, req.ID)
	if err != nil {
		return Result{}, err
	}
	connections, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
	missing := strings.Join(connectionRequestData{ConnectionRequest: request}.UnverifiedDomains(), ", ")
	shadowedBy := findOverridingConnectionName(connections.Connections, request.Connection)
	switch {
	case request.Refused:
		return Result{Redirect: "/sign-in"}, err // not a success: that page shows the rejection until it is fixed
	case missing != "":
		return Result{
			Text: "The connection is enabled. It will be used once these domains are verified: %s.", Args: []any{missing},
		}, err
	case shadowedBy != "":
		return Result{
			Text: "The connection is enabled but not in use, because all your domains are assigned to %s. Choose which domains should use this connection.", Args: []any{shadowedBy},
		}, err
	case !request.JustInTime && lacksUsers(req):
		return Result{Text: "Single sign-on is enabled. No users have been provisioned yet, so set up directory sync next."}, err
	default:
		return Result{Text: "Single sign-on is enabled. Users now sign in through your identity provider."}, err
	}
}

// lacksUsers reports whether the organization is known to have no user who could sign in through an identity provider.
func lacksUsers(req *Request) bool {
	found, err := runOp(req, api.Do.ListUsers, api.UserQuery{Paging: api.Paging{PageSize: 2}})
	return err == nil && !slices.ContainsFunc(found.Users, func(u api.User) bool { return u.Source != "root" })
}

var deleteConnectionRequest = withConfirmation(confirmPrompt{
	Title: "Delete the request?", Text: "The values that you entered are lost. Existing connections do not change.", Button: "Delete request",
}, newButtonAction(api.Do.DeleteConnectionRequest, Result{Text: "The request was deleted.", Redirect: "/sign-in"}))
