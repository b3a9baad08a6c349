package simulate

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"domicile/internal/seal"
)

// Config configures a run. Dialect, Base and Token are required, and Users must be at least 1.
type Config struct {
	Dialect Dialect
	Base    string // SCIM base URL, to which /Users is appended
	Token   seal.Secret

	Users, Groups int    // size of the directory in the initial cycle; Groups is ignored if the dialect has no groups
	Cycles        int    // number of incremental cycles after the initial one
	Seed          uint64 // determines the directory and its changes

	Concurrency int           // maximum requests in flight; 0 uses the dialect's default
	Rate        float64       // maximum requests per second; 0 means no limit
	MaxWait     time.Duration // maximum retry delay (real IdPs may wait for hours); 0 means 15 s
	CleanUp     bool          // delete the generated users and groups at the end
	Client      *http.Client  // if nil, a client that does not follow redirects is used
	Progress    func(Progress)
}

// Progress reports how much of a phase is complete. It is passed to the Config.Progress callback, which may be called
// from different goroutines but never concurrently.
type Progress struct {
	Phase       string
	Done, Total int
}

// session holds the state of one run.
type session struct {
	Config
	plan     rosterPlan
	client   *scimClient
	findings differenceCollector
	report   *Report

	roster                 Roster
	people                 []knownUser // indexed by Person.Key
	teams                  []knownTeam // indexed by Team.Key
	batchSize              int         // members per group update request
	connected, incremental bool        // whether the connection test and the initial cycle, respectively, have finished
}

// knownUser is what the IdP knows about a user on the server. Only one task uses it at a time.
type knownUser struct {
	id           string
	values       attrValues
	confirmed    bool   // the server has acknowledged the last write, and no other write is pending
	maybeCreated bool   // a create request ended without a definitive response
	deletedID    string // the deleted user's ID, kept in case the person is re-created
}

// knownTeam is what the IdP knows about a group on the server.
type knownTeam struct {
	id, name     string
	members      map[int]bool
	confirmed    bool
	maybeCreated bool
}

const defaultMaxWait = 15 * time.Second

// Run provisions the generated directory, changes it in each cycle, and compares the server's data with the expected
// state. The returned report is never nil, and may list differences even if the error is nil.
//
// Run returns an error only if it could not finish, for example because of a wrong URL, a rejected token or a canceled
// context.
func Run(ctx context.Context, c Config) (*Report, error) {
	s, err := newSession(c)
	if err != nil {
		return &Report{}, err
	}
	start := time.Now()
	err = s.run(ctx)
	s.report.Duration = time.Since(start)
	s.client.stats.fillReport(s.report)
	s.report.RequestsPerSecond = float64(s.report.Requests) / s.report.Duration.Seconds()
	s.report.Differences = s.findings.sorted()
	s.report.Equal = err == nil && len(s.report.Differences) == 0
	return s.report, err
}

func newSession(c Config) (*session, error) {
	base, err := url.Parse(c.Base)
	if err != nil || base.Host == "" || base.Scheme != "https" && base.Scheme != "http" {
		return nil, errors.New("the base URL must look like https://us.example.com/scim/v2/ID")
	}
	if c.Users < 1 || c.Groups < 0 || c.Cycles < 0 || c.Rate < 0 || c.Concurrency < 0 {
		return nil, errors.New("users must be at least 1; groups, cycles, rate and concurrency cannot be negative")
	}
	if c.Dialect.connectionTest == nil {
		return nil, errors.New("a dialect is required")
	}
	if !c.Dialect.SupportsGroups() {
		c.Groups = 0
	}
	if c.Concurrency == 0 {
		c.Concurrency = c.Dialect.Concurrency
	}
	if c.MaxWait == 0 {
		c.MaxWait = defaultMaxWait
	}
	if c.Client == nil {
		c.Client = newHTTPClient(c.Concurrency)
	}
	if c.Progress == nil {
		c.Progress = func(Progress) {}
	}
	name := fmt.Sprintf("%s-%d", c.Dialect.Name, c.Seed)
	// Drop any query string that was pasted with the URL, such as Entra's feature flag.
	c.Base = strings.TrimRight(strings.TrimSuffix(c.Base, "?"+base.RawQuery), "/")
	return &session{
		Config: c,
		plan: rosterPlan{
			seed: c.Seed, people: c.Users, teams: c.Groups, domain: name + ".simulated.example", groupSuffix: "(" + name + ")",
			externalID: c.Dialect.users.externalID, deletes: !c.Dialect.users.neverDeletes, clears: c.Dialect.users.clears,
		},
		client: &scimClient{
			httpBehavior: c.Dialect.httpBehavior,
			base:         c.Base,
			token:        c.Token,
			httpClient:   c.Client,
			slots:        make(chan struct{}, c.Concurrency),
			limiter:      newRateLimiter(c.Rate),
			maxWait:      c.MaxWait,
			stats:        &requestStats{counts: make(map[countKey]int)},
		},
		report: &Report{Dialect: c.Dialect.Name, Base: c.Base, Seed: c.Seed, Cycles: c.Cycles},
	}, nil
}

// newHTTPClient returns a client with enough idle connections for the given concurrency. It does not follow redirects,
// so that the token is never sent to another host.
func newHTTPClient(concurrency int) *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConns = concurrency + 1
	transport.MaxIdleConnsPerHost = concurrency + 1
	return &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

func (s *session) run(ctx context.Context) error {
	if err := s.testConnection(ctx); err != nil {
		return fmt.Errorf("test connection: %w", err)
	}
	s.connected = true
	if err := s.deleteSimulatedResources(ctx, "left from before"); err != nil {
		return err
	}
	s.roster = s.plan.initialRoster()
	if err := s.runCycle(ctx, "initial"); err != nil {
		return err
	}
	s.incremental = true
	for n := range s.Cycles {
		s.roster = s.plan.nextRoster(s.roster, n+1)
		if err := s.runCycle(ctx, fmt.Sprintf("cycle %d", n+1)); err != nil {
			return err
		}
	}
	if err := s.verify(ctx); err != nil {
		return err
	}
	if !s.CleanUp {
		return nil
	}
	s.report.CleanedUp = true
	return s.deleteSimulatedResources(ctx, "clean up")
}

// runCycle syncs the server with the roster in this order: users, managers, deletions, groups and memberships. Managers
// are set in a separate pass, because all users need IDs first.
func (s *session) runCycle(ctx context.Context, name string) error {
	s.people = append(s.people, make([]knownUser, len(s.roster.People)-len(s.people))...)
	s.teams = append(s.teams, make([]knownTeam, len(s.roster.Teams)-len(s.teams))...)
	steps := []struct {
		name  string
		tasks func() []task
	}{
		{"survey", s.buildListingTasks},
		{"users", func() []task { return s.buildUserTasks(false) }},
		{"managers", func() []task { return s.buildUserTasks(true) }},
		{"deletions", s.buildDeletionTasks},
		{"groups", s.buildGroupTasks},
		{"memberships", s.buildMembershipTasks},
	}
	for _, step := range steps {
		if err := s.runPhase(ctx, name+": "+step.name, step.tasks()); err != nil {
			return err
		}
	}
	return nil
}
