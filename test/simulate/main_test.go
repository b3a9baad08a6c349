package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"sync"
	"testing"
	"time"

	"domicile/internal/seal"
	"domicile/scim/simulate"
	"domicile/test/region"
	"domicile/test/tier"
)

// binary is built once for all tests.
var binary string

func TestMain(m *testing.M) { os.Exit(region.BuildAndRunTests(m, &binary)) }

func startRegion(t *testing.T) *region.Region {
	t.Helper()
	return region.New(t, region.Options{Binary: binary})
}

// A fixture is the node and organization that one simulation runs against.
type fixture struct {
	node         *region.Node
	organization region.Organization
}

func newFixture(t *testing.T, r *region.Region, slug string) fixture {
	t.Helper()
	followers, err := r.FindFollowers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	o, err := r.NewOrganization(t.Context(), followers[0], slug, "interop")
	if err != nil {
		t.Fatal(err)
	}
	return fixture{followers[0], o}
}

func (f fixture) config(d simulate.Dialect, users, groups int) simulate.Config {
	return simulate.Config{
		Dialect: d, Base: f.organization.SCIMBaseURL(f.node), Token: seal.NewSecret(f.organization.Token),
		Users: users, Groups: groups, Cycles: 2, Seed: 1, Concurrency: 8,
	}
}

func runSimulation(t *testing.T, c simulate.Config) *simulate.Report {
	t.Helper()
	report, err := simulate.Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func requireNoDifferences(t *testing.T, r *simulate.Report) {
	t.Helper()
	for i, d := range r.Differences {
		if i < 20 {
			t.Errorf("%s: %s %s", d.Kind, d.Object, d.Detail)
		}
	}
	if !r.Equal {
		t.Errorf("%d differences", len(r.Differences))
	}
}

// A subtestGroup runs several subtests at once, so that their writes share log entries and disk flushes. t.Parallel
// would run only one for each core.
type subtestGroup struct {
	sync.WaitGroup
	t     *testing.T
	slots chan struct{}
}

func newSubtestGroup(t *testing.T) *subtestGroup {
	return &subtestGroup{t: t, slots: make(chan struct{}, 4)}
}

func (g *subtestGroup) run(name string, test func(*testing.T)) {
	g.slots <- struct{}{}
	g.Go(func() {
		defer func() { <-g.slots }()
		g.t.Run(name, test)
	})
}

// Provisioning a small directory must succeed even if the leader is killed twice along the way.
func TestSimulate_survivesLeaderFailure(t *testing.T) {
	t.Parallel()
	r := startRegion(t)
	s := settings{users: 200, groups: 20, cycles: 2, kills: 2, seed: 1, concurrency: 8, rate: 250}
	for _, name := range []string{"entra", "okta", "authentik"} {
		t.Run(name, func(t *testing.T) {
			d, _ := simulate.FindDialect(name)
			result, err := s.runDialect(t.Context(), r, d)
			if err != nil {
				t.Fatal(err)
			}
			requireNoDifferences(t, result.report)
			if len(result.kills) != s.kills {
				t.Errorf("the leader was killed %d times", len(result.kills))
			}
		})
	}
}

// For every dialect, the server's data exactly matches the directory that was written, and cleanup deletes all of that
// data.
func TestSimulate_succeedsForEveryDialect(t *testing.T) {
	t.Parallel()
	r, group := startRegion(t), newSubtestGroup(t)
	defer group.Wait()
	for _, d := range simulate.Dialects() {
		group.run(d.Name, func(t *testing.T) {
			f := newFixture(t, r, d.Name)
			scale := tier.Count(1, 4)
			c := f.config(d, 50*scale, 4+4*scale)
			report := runSimulation(t, c)
			requireNoDifferences(t, report)
			if report.Users < c.Users || d.SupportsGroups() && (report.Groups < c.Groups*3/4 || report.Memberships < 15*scale) ||
				report.Retries > 0 {
				t.Errorf("%d users, %d groups, %d memberships, %d retries", report.Users, report.Groups,
					report.Memberships, report.Retries)
			}
			c.CleanUp = true
			c.Users = 20
			c.Groups = 2
			c.Cycles = 1 // the second run finds and deletes the first run's resources
			requireNoDifferences(t, runSimulation(t, c))
			for _, path := range []string{"/Users", "/Groups"} {
				if n := countResources(t, r, f, path); n != 0 {
					t.Errorf("%d resources are left in %s", n, path)
				}
			}
		})
	}
}

// No data may be lost or duplicated if the network drops responses to requests that the server has already processed,
// or injects rate limit and gateway errors. Each simulated identity provider recovers as the real one would.
func TestSimulate_survivesUnreliableNetwork(t *testing.T) {
	t.Parallel()
	r, group := startRegion(t), newSubtestGroup(t)
	defer group.Wait()
	for _, d := range simulate.Dialects() {
		group.run(d.Name, func(t *testing.T) {
			f := newFixture(t, r, d.Name)
			c := f.config(d, 60, 8)
			c.Base = startProxy(t, r, f, simulateUnreliableNetwork())
			c.MaxWait = 20 * time.Millisecond
			report := runSimulation(t, c)
			requireNoDifferences(t, report)
			if report.Retries == 0 {
				t.Error("no request was retried")
			}
		})
	}
}

// The simulation detects a server whose data does not match what its responses claim.
func TestSimulate_detectsServerDefects(t *testing.T) {
	t.Parallel()
	r, group := startRegion(t), newSubtestGroup(t)
	defer group.Wait()
	for i, defect := range serverDefects() {
		group.run(defect.name, func(t *testing.T) {
			d, ok := simulate.FindDialect(defect.dialect)
			if !ok {
				t.Fatal("no dialect", defect.dialect)
			}
			f := newFixture(t, r, fmt.Sprintf("defect-%d", i))
			c := f.config(d, 40, 6)
			c.Base = startProxy(t, r, f, defect.intercept)
			c.MaxWait = 20 * time.Millisecond
			report := runSimulation(t, c)
			if report.Equal || report.CountDifferences(defect.kind) == 0 {
				t.Errorf("equal: %t; no difference of kind %q among %v", report.Equal, defect.kind, report.Differences)
			}
		})
	}
}

// countResources returns the totalResults of a SCIM list.
func countResources(t *testing.T, r *region.Region, f fixture, path string) int {
	t.Helper()
	url := f.organization.SCIMBaseURL(f.node) + path + "?count=0"
	status, raw, err := region.SendJSONRequest(t.Context(), r.Client, http.MethodGet, url, f.organization.Token, "", nil)
	if err != nil || status != http.StatusOK {
		t.Fatal(status, string(raw), err)
	}
	var list struct{ TotalResults int }
	if err := json.Unmarshal(raw, &list); err != nil {
		t.Fatal(err)
	}
	return list.TotalResults
}
