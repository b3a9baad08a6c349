package admin_test

import (
	"context"
	"errors"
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

const (
	actor = "operator"
	owner = "user:root"
)

// harness is a console over a real ledger.
type harness struct {
	*admin.Service
	ledger  *fsmtest.Ledger
	crew    *admintest.Crew
	keyring *seal.Keyring
	dns     *dnstest.Server
	refuses func(*directory.Connection) (newest, all bool) // what providers say of our client secrets
}

func newHarness(t *testing.T) *harness {
	t.Helper()
	h := &harness{
		ledger: admintest.NewLedger(t), crew: admintest.NewCrew("us-1", "us-2"), keyring: seal.GenerateKeyring(), dns: dnstest.New(t),
		refuses: func(*directory.Connection) (newest, all bool) { return false, false },
	}
	h.open(t, h.dns)
	return h
}

// open makes a new service, with these resolvers.
func (h *harness) open(t *testing.T, servers ...*dnstest.Server) {
	t.Helper()
	d := deps(t, h)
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

func deps(t testing.TB, h *harness) admin.Deps {
	return admin.Deps{
		Proposer: h.ledger, Viewer: h.ledger, Operator: h.crew, Keyring: h.keyring, Identity: admintest.Identity,
		Region: directory.Region{ID: "us", Name: "United States", URL: "https://us.example.com"},
		Egress: egress.New(egress.Config{AllowLoopback: true, AllowHTTP: true, Last: egresstest.Loopback(t)}),
		NewID:  seal.NewID, Now: h.ledger.Now, Try: fsm.DryRun, LocksOut: oidc.LocksOut,
		Refuses: func(_ context.Context, c *directory.Connection) (newest, all bool) { return h.refuses(c) },
	}
}

// at is where the operator asks something: an organization, what is in it, and what is below that.
func at(place ...string) api.At {
	place = append(place, "", "", "")
	return api.At{Caller: api.Caller{Actor: actor, Authority: api.Operator}, Organization: place[0], ID: place[1], Below: place[2]}
}

// asOwner is at for the organization's owner.
func asOwner(place ...string) api.At {
	there := at(place...)
	there.Caller = api.Caller{Actor: owner, Authority: api.Owner, Organization: there.Organization}
	return there
}

// run has the console do what it must not refuse. What is not sent is zero.
func run[In, Out any](t *testing.T, h *harness, o api.Operation[In, Out], at api.At, in ...In) Out {
	t.Helper()
	out, err := api.Run(t.Context(), h.Service, o, at, append(in, *new(In))[0])
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// refused has the console refuse something, and returns its words.
func refused[In, Out any](
	t *testing.T, h *harness, o api.Operation[In, Out], at api.At, kind directory.Kind, field string, in ...In,
) string {
	t.Helper()
	_, err := api.Run(t.Context(), h.Service, o, at, append(in, *new(In))[0])
	wantError(t, err, kind, field)
	return err.Error()
}

// turn asks for page after page.
func turn(size int, ask func(api.Paging) api.NextPage) {
	for p := (api.Paging{PageSize: size}); ; {
		if p.PageToken = ask(p).NextPageToken; p.PageToken == "" {
			return
		}
	}
}

// organization makes one with this slug.
func (h *harness) organization(t *testing.T, slug string) string {
	t.Helper()
	return run(t, h, api.Do.CreateOrganization, at(), api.NewOrganization{Slug: slug, OrganizationFields: api.OrganizationFields{Name: slug}}).ID
}

// stored returns what the ledger has of an organization.
func (h *harness) stored(org string) *state.Organization {
	o, _ := h.ledger.FSM.View().Organization(directory.OrganizationID(org))
	return o
}

// meanwhile has somebody else do something between the next read and write of a kind.
func (h *harness) meanwhile(kind command.Kind, do func() error) {
	first := true
	h.ledger.Before(func(c command.Command) error {
		if c.Payload.Kind() != kind || !first {
			return nil
		}
		first = false
		return do()
	})
}

// wantError checks kind and field.
func wantError(t *testing.T, err error, kind directory.Kind, field string) {
	t.Helper()
	e, ok := errors.AsType[*directory.Error](err)
	if !ok || e.Kind != kind || e.Field != field {
		t.Fatalf("error is %v, want %s about %q", err, kind, field)
	}
}

func TestNew_refusesMissingParts(t *testing.T) {
	whole := deps(t, &harness{ledger: admintest.NewLedger(t), crew: admintest.NewCrew("us-1"), keyring: seal.GenerateKeyring()})
	for name, spoil := range map[string]func(*admin.Deps){
		"no proposer":    func(d *admin.Deps) { d.Proposer = nil },
		"no operator":    func(d *admin.Deps) { d.Operator = nil },
		"no key ring":    func(d *admin.Deps) { d.Keyring = nil },
		"no cluster":     func(d *admin.Deps) { d.Identity.Cluster = "" },
		"another region": func(d *admin.Deps) { d.Region.ID = "eu" },
		"no clock":       func(d *admin.Deps) { d.Now = nil },
	} {
		t.Run(name, func(t *testing.T) {
			d := whole
			spoil(&d)
			if _, err := admin.New(d); err == nil {
				t.Fatal("it was accepted")
			}
		})
	}
}
