package regiontest

import (
	"github.com/go-jose/go-jose/v4"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// Tenant is an organization with its identity provider.
type Tenant struct {
	Env        *Env
	ID         directory.OrganizationID
	Slug       string
	Connection directory.ConnectionID
	Provider   *oidctest.Provider
	Settings   directory.ConnectionSettings
	domains    []string // the connection's domains, not the organization's
}

// Password is the password of every account at an identity provider.
const Password = "correct horse"

// AddTenant creates an organization with the given domains, an identity provider and an enabled connection.
func (e *Env) AddTenant(slug string, domains ...string) *Tenant {
	e.T.Helper()
	tn := &Tenant{
		Env: e, ID: directory.OrganizationID(seal.NewID()), Slug: slug, Connection: directory.ConnectionID(seal.NewID()),
	}
	tn.Settings.AuthMethod = directory.AuthBasic
	tn.StartProvider()
	tn.CreateOrg("Org "+slug, domains...)
	tn.PutConnection(true)
	return tn
}

// StartProvider starts the identity provider, with the region registered as a client.
func (tn *Tenant) StartProvider() {
	e := tn.Env
	e.T.Helper()
	var err error
	tn.Provider, err = oidctest.New(oidctest.Config{
		TLS: e.TLS, Now: e.Ledger.Now, Outbound: e.Parts.Providers.HTTPClient(),
		Clients: []oidctest.Client{{
			ID: "client-" + tn.Slug, Secret: "client secret of " + tn.Slug,
			RedirectURIs: []string{e.Origin() + "/signin-oidc/" + string(tn.Connection)},
		}},
	})
	if err != nil {
		e.T.Fatal(err)
	}
	e.T.Cleanup(tn.Provider.Close)
}

// Propose applies a command to the organization, and ends the test if the ledger rejects it.
func (tn *Tenant) Propose(p command.Payload) {
	tn.Env.T.Helper()
	tn.Env.Ledger.MustApply(tn.ID, p)
}

// StoredOrganization returns the ledger's record of the organization.
func (tn *Tenant) StoredOrganization() *directory.Organization {
	o, _ := tn.Env.Ledger.FSM.View().Organization(tn.ID)
	return o.Record()
}

// CreateOrg creates the organization. The root user's email address is in the first domain.
func (tn *Tenant) CreateOrg(name string, domains ...string) {
	tn.Env.T.Helper()
	tn.Propose(&command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: tn.Slug, Name: name, Domains: domains, RootEmail: "root@" + domains[0], Profile: directory.ProfileInterop,
	}})
}

// UpdateOrg calls the edit function with the organization's current fields and stores the result.
func (tn *Tenant) UpdateOrg(edit func(*command.OrganizationFields)) {
	tn.Env.T.Helper()
	o := tn.StoredOrganization()
	fields := command.OrganizationFields{
		Slug: o.Slug, Name: o.Name, Domains: o.Domains, RootEmail: o.RootEmail, Profile: o.Profile, SCIM: o.SCIM,
		BreakGlass: o.BreakGlass,
		Phone:      o.Phone, Suspended: o.Suspended,
	}
	edit(&fields)
	tn.Propose(&command.UpdateOrganization{ExpectVersion: o.Version, OrganizationFields: fields})
}

// SetBreakGlassAddresses sets the break-glass addresses, which can be used to sign in if the identity provider fails.
func (tn *Tenant) SetBreakGlassAddresses(addresses ...string) {
	tn.Env.T.Helper()
	tn.UpdateOrg(func(f *command.OrganizationFields) { f.BreakGlass = addresses })
}

// PutConnection creates or replaces the connection, which gives it a new version.
func (tn *Tenant) PutConnection(enabled bool) {
	tn.Env.T.Helper()
	secret, err := tn.Env.Parts.Keyring.Seal(oidc.ClientSecretScope(Identity, tn.ID, tn.Connection),
		seal.NewSecret("client secret of "+tn.Slug))
	if err != nil {
		tn.Env.T.Fatal(err)
	}
	tn.Propose(&command.PutConnection{
		ID: tn.Connection, Issuer: tn.Provider.Issuer(), ClientID: "client-" + tn.Slug, ClientSecret: secret,
		Enabled: enabled,
		Domains: tn.domains, ConnectionSettings: tn.Settings,
	})
}

