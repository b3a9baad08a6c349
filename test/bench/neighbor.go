package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// The noisy neighbor cases measure a small organization's latency while another organization sends as many requests as
// it can. Reads and writes are measured separately, each with a few clients. The noisy organization has a fixed number
// of clients, which retry immediately when rate limited.
const (
	noisyClients    = 64
	neighborClients = 4
	neighborPause   = 20 * time.Millisecond // pause between the small organization's requests; keeps it under its rate limit
	neighborUsers   = 200
	bystanderPause  = 2 * time.Millisecond // leaves CPU time for the operation being measured
	unlimited       = -1
	defaultLimit    = 0 // selects the default rate limit
)

var neighborCases = []struct {
	name  string
	noisy int
	rate  int // value of the request_rate setting
	work  workload
}{
	{"neighbour get, alone", 0, unlimited, (*benchmarkTarget).newGetClients},
	{"neighbour get, limits", noisyClients, defaultLimit, (*benchmarkTarget).newGetClients},
	{"neighbour get, no limits", noisyClients, unlimited, (*benchmarkTarget).newGetClients},
	{"neighbour create, alone", 0, unlimited, (*benchmarkTarget).newCreateUserClients},
	{"neighbour create, limits", noisyClients, defaultLimit, (*benchmarkTarget).newCreateUserClients},
	{"neighbour create, no limits", noisyClients, unlimited, (*benchmarkTarget).newCreateUserClients},
}

// createNeighborOrganization creates a second, small organization for the benchmarks that need a neighbor. All other
// benchmarks use only the main organization.
func (p *benchmarkTarget) createNeighborOrganization(ctx context.Context) (quiet *benchmarkTarget, err error) {
	quiet = &benchmarkTarget{Region: p.Region}
	if quiet.org, err = p.NewOrganization(ctx, p.Nodes[0], "neighbour", "", "neighbour.example"); err != nil {
		return nil, err
	}
	if quiet.users, err = quiet.createUsers(neighborUsers); err != nil {
		return nil, fmt.Errorf("populate the neighbor organization: %w", err)
	}
	return quiet, nil
}

// newNoisyNeighborCases creates the small organization and returns the noisy neighbor cases.
func (p *benchmarkTarget) newNoisyNeighborCases(ctx context.Context) ([]benchCase, error) {
	quiet, err := p.createNeighborOrganization(ctx)
	if err != nil {
		return nil, err
	}
	var cases []benchCase
	for _, n := range neighborCases {
		cases = append(cases, benchCase{n.name, p, func(_ int, d time.Duration) sample {
			if err := p.setRateLimit(ctx, n.rate); err != nil {
				return sample{err: err}
			}
			stopNoise := p.startBackgroundLoad(n.noisy)
			s := runPacedClients(n.work(quiet, neighborClients), d, neighborPause, zeroCPUTime)
			stopNoise()
			if err := p.setRateLimit(ctx, unlimited); err != nil {
				return sample{err: err}
			}
			return s
		}})
	}
	return cases, nil
}

// setRateLimit sets how many requests per second a node accepts from one organization, and waits until all nodes have
// applied the setting.
func (p *benchmarkTarget) setRateLimit(ctx context.Context, rate int) error {
	settings := map[string]any{"new_scim": "active", "request_rate": rate}
	if err := p.CallAdmin(ctx, p.Nodes[0], http.MethodPut, "/settings", settings, nil); err != nil {
		return err
	}
	for _, node := range p.Nodes { // reading from a node forces it to catch up with the leader
		if err := p.CallAdmin(ctx, node, http.MethodGet, "/organizations/"+p.org.ID, nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// startBackgroundLoad starts clients that alternate between creating and reading users as fast as they can. They ignore the
// responses.
func (p *benchmarkTarget) startBackgroundLoad(count int) (stop func()) {
	var done atomic.Bool
	var wg sync.WaitGroup
	for i := range count {
		wg.Go(func() {
			c := &conn{address: p.nodeAddress(i)}
			for !done.Load() {
				name := fmt.Sprintf("noise%09d", p.unique.Add(1))
				_, _, _ = c.do(formatRequest(http.MethodPost, c.address, p.scimPath("/Users"), p.org.Token, userDocument(name)))
				_, _, _ = c.do(formatRequest(http.MethodGet, c.address, p.scimPath("/Users/"+p.users[i%len(p.users)]),
					p.org.Token, nil))
			}
		})
	}
	return func() {
		done.Store(true)
		wg.Wait()
	}
}

// bystanders are clients that show how a benchmark affects a second organization. There is one client per node, and
// each alternates between reads and writes.
type bystanders []client

// waitResult holds the longest time that a bystander waited for a response.
type waitResult struct {
	worst time.Duration
	err   error
}

func (p *benchmarkTarget) newBystanders(ctx context.Context) (bystanders, error) {
	quiet, err := p.createNeighborOrganization(ctx)
	if err != nil {
		return nil, err
	}
	reads := quiet.newGetClients(len(p.Nodes))
	writes := quiet.newCreateUserClients(len(p.Nodes))
	all := make(bystanders, len(p.Nodes))
	for i := range all {
		wrote := false
		all[i] = func() error {
			wrote = !wrote
			if wrote {
				return writes[i]()
			}
			return reads[i]()
		}
	}
	return all, nil
}

// retryWhileBusy retries a request after a 503 response, as an identity provider would. Without the retry, a stall of
// more than five seconds would end the run instead of counting as waiting time.
func retryWhileBusy(request client) error {
	const timeout = time.Minute
	for began := time.Now(); ; time.Sleep(bystanderPause) {
		if err := request(); !errors.Is(err, errBusy) || time.Since(began) > timeout {
			return err
		}
	}
}

// measureWaitDuring calls the given function while the bystanders send requests. It waits for their pending requests before it
// returns.
func (b bystanders) measureWaitDuring(work func()) waitResult {
	var done atomic.Bool
	var running sync.WaitGroup
	waits := make([]waitResult, len(b))
	for i, request := range b {
		running.Go(func() {
			for !done.Load() && waits[i].err == nil {
				began := time.Now()
				waits[i].err = retryWhileBusy(request)
				waits[i].worst = max(waits[i].worst, time.Since(began))
				time.Sleep(bystanderPause)
			}
		})
	}
	work()
	done.Store(true)
	running.Wait()
	all := waitResult{}
	for _, one := range waits {
		all = waitResult{max(all.worst, one.worst), errors.Join(all.err, one.err)}
	}
	return all
}
