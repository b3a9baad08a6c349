package console_test

import (
	"fmt"
	"net/http"
	"runtime"
	"syscall"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/test/product/regiontest"
)

// benchmarkPages reports the CPU time of each page, including the client's. Unlike wall time, it is barely affected by other load.
func benchmarkPages(b *testing.B, env *regiontest.AdminEnv, root string, pages ...string) {
	cpuMillis := func() float64 {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			b.Fatal(err)
		}
		return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e6
	}
	operator := env.SignInAsOperator()
	for _, page := range pages {
		b.Run(page, func(b *testing.B) {
			open := func() {
				if got := env.Do(regiontest.AdminRequest{Method: "GET", Path: root + page, LinkCookie: operator}); got.Status != http.StatusOK {
					b.Fatalf("status %d: %s", got.Status, regiontest.MainText(got))
				}
			}
			open() // The first request prepares the template.
			runtime.GC()
			before := cpuMillis()
			for b.Loop() {
				open()
			}
			b.ReportMetric((cpuMillis()-before)/float64(b.N), "cpu-ms/op")
		})
	}
}

// BenchmarkLargeOrganization sorts and searches 100,000 users and 5,000 groups, each of which is also a team. A tenth of the users
// are named Zoë, so a search for them has many matches that are all at the end of the list.
func BenchmarkLargeOrganization(b *testing.B) {
	f := regiontest.NewAdminEnv(b).NewOrgFixture("acme")
	given := []string{"Anna", "Ben", "Chloé", "David", "Emma", "Farid", "Grace", "Jürgen", "Mei", "Zoë"}
	family := []string{"Müller", "Smith", "García", "Chen", "Novak", "Okafor", "Rossi"}
	f.Env.Ledger.MustApplyMany(f.ID, 100_000, func(i int) command.Payload {
		address := fmt.Sprintf("u%06d@acme.example", i)
		fields := regiontest.NewUserFields(address, true, address)
		fields.DisplayName = given[i%len(given)] + " " + family[i%len(family)]
		return &command.CreateUser{ID: directory.ResourceID(seal.NewID()), Source: directory.SourceSCIM, UserFields: fields}
	})
	f.Env.Ledger.MustApplyMany(f.ID, 5000, func(i int) command.Payload {
		name := fmt.Sprint("department ", i)
		return &command.CreateGroup{
			ID: directory.ResourceID(seal.NewID()), Source: directory.SourceSCIM,
			GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: name},
		}
	})
	benchmarkPages(b, f.Env, "/console/acme/", "people", "people?order=-name", "people?search=u054321", "people?search=zoe",
		"people?order=-name&search=zoe+muller",
		"people?order=-name&status=deactivated", "groups?order=-name", "teams?order=-name",
		"search?search=e", "search?search=zoe", "search?search=zoe+muller", "search?search=u054321", "search?search=anna+ben", "events?type=connection")
}

// BenchmarkManyOrganizations lists 20,000 organizations. One in four has refused a sign-in today, so its log must be read, and one
// in a thousand is failing.
func BenchmarkManyOrganizations(b *testing.B) {
	env := regiontest.NewAdminEnv(b)
	for i := range 20_000 {
		id, slug := directory.OrganizationID(seal.NewID()), fmt.Sprint("customer-", i)
		payloads := []command.Payload{
			&command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: slug, Name: "Société " + slug}},
			&command.PutConnection{
				ID: directory.ConnectionID(id), Issuer: "https://idp.example/" + slug, ClientID: "client", Enabled: true,
				ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
			},
		}
		refusal := directory.SignIn{At: 1 << 62, Method: directory.SignInProvider, Reason: "deactivated", Connection: directory.ConnectionID(id)}
		if i%1000 == 0 {
			refusal.Reason = "client_secret_expired"
		}
		if i%4 == 0 {
			payloads = append(payloads, &command.RecordRefusals{Rows: []directory.SignIn{refusal}})
		}
		env.Ledger.MustApplyMany(id, len(payloads), func(i int) command.Payload { return payloads[i] })
	}
	benchmarkPages(b, env, "/region/", "organizations", "organizations?order=-users", "organizations?order=-last_sync",
		"organizations?needs_attention=true", "failing", "search?search=societe", "search?search=1a2b3c4d", "search?search=ann@acme.example")
}
