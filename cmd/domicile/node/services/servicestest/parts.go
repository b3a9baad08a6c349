package servicestest

import (
	"log/slog"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/admin/admintest"
	"domicile/cmd/domicile/node/services"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/internal/egress"
	"domicile/internal/egress/dnstest"
	"domicile/internal/egress/egresstest"
	"domicile/internal/seal"
	"domicile/internal/telemetry"
)

// OperatorToken is the operator token that the test services accept.
const OperatorToken = "dom_us_operator"

// Regions returns two test regions. The services run in the first one. The second is offered to users as an
// alternative.
func Regions() []directory.Region {
	return []directory.Region{
		{ID: "us", Name: "United States", URL: "https://us.example.com", LoginURL: "https://us.example.com/login"},
		{ID: "eu", Name: "European Union", URL: "https://eu.example.com", LoginURL: "https://eu.example.com/login"},
	}
}

// Parts returns the dependencies for one node's services. The services can connect only to loopback addresses. They
// verify domains with the given DNS server and send no email. Tests override fields as needed.
func Parts(t testing.TB, ledger *fsmtest.Ledger, dns *dnstest.Server) services.Parts {
	t.Helper()
	resolver, err := egress.NewResolver(egress.DNSConfig{Servers: []string{dns.Address}})
	if err != nil {
		t.Fatal(err)
	}
	regions := Regions()
	return services.Parts{
		Ledger:   admintest.ReleaseLedger{Ledger: ledger},
		Operator: admintest.NewFakeCluster("us-1", "us-2", "us-3"),
		Keyring:  seal.GenerateKeyring(),
		Identity: admintest.Identity,
		Region:   regions[0],
		Regions:  regions,
		DNS:      resolver,
		Providers: egress.New(egress.Config{
			AllowLoopback: true, AllowHTTP: true, BeforeConnect: egresstest.AllowLoopbackOnly(t),
		}),
		Documents:     egress.New(egress.Config{Resolver: dns.Resolver(), BeforeConnect: egresstest.AllowLoopbackOnly(t)}),
		OperatorToken: func() [32]byte { return seal.HashToken(OperatorToken) },
		Now:           ledger.Now,
		Logger:        slog.New(slog.DiscardHandler),
		Registry:      prometheus.NewRegistry(),
		Tracing:       new(telemetry.Tracing),
	}
}
