package oauth_test

import (
	"net/url"
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/scim/oauth"
	"domicile/scim/synclog"
)

const (
	acme     directory.OrganizationID = "acme"
	globex   directory.OrganizationID = "globex"
	okta     directory.SCIMClientID   = "okta"     // belongs to acme
	daemon   directory.SCIMClientID   = "daemon"   // belongs to acme; uses only the client credentials grant
	outsider directory.SCIMClientID   = "outsider" // belongs to globex
	callback                          = "https://idp.example/callback?tenant=1"
	secret                            = "s3cret"
	issuer                            = "https://eu.example.com"
)

// harness is a Service backed by a test ledger with two organizations and their clients.
type harness struct {
	*oauth.Service
	*fsmtest.Ledger
	t testing.TB
}

func testIdentity() state.Identity { return state.Identity{Region: "eu", Cluster: "cluster-1"} }

func newHarness(t testing.TB) *harness {
	h := &harness{t: t, Ledger: fsmtest.New(t, testIdentity(), levels.Max)}
	h.Service = h.newNode(seal.GenerateKeyring())
	for _, org := range []directory.OrganizationID{acme, globex} {
		h.putOrganization(org, func(*command.OrganizationFields) {}, true)
	}
	h.createClient(acme, okta, callback, "https://idp.example/other")
	h.createClient(acme, daemon)
	h.createClient(globex, outsider, callback)
	return h
}

// newNode returns a Service that acts as a node of the harness's region.
func (h *harness) newNode(ring *seal.Keyring) *oauth.Service {
	return oauth.New(oauth.Deps{
		Proposer: h, Viewer: h, Keyring: ring, Identity: testIdentity(), NewID: seal.NewID, Now: h.Now,
		Recorder: synclog.NewRecorder(h, h.Now, nil),
		Region:   directory.Region{ID: "eu", Name: "European Union", URL: issuer},
	})
}

// Now returns the ledger's time. Without this method, h.Now would be ambiguous, because the embedded Service and Ledger
// both define Now.
func (h *harness) Now() time.Time { return h.Ledger.Now() }

// putOrganization creates or updates an organization. SCIM is active unless the change function sets another state.
func (h *harness) putOrganization(id directory.OrganizationID, change func(*command.OrganizationFields), create bool) {
	h.t.Helper()
	fields := command.OrganizationFields{
		Slug: string(id), Name: "The " + string(id) + " company", RootEmail: "root@" + string(id) + ".example",
		Profile: directory.ProfileInterop, SCIM: directory.SCIMActive,
	}
	change(&fields)
	if create {
		h.MustApply(id, &command.CreateOrganization{OrganizationFields: fields})
		return
	}
	o, _ := h.FSM.View().Organization(id)
	h.MustApply(id, &command.UpdateOrganization{ExpectVersion: o.Record().Version, OrganizationFields: fields})
}

func (h *harness) createClient(org directory.OrganizationID, id directory.SCIMClientID, uris ...string) {
	h.t.Helper()
	h.MustApply(org, &command.CreateSCIMClient{
		ID: id, Name: "Client " + string(id), SecretHash: seal.HashToken(secret), RedirectURIs: uris,
	})
}

// isValidSCIMToken reports whether a token authenticates SCIM requests.
func (h *harness) isValidSCIMToken(token seal.Secret) bool {
	row, ok := h.FSM.View().TokenByHash(seal.HashToken(token.Reveal()))
	return ok && row.CanAuthenticate(directory.Time(h.Now().UnixMicro()))
}

// formValues builds form values from alternating names and values.
func formValues(pairs ...string) url.Values {
	values := make(url.Values)
	for i := 0; i < len(pairs); i += 2 {
		values.Add(pairs[i], pairs[i+1])
	}
	return values
}

// newClientRequest returns a request with the given form values and the client's credentials.
func newClientRequest(client directory.SCIMClientID, pairs ...string) authserver.Request {
	return authserver.Request{Form: formValues(append(pairs, "client_id", string(client), "client_secret", secret)...)}
}
