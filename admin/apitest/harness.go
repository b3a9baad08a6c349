package apitest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"sync"
	"testing"
	"time"

	"domicile/admin"
	"domicile/admin/admintest"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/egress"
	"domicile/internal/egress/dnstest"
	"domicile/internal/egress/egresstest"
	"domicile/internal/seal"
	"domicile/oidc"
)

// Actor names used by AsOperator and AsOwner.
const (
	Actor = "operator"
	Owner = "user:root"
)

// Harness runs the admin service on a real, in-memory ledger.
type Harness struct {
	*admin.Service
	Ledger  *fsmtest.Ledger
	Cluster *admintest.FakeCluster
	Keyring *seal.Keyring
	DNS     *dnstest.Server
	// RejectsSecrets simulates an identity provider that rejects client secrets.
	RejectsSecrets func(*directory.Connection) (newest, all bool)
}

// New returns a Harness with an empty ledger.
func New(t *testing.T) *Harness {
	t.Helper()
	h := &Harness{
		Ledger:         admintest.NewLedger(t),
		Cluster:        admintest.NewFakeCluster("us-1", "us-2"),
		Keyring:        seal.GenerateKeyring(),
		DNS:            dnstest.New(t),
		RejectsSecrets: func(*directory.Connection) (newest, all bool) { return false, false },
	}
	h.Restart(t, h.DNS)
	return h
}

// Restart replaces the service with a new one that uses the given DNS servers.
func (h *Harness) Restart(t *testing.T, servers ...*dnstest.Server) {
	t.Helper()
	d := NewDeps(t, h)
	cfg := egress.DNSConfig{Timeout: 500 * time.Millisecond}
	for _, server := range servers {
		cfg.Servers = append(cfg.Servers, server.Address)
	}
	var err error
	if d.DNS, err = egress.NewResolver(cfg); err != nil {
		t.Fatal(err)
	}
	if h.Service, err = admin.New(d); err != nil {
		t.Fatal(err)
	}
}

// CreateOrganization creates an organization with the given slug and returns its ID.
func (h *Harness) CreateOrganization(t *testing.T, slug string) string {
	t.Helper()
	return Run(t, h, api.Do.CreateOrganization, AsOperator(), api.NewOrganization{
		Slug: slug, OrganizationFields: api.OrganizationFields{Name: slug},
	}).ID
}

// StoredOrganization returns the organization as it is stored in the ledger.
func (h *Harness) StoredOrganization(org string) *state.Organization {
	o, _ := h.Ledger.FSM.View().Organization(directory.OrganizationID(org))
	return o
}

// PutSettings replaces all settings of the region.
func (h *Harness) PutSettings(t *testing.T, s api.Settings) {
	t.Helper()
	Run(t, h, api.Do.PutSettings, AsOperator(), NewSettingsPatch(s))
}

// SignIn signs a user in with the given connection and subject, and returns the session ID.
func (h *Harness) SignIn(t *testing.T, c *directory.Connection, user, subject string) string {
	t.Helper()
	id := seal.NewID()
	_, cookie := seal.MintToken("dom_us_session_")
	_, transaction := seal.MintToken("t")
	h.Ledger.MustApply(c.Organization, &command.OpenSession{
		ID:                directory.SessionID(id),
		Hash:              cookie,
		User:              directory.ResourceID(user),
		Connection:        c.ID,
		ConnectionVersion: c.Version,
		Transaction:       transaction,
		TransactionExpiry: directory.Time(h.Ledger.Now().Add(time.Minute).UnixMicro()),
		Lifetime:          time.Hour.Microseconds(),
		Issuer:            c.Issuer,
		Subject:           subject,
		SessionDetails:    command.SessionDetails{Agent: "Firefox on Linux", Address: "192.0.2.7"},
	})
	return id
}

// StoredConnection returns the connection as it is stored in the ledger.
func (h *Harness) StoredConnection(t *testing.T, org, id string) *directory.Connection {
	t.Helper()
	c, ok := h.StoredOrganization(org).Connection(directory.ConnectionID(id))
	if !ok {
		t.Fatalf("the ledger has no connection %q", id)
	}
	return c
}