// AddUser creates an active user in the ledger and returns the user's ID.
func (tn *Tenant) AddUser(source directory.Source, name string, emails ...string) directory.ResourceID {
	tn.Env.T.Helper()
	id := directory.ResourceID(seal.NewID())
	tn.Propose(&command.CreateUser{ID: id, Source: source, UserFields: NewUserFields(name, true, emails...)})
	return id
}

// NewUserFields returns valid fields for a user. The display name contains characters that HTML must escape.
func NewUserFields(name string, active bool, emails ...string) command.UserFields {
	return command.UserFields{
		Active: active, UserName: name, UserNameKey: directory.Fold(name), DisplayName: "Person <" + name + ">",
		Emails: emails, Attributes: "{}",
	}
}

// AddIdPUser creates an account at the identity provider.
func (tn *Tenant) AddIdPUser(subject, email string, claims map[string]any) {
	tn.Provider.AddUser(oidctest.User{
		Subject: subject, Email: email, EmailVerified: true, Name: "Name of " + subject, Password: Password, Claims: claims,
	})
}

// AddProvisionedUser creates an account at the identity provider and a SCIM user with the same email address. It
// returns the user's ID.
func (tn *Tenant) AddProvisionedUser(subject, email string) directory.ResourceID {
	tn.Env.T.Helper()
	tn.AddIdPUser(subject, email, nil)
	return tn.AddUser(directory.SourceSCIM, email, email)
}

// ConfigureIdP sets the identity provider's signature algorithm and replaces its faults. The default algorithm is ES256.
func (tn *Tenant) ConfigureIdP(algorithm jose.SignatureAlgorithm, faults ...oidctest.Fault) {
	tn.Env.T.Helper()
	if algorithm == "" {
		algorithm = jose.ES256
	}
	if err := tn.Provider.SetAlgorithm(algorithm); err != nil {
		tn.Env.T.Fatal(err)
	}
	tn.Provider.SetFaults(oidctest.Faults{Lasting: faults})
}

// MoveToOtherRegion records that the organization has moved to the other region.
func (tn *Tenant) MoveToOtherRegion() {
	tn.Env.T.Helper()
	tn.Propose(&command.StepMove{
		To: directory.MoveRequested, Destination: directory.Cluster{ID: "cluster-eu", Region: tn.Env.Parts.Regions[1]},
	})
	tn.Propose(&command.StepMove{To: directory.MoveConsented})
	tn.Propose(&command.StepMove{To: directory.MoveFrozen})
	tn.Propose(&command.StepMove{To: directory.MoveLeft, Slug: tn.Slug})
}

// RegisterLogoutURIs registers our back-channel and post-logout URIs with the identity provider.
func (tn *Tenant) RegisterLogoutURIs() {
	tn.Provider.SetClient(oidctest.Client{
		ID: "client-" + tn.Slug, Secret: "client secret of " + tn.Slug,
		RedirectURIs:           []string{tn.Env.Server.URL + "/signin-oidc/" + string(tn.Connection)},
		PostLogoutRedirectURIs: []string{tn.Env.Server.URL + directory.PathSignedOut},
		BackchannelLogoutURI:   tn.ConnectionURL("/backchannel-logout/"),
	})
}

// ConnectionURL returns the URL for the given path, with the connection's ID appended.
func (tn *Tenant) ConnectionURL(path string) string {
	return tn.Env.Server.URL + path + string(tn.Connection)
}

// RunAs runs an operation on a tenant's organization with the given authority.
func RunAs[I, O any](tn *Tenant, authority api.Authority, op api.Operation[I, O], in I, id string) (O, error) {
	call := api.Call{Caller: api.Caller{Actor: "operator", Authority: authority}, Organization: string(tn.ID), ID: id}
	if authority != api.Operator {
		call.Caller.Organization = string(tn.ID)
	}
	return api.Run(tn.Env.T.Context(), tn.Env.Nodes[0].Services().Console, op, call, in)
}

// AddSecondConnection adds a second connection to the tenant's organization. The connection has its own identity provider and
// covers only the given domain.
func (tn *Tenant) AddSecondConnection(domain string) *Tenant {
	e := tn.Env
	e.T.Helper()
	sub := &Tenant{
		Env: e, ID: tn.ID, Slug: "subsidiary", Connection: directory.ConnectionID(seal.NewID()), domains: []string{domain},
	}
	sub.Settings = directory.ConnectionSettings{AuthMethod: directory.AuthBasic, JustInTime: true}
	sub.StartProvider()
	sub.PutConnection(true)
	return sub
}
