package regiontest

import (
	"context"
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/egress"
	"domicile/internal/egress/egresstest"
	"domicile/internal/google"
	"domicile/internal/google/googletest"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// GoogleAdmin is the Google administrator of a GoogleEnv.
var GoogleAdmin = googletest.User{ID: "100", Email: "admin@acme.example", GivenName: "Ada", FamilyName: "Admin", Admin: true}

// GoogleEnv is a test region with the organization acme, which signs in at a stand-in for Google and has directory sync enabled.
type GoogleEnv struct {
	*Env
	*Tenant
	Google   *googletest.Server
	Customer *googletest.Customer
}

// NewGoogleEnv returns a GoogleEnv that is not connected to Google's directory yet.
func NewGoogleEnv(t testing.TB) *GoogleEnv {
	t.Helper()
	return NewGoogleEnvAtLevel(t, levels.Max)
}

// NewGoogleEnvAtLevel is like NewGoogleEnv, but its ledger has the given level.
func NewGoogleEnvAtLevel(t testing.TB, level uint64) *GoogleEnv {
	t.Helper()
	e := NewEnvWithLedger(t, fsmtest.New(t, Identity, level), true)
	server, err := googletest.New(googletest.Config{Now: e.Ledger.Now})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	e.Parts.Providers = egress.New(egress.Config{
		AllowLoopback: true, AllowHTTP: true, Resolver: e.DNS.Resolver(), BeforeConnect: egresstest.AllowLoopbackOnly(t),
		StandIns: google.StandIns(server.URL()),
	})
	e.ReplaceNodes(2)
	for _, node := range e.Nodes {
		node.Services().GoogleSync.Pause = func(context.Context, time.Duration) error { return nil }
	}
	g := &GoogleEnv{e, &Tenant{Env: e, ID: "acme", Slug: "acme", Connection: "google"}, server, server.AddCustomer("C0acme")}
	g.Customer.PutUser(GoogleAdmin)
	g.CreateOrg("Acme", "acme.example", "labs.example")
	g.PutGoogleConnection("client-acme", "client secret")
	g.UpdateOrg(func(f *command.OrganizationFields) { f.SCIM = directory.SCIMActive })
	return g
}

// PutGoogleConnection creates or replaces the connection, and its client at Google. It creates users at their first sign-in.
func (g *GoogleEnv) PutGoogleConnection(client, secret string) {
	g.T.Helper()
	g.Google.SetClient(client, secret)
	sealed, err := g.Parts.Keyring.Seal(oidc.ClientSecretScope(Identity, g.ID, g.Connection), seal.NewSecret(secret))
	if err != nil {
		g.T.Fatal(err)
	}
	g.Propose(&command.PutConnection{
		ID: g.Connection, Issuer: directory.GoogleIssuer, ClientID: client, ClientSecret: sealed, Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPost, JustInTime: true},
	})
}

// State returns the organization.
func (g *GoogleEnv) State() *state.Organization {
	o, _ := g.Ledger.FSM.View().Organization(g.ID)
	return o
}

// Consent starts a consent in a browser that has the console open, and signs in at Google. It returns the page that follows.
func (g *GoogleEnv) Consent(b *oidctest.Browser, email string) Reply {
	g.T.Helper()
	start := g.Do(b, http.MethodPost, "/console/acme/google-sync", url.Values{"do": {"connect"}})
	if start.Status != http.StatusSeeOther {
		return start
	}
	return g.CompleteSignIn(b, start.Header.Get("Location"), email)
}

// Connect lets GoogleAdmin consent.
func (g *GoogleEnv) Connect() {
	g.T.Helper()
	page := g.Consent(g.OpenAsOperator(), GoogleAdmin.Email)
	if _, ok := g.State().GoogleSync(); !ok {
		g.T.Fatalf("not connected: status %d\n%s", page.Status, page.Body)
	}
}

// Sync runs the sync once on the first node, and returns its state.
func (g *GoogleEnv) Sync() api.GoogleSync {
	g.T.Helper()
	if err := g.Nodes[0].Services().GoogleSync.Sync(g.T.Context(), g.ID); err != nil {
		g.T.Fatal(err)
	}
	return MustRunAsOwner(g.Tenant, api.Do.GetGoogleSync, api.None{}, "")
}

// Approve approves the changes that wait, and runs the sync.
func (g *GoogleEnv) Approve() api.GoogleSync {
	g.T.Helper()
	plan := MustRunAsOwner(g.Tenant, api.Do.GetGoogleSync, api.None{}, "").Plan
	MustRunAsOwner(g.Tenant, api.Do.ApproveGooglePlan, api.GoogleApproval{Plan: plan}, "")
	return g.Sync()
}

// Select changes what is provisioned.
func (g *GoogleEnv) Select(everybody bool, groups ...string) {
	g.T.Helper()
	patch, err := api.NewPatch[api.GoogleSelection](api.GoogleSelection{Everybody: everybody, Groups: append([]string{}, groups...)})
	if err != nil {
		g.T.Fatal(err)
	}
	MustRunAsOwner(g.Tenant, api.Do.UpdateGoogleSync, patch, "")
}

// Start connects, selects, and applies the first plan.
func (g *GoogleEnv) Start(everybody bool, groups ...string) api.GoogleSync {
	g.T.Helper()
	g.Connect()
	g.Select(everybody, groups...)
	g.Sync()
	return g.Approve()
}

// MustRunAsOwner is like RunAs for an owner, but fails the test on an error.
func MustRunAsOwner[I, O any](tn *Tenant, op api.Operation[I, O], in I, id string) O {
	tn.Env.T.Helper()
	out, err := RunAs(tn, api.Owner, op, in, id)
	if err != nil {
		tn.Env.T.Fatalf("%s: %v", op.Spec.ID, err)
	}
	return out
}
