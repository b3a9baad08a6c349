package scim_test

import (
	"context"
	"slices"
	"testing"

	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/scim"
)

var regions = []directory.Region{
	{ID: "us", Name: "United States", URL: "https://us.example.com", LoginURL: "https://us.example.com/login"},
	{ID: "eu", Name: "European Union", URL: "https://eu.example.com", LoginURL: "https://eu.example.com/login"},
}

// testEnv is an Engine backed by a test ledger. It has one organization, and an actor that belongs to that
// organization.
type testEnv struct {
	*scim.Engine
	ledger *fsmtest.Ledger
	org    directory.OrganizationID
	token  string
	actor  scim.Actor
}

func newTestEnv(t testing.TB) *testEnv {
	t.Helper()
	return newTestEnvAt(t, levels.Max)
}

func newTestEnvAt(t testing.TB, level uint64) *testEnv {
	t.Helper()
	env := &testEnv{ledger: fsmtest.New(t, state.Identity{Region: "us", Cluster: "test"}, level)}
	env.Engine = scim.New(scim.Deps{
		Proposer: env.ledger, Viewer: env.ledger, Try: fsm.DryRun, Region: regions[0], Regions: regions,
		Cursors: seal.GenerateKeyring().Box("scim cursor", "us", "test"), NewID: seal.NewID, Now: env.ledger.Now,
	})
	env.org, env.token = env.createOrganization(t, directory.ProfileInterop)
	var err error
	env.actor, err = env.Authenticate(t.Context(), env.org, bearerCaller(env.token))
	if err != nil {
		t.Fatal(err)
	}
	return env
}

// createOrganization creates an organization, and returns its ID and a SCIM token for it.
func (env *testEnv) createOrganization(t testing.TB, profile directory.SCIMProfile) (directory.OrganizationID, string) {
	t.Helper()
	return env.createOrganizationWith(t, func(f *command.OrganizationFields) { f.Profile = profile })
}

// createOrganizationWith is like createOrganization, but lets the caller change the organization's fields.
func (env *testEnv) createOrganizationWith(
	t testing.TB, change func(*command.OrganizationFields),
) (directory.OrganizationID, string) {
	t.Helper()
	org := directory.OrganizationID(seal.NewID())
	fields := command.OrganizationFields{Slug: "o-" + string(org[:8]), Name: "Organization", SCIM: directory.SCIMActive}
	change(&fields)
	env.ledger.MustApply(org, &command.CreateOrganization{OrganizationFields: fields})
	secret, hash := seal.MintToken("dom_us_")
	env.ledger.MustApply(org, &command.CreateToken{Tokens: []command.NewToken{{
		ID: directory.TokenID(seal.NewID()), Hash: directory.Hash(hash), Name: "test", Hint: "test",
	}}})
	return org, secret.Reveal()
}

func bearerCaller(token string) scim.Caller { return scim.Caller{Authorization: "Bearer " + token} }

// currentOrganization returns the organization from the ledger's latest view.
func (env *testEnv) currentOrganization() *state.Organization {
	o, _ := env.ledger.FSM.View().Organization(env.org)
	return o
}

// createHiddenUser creates a user that the identity provider did not provision.
func (env *testEnv) createHiddenUser(t testing.TB, source directory.Source, userName string) directory.ResourceID {
	t.Helper()
	id := directory.ResourceID(seal.NewID())
	env.ledger.MustApply(env.org, &command.CreateUser{ID: id, Source: source, UserFields: command.UserFields{
		Active: true, UserName: userName, UserNameKey: directory.Fold(userName),
		Attributes: `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"` + userName + `","active":true}`,
	}})
	return id
}

// acceptInvitation accepts an invitation by registering a passkey for the invited user.
func (env *testEnv) acceptInvitation(address string) {
	env.ledger.MustApply(env.org, &command.PutPasskey{
		Email: address, Handle: address, Passkey: directory.Passkey{ID: address, PublicKey: "key"},
	})
}

// memberIDs returns the sorted IDs of a group's members.
func (env *testEnv) memberIDs(t testing.TB, group string) []string {
	t.Helper()
	o := env.currentOrganization()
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
func (env *testEnv) create(t testing.TB, kind scim.Kind, body string) string {
	t.Helper()
	r, err := env.Create(context.Background(), env.actor, kind, []byte(body), scim.Query{})
	if err != nil {
		t.Fatalf("create %s: %v", body[:min(len(body), 200)], err)
	}
	defer r.Release()
	return r.Location[len(r.Location)-36:]
}

// patch sends a PATCH with the given comma-separated operations, and fails the test on an error.
func (env *testEnv) patch(t testing.TB, kind scim.Kind, id, operations string) scim.Response {
	t.Helper()
	r, err := env.tryPatch(kind, id, operations, scim.Conditions{})
	if err != nil {
		t.Fatalf("patch %s: %v", operations, err)
	}
	return r
}

func (env *testEnv) tryPatch(kind scim.Kind, id, operations string, c scim.Conditions) (scim.Response, error) {
	body := `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + operations + `]}`
	return env.Patch(context.Background(), env.actor, kind, id, []byte(body), scim.Query{}, c)
}
