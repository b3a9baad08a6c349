package scim_test

import (
	"context"
	"slices"
	"testing"

	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/scim"
)

var regions = []directory.Region{
	{ID: "us", Name: "United States", URL: "https://us.example.com", LoginURL: "https://us.example.com/login"},
	{ID: "eu", Name: "European Union", URL: "https://eu.example.com", LoginURL: "https://eu.example.com/login"},
}

// testEnv is an Engine backed by a test ledger, with one organization and an actor for it.
type testEnv struct {
	*scim.Engine
	ledger *fsmtest.Ledger
	org    directory.OrganizationID
	token  string
	actor  scim.Actor
}

func newTestEnv(t testing.TB) *testEnv {
	t.Helper()
	w := &testEnv{ledger: fsmtest.New(t, state.Identity{Region: "us", Cluster: "test"}, command.MaxLevel)}
	w.Engine = scim.New(scim.Deps{
		Proposer: w.ledger, Viewer: w.ledger, Try: fsm.DryRun, Region: regions[0], Regions: regions,
		Cursors: seal.GenerateKeyring().Box("scim cursor", "us", "test"), NewID: seal.NewID, Now: w.ledger.Now,
	})
	w.org, w.token = w.createOrganization(t, directory.ProfileInterop)
	var err error
	w.actor, err = w.Authenticate(t.Context(), w.org, bearerCaller(w.token))
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// createOrganization creates an organization, and returns its ID and a SCIM token for it.
func (w *testEnv) createOrganization(t testing.TB, profile directory.Profile) (directory.OrganizationID, string) {
	t.Helper()
	return w.createOrganizationWith(t, func(f *command.OrganizationFields) { f.Profile = profile })
}

// createOrganizationWith is like createOrganization, but lets the caller change the organization's fields.
func (w *testEnv) createOrganizationWith(
	t testing.TB, change func(*command.OrganizationFields),
) (directory.OrganizationID, string) {
	t.Helper()
	org := directory.OrganizationID(seal.NewID())
	fields := command.OrganizationFields{Slug: "o-" + string(org[:8]), Name: "Organization", SCIM: directory.SCIMActive}
	change(&fields)
	w.ledger.MustApply(org, &command.CreateOrganization{OrganizationFields: fields})
	secret, hash := seal.MintToken("dom_us_")
	w.ledger.MustApply(org, &command.CreateToken{Tokens: []command.NewToken{{
		ID: directory.TokenID(seal.NewID()), Hash: directory.Hash(hash), Name: "test", Hint: "test",
	}}})
	return org, secret.Reveal()
}

func bearerCaller(token string) scim.Caller { return scim.Caller{Authorization: "Bearer " + token} }

// currentOrganization returns the organization from the ledger's latest view.
func (w *testEnv) currentOrganization() *state.Organization {
	o, _ := w.ledger.FSM.View().Organization(w.org)
	return o
}

// createHiddenUser creates a user that the identity provider did not provision.
func (w *testEnv) createHiddenUser(t testing.TB, source directory.Source, userName string) directory.ResourceID {
	t.Helper()
	id := directory.ResourceID(seal.NewID())
	w.ledger.MustApply(w.org, &command.CreateUser{ID: id, Source: source, UserFields: command.UserFields{
		Active: true, UserName: userName, UserNameKey: directory.Fold(userName),
		Attributes: `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"` + userName + `","active":true}`,
	}})
	return id
}

// acceptInvitation accepts an invitation by registering a passkey for the invited user.
func (w *testEnv) acceptInvitation(address string) {
	w.ledger.MustApply(w.org, &command.PutPasskey{
		Email: address, Handle: address, Passkey: directory.Passkey{ID: address, PublicKey: "key"},
	})
}

// memberIDs returns the sorted IDs of a group's members.
func (w *testEnv) memberIDs(t testing.TB, group string) []string {
	t.Helper()
	o := w.currentOrganization()
	g, ok := o.Group(directory.ResourceID(group))
	if !ok {
		t.Fatalf("group %s not found", group)
	}
	var ids []string
	for n := range o.MembersOf(g.Number) {
		u, _ := o.UserByNumber(n)
		ids = append(ids, string(u.ID))
	}
	slices.Sort(ids)
	return ids
}

const (
	userURN  = "urn:ietf:params:scim:schemas:core:2.0:User"
	groupURN = "urn:ietf:params:scim:schemas:core:2.0:Group"
)

// create creates a resource and returns its ID.
func (w *testEnv) create(t testing.TB, kind scim.Kind, body string) string {
	t.Helper()
	r, err := w.Create(context.Background(), w.actor, kind, []byte(body), scim.Query{})
	if err != nil {
		t.Fatalf("create %s: %v", body[:min(len(body), 200)], err)
	}
	defer r.Release()
	return r.Location[len(r.Location)-36:]
}

// patch sends a PATCH with the given comma-separated operations, and fails the test on an error.
func (w *testEnv) patch(t testing.TB, kind scim.Kind, id, operations string) scim.Response {
	t.Helper()
	r, err := w.tryPatch(kind, id, operations, scim.Conditions{})
	if err != nil {
		t.Fatalf("patch %s: %v", operations, err)
	}
	return r
}

func (w *testEnv) tryPatch(kind scim.Kind, id, operations string, c scim.Conditions) (scim.Response, error) {
	body := `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + operations + `]}`
	return w.Patch(context.Background(), w.actor, kind, id, []byte(body), scim.Query{}, c)
}