// ClaimDomain claims a domain on behalf of the organization's owner.
func (h *Harness) ClaimDomain(t *testing.T, org, name string) api.Domain {
	t.Helper()
	return Run(t, h, api.Do.ClaimDomain, AsOwner(org), api.NewDomain{Name: name})
}

// CreateConnectionRequest creates a connection request and runs the named steps on it.
func (h *Harness) CreateConnectionRequest(
	t *testing.T, org string, in api.NewConnectionRequest, names ...string,
) api.ConnectionRequest {
	t.Helper()
	return h.RunSteps(t, Run(t, h, api.Do.CreateConnectionRequest, AsOwner(org), NewFullPatch(in)), names...)
}

// RunSteps runs the named steps on a connection request, and fails the test if a step is rejected.
func (h *Harness) RunSteps(t *testing.T, r api.ConnectionRequest, names ...string) api.ConnectionRequest {
	t.Helper()
	for _, name := range names {
		next, err := Steps[name](t.Context(), h.Service, AsOperator(r.Organization.ID, r.ID),
			api.ConnectionRequestStep{Version: r.Version, Note: "look again"})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		r = next
	}
	return r
}

// Steps maps the name of each connection request step to the operation that runs it.
var Steps = map[string]StepFunc{
	"submit": newStepFunc(api.Do.SubmitConnectionRequest), "withdraw": newStepFunc(api.Do.WithdrawConnectionRequest),
	"return": newStepFunc(api.Do.ReturnConnectionRequest),
	"approve": func(ctx context.Context, s api.Runner, call api.Call, in api.ConnectionRequestStep) (api.ConnectionRequest, error) {
		return api.Run(ctx, s, api.Do.ApproveConnectionRequest, call, api.ConnectionRequestApproval{ConnectionRequestStep: in})
	},
	"activate": newStepFunc(api.Do.ActivateConnectionRequest), "disable": newStepFunc(api.Do.DisableConnectionRequest),
	"enable": newStepFunc(api.Do.EnableConnectionRequest),
}

// NewDeps returns the admin service dependencies that the harness uses. The DNS resolver is left unset.
func NewDeps(t testing.TB, h *Harness) admin.Deps {
	return admin.Deps{
		Proposer: admintest.ReleaseLedger{Ledger: h.Ledger}, Viewer: h.Ledger,
		Operator: h.Cluster, Keyring: h.Keyring, Identity: admintest.Identity,
		Region: directory.Region{ID: "us", Name: "United States", URL: "https://us.example.com"},
		Egress: egress.New(egress.Config{AllowLoopback: true, AllowHTTP: true, BeforeConnect: egresstest.AllowLoopbackOnly(t)}),
		NewID:  seal.NewID, Now: h.Ledger.Now, Try: fsm.DryRun, TryStep: fsm.DryRunImportStep, Migrate: fsm.Migrate,
		LocksOut:       oidc.WouldLockOut,
		RejectsSecrets: func(_ context.Context, c *directory.Connection) (newest, all bool) { return h.RejectsSecrets(c) },
	}
}

// AsOperator returns a call made by the operator. The optional path parameters are the organization ID, a resource ID
// and a subresource ID.
func AsOperator(params ...string) api.Call {
	params = append(params, "", "", "")
	return api.Call{
		Caller: api.Caller{Actor: Actor, Authority: api.Operator}, Organization: params[0], ID: params[1], ChildID: params[2],
	}
}

// AsOwner is like AsOperator, but the caller is the organization's owner.
func AsOwner(params ...string) api.Call {
	call := AsOperator(params...)
	call.Caller = api.Caller{Actor: Owner, Authority: api.Owner, Organization: call.Organization}
	return call
}

// Run runs an operation and fails the test if it returns an error. If the input is omitted, the zero value is used.
func Run[In, Out any](t *testing.T, r api.Runner, o api.Operation[In, Out], call api.Call, in ...In) Out {
	t.Helper()
	out, err := api.Run(t.Context(), r, o, call, append(in, *new(In))[0])
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// WantRejected runs an operation, checks that it fails with the given error kind and field, and returns the error
// message.
func WantRejected[In, Out any](
	t *testing.T, r api.Runner, o api.Operation[In, Out], call api.Call, kind directory.Kind, field string, in ...In,
) string {
	t.Helper()
	_, err := api.Run(t.Context(), r, o, call, append(in, *new(In))[0])
	WantError(t, err, kind, field)
	return err.Error()
}

// ForEachPage calls fetch for each page of a list, and stops when fetch returns no next-page token.
func ForEachPage(size int, fetch func(api.Paging) api.NextPage) {
	for p := (api.Paging{PageSize: size}); ; {
		if p.PageToken = fetch(p).NextPageToken; p.PageToken == "" {
			return
		}
	}
}

// WantError fails the test unless err is a *directory.Error with the given kind and field.
func WantError(t *testing.T, err error, kind directory.Kind, field string) {
	t.Helper()
	e, ok := errors.AsType[*directory.Error](err)
	if !ok || e.Kind != kind || e.Field != field {
		t.Fatalf("got error %v, want kind %s for field %q", err, kind, field)
	}
}

// WantExactlyOneSuccess calls the given function from many goroutines at once. It checks that exactly one call succeeds and
// that the others fail with the given error kind and field.
func WantExactlyOneSuccess(t *testing.T, kind directory.Kind, field string, do func(i int) error) {
	t.Helper()
	errs := make([]error, 12)
	var group sync.WaitGroup
	for i := range errs {
		group.Go(func() { errs[i] = do(i) })
	}
	group.Wait()
	won := 0
	for _, err := range errs {
		if err == nil {
			won++
			continue
		}
		WantError(t, err, kind, field)
	}
	if won != 1 {
		t.Fatalf("%d of %d calls succeeded, want 1", won, len(errs))
	}
}

// ParseOrganizationPatch parses JSON into a patch for an organization. It panics if the JSON is invalid.
func ParseOrganizationPatch(text string) (patch api.Patch[api.OrganizationChange]) {
	if err := json.Unmarshal([]byte(text), &patch); err != nil {
		panic(err)
	}
	return patch
}

// NewSettingsPatch returns a patch that sets every setting to its value in s.
func NewSettingsPatch(s api.Settings) api.Patch[api.Settings] {
	s.NewSCIM = cmp.Or(s.NewSCIM, "off")
	patch, err := api.NewPatch[api.Settings](s)
	if err != nil {
		panic(err)
	}
	return patch
}

// NewFullPatch returns a patch that sets every field that appears in the given value's JSON encoding.
func NewFullPatch[T any](in T) api.Patch[T] {
	patch, err := api.NewPatch[T](in)
	if err != nil {
		panic(err)
	}
	return patch
}

// NewConnection returns a valid connection to the issuer.
func NewConnection(issuer *admintest.Issuer) api.NewConnection {
	return api.NewConnection{
		Registration: api.Registration{Issuer: issuer.URL, ClientID: "domicile", Scopes: []string{"groups"}},
		ClientSecret: "hush",
	}
}

// NewConnectionRequest returns a valid request for a connection to the issuer.
func NewConnectionRequest(issuer *admintest.Issuer) api.NewConnectionRequest {
	f := NewConnection(issuer)
	return api.NewConnectionRequest{RequestFields: api.RequestFields{
		Registration: f.Registration, ClientSecret: f.ClientSecret, Domains: []string{"Acme.Example"},
		BreakGlass: []string{"Help@it.acme.example"}, Phone: api.PhonePolicy{MayChange: true},
	}}
}

// StepFunc runs one step of a connection request.
type StepFunc = func(context.Context, api.Runner, api.Call, api.ConnectionRequestStep) (api.ConnectionRequest, error)

func newStepFunc(o api.Operation[api.ConnectionRequestStep, api.ConnectionRequest]) StepFunc {
	return func(ctx context.Context, s api.Runner, call api.Call, in api.ConnectionRequestStep) (api.ConnectionRequest, error) {
		return api.Run(ctx, s, o, call, in)
	}
}
