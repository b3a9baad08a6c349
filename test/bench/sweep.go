package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// sweepRow is the name of the sweep, which shows the requests whose cost grows with data that they do not touch.
const sweepRow = "sweep"

// sweepFactor is how many times as much data the large region has as the small one.
const sweepFactor = 10

// A sweepRequest is one row of the sweep. Its path and body can have placeholders; see sweepRegion.values.
type sweepRequest struct {
	name               string // the same in every region
	method, path, body string
	problem            string // why the request cannot be sent, if it cannot
}

// A sweepCycle is a series of requests that can be repeated, because it leaves the region about as it was. A read is a cycle of its own.
type sweepCycle struct {
	requests []sweepRequest
	isFinal  bool // it cannot be repeated, so it runs once, after all others
}

func (c sweepCycle) name() string { return c.requests[0].name }

func (c sweepCycle) isRead() bool { return len(c.requests) == 1 && c.requests[0].method == "GET" }

// sweepCost is what a request has cost in one region.
type sweepCost struct {
	millis  []float64 // the node's CPU time in each round
	bytes   int       // of the last response
	repeats int       // how often a round sends the request; 0 before the first round
	problem string    // why the request is not measured, if it is not
}

// sweepPair holds the small and the large region of one release.
type sweepPair struct{ small, large *sweepRegion }

func measureSweep(ctx context.Context, w io.Writer, s settings, dir string) error {
	releases, err := findReleases(ctx, s, dir)
	if err != nil {
		return err
	}
	host, err := startModelHost(ctx, s, dir)
	if err != nil {
		return err
	}
	defer host.close()
	var pairs []sweepPair
	for _, r := range releases {
		var both [2]*sweepRegion
		for i, users := range []int{s.sweepUsers, s.sweepUsers * sweepFactor} {
			if both[i], err = startSweepRegion(ctx, host, r, users); both[i] != nil {
				defer both[i].Close()
			}
			if err != nil {
				return fmt.Errorf("%ssweep with %d users: %w", r.label, users, err)
			}
		}
		pairs = append(pairs, sweepPair{both[0], both[1]})
	}
	var calming sync.WaitGroup
	errs := make([]error, 2*len(pairs))
	for i, pair := range pairs {
		calming.Go(func() { errs[2*i] = pair.small.awaitCalm(ctx) })
		calming.Go(func() { errs[2*i+1] = pair.large.awaitCalm(ctx) })
	}
	calming.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if err := runSweep(ctx, pairs, s.rounds); err != nil {
		return err
	}
	var results []sweepResults
	for _, pair := range pairs {
		results = append(results, pair.results())
	}
	fmt.Fprintf(w, "\nSweep: CPU time of one node in ms, with %d and with %d users in the main organization, and the size of the response\n",
		s.sweepUsers, s.sweepUsers*sweepFactor)
	return printSweep(w, results)
}

func (p sweepPair) results() sweepResults { return sweepResults{p.small.costs, p.large.costs} }

// runSweep measures the reads before any write has changed the data. Reads that met a conflict get a second chance at the end,
// because some need a state that only the final writes create.
func runSweep(ctx context.Context, pairs []sweepPair, rounds int) error {
	var regions []*sweepRegion
	for _, pair := range pairs {
		regions = append(regions, pair.small, pair.large)
	}
	var names []string
	for _, r := range regions {
		for _, cycle := range r.cycles {
			if !slices.Contains(names, cycle.name()) {
				names = append(names, cycle.name())
			}
		}
	}
	runPhase := func(phase string, rounds int, includes func(sweepCycle) bool) {
		for round := range rounds {
			for _, name := range names {
				for _, pair := range pairs {
					// The second half of the rounds is only for results that could change the verdict.
					pair.run(name, func(c sweepCycle) bool {
						return ctx.Err() == nil && includes(c) && (round < (rounds+1)/2 || slices.ContainsFunc(c.requests, pair.results().couldCount))
					})
				}
			}
			fmt.Fprintf(os.Stderr, "sweep: %s, round %d of %d done\n", phase, round+1, rounds)
		}
	}
	runPhase("reads", rounds, sweepCycle.isRead)
	runPhase("writes", rounds, func(c sweepCycle) bool { return !c.isRead() && !c.isFinal })
	runPhase("final writes", 1, func(c sweepCycle) bool { return c.isFinal })
	refused := map[string]bool{}
	for _, r := range regions {
		for _, c := range r.cycles {
			if cost := r.costs[c.name()]; c.isRead() && cost != nil && strings.HasPrefix(cost.problem, "status 409") {
				refused[c.name()] = true
				delete(r.costs, c.name())
			}
		}
	}
	runPhase("refused reads", rounds, func(c sweepCycle) bool { return refused[c.name()] })
	return ctx.Err()
}

// run runs the named cycle in those of the regions that have it, if it is wanted. It asks for both before either has a new result.
func (p sweepPair) run(name string, isWanted func(sweepCycle) bool) {
	var runs []func()
	for _, r := range []*sweepRegion{p.small, p.large} {
		if i := slices.IndexFunc(r.cycles, func(c sweepCycle) bool { return c.name() == name }); i >= 0 && isWanted(r.cycles[i]) {
			runs = append(runs, func() { r.run(r.cycles[i]) })
		}
	}
	for _, run := range runs {
		run()
	}
}

const (
	// minBatchTime is the CPU time up to which a cheap read is repeated within a round.
	minBatchTime = 5 * time.Millisecond
	maxRepeats   = 20
	// maxWarmUpTime is the CPU time above which the first run of a read counts, because what a node prepares for it no longer matters.
	maxWarmUpTime = 100 * time.Millisecond
)

// run sends the requests of a cycle, and records their costs. After a failure, the rest of the cycle is not measured.
func (r *sweepRegion) run(cycle sweepCycle) {
	r.beginCycle()
	failed := ""
	for _, request := range cycle.requests {
		if r.costs[request.name] == nil {
			r.costs[request.name] = &sweepCost{problem: request.problem}
		}
		cost := r.costs[request.name]
		if cost.problem == "" && failed != "" {
			cost.problem = "it follows " + failed
		}
		if cost.problem == "" {
			if err := r.measure(request, cost, cycle.isRead()); err != nil {
				cost.problem = err.Error()
			}
		}
		if cost.problem != "" && failed == "" {
			failed = request.name
		}
	}
}

// measure adds one round to the cost of a request.
func (r *sweepRegion) measure(request sweepRequest, cost *sweepCost, isRead bool) error {
	isWarmUp := isRead && cost.repeats == 0
	cost.repeats = max(cost.repeats, 1)
	var body []byte
	used, err := r.timeCPU(func() (err error) {
		for i := 0; i < cost.repeats && err == nil; i++ {
			body, err = r.send(request)
		}
		return err
	})
	if err != nil {
		return err
	}
	if isWarmUp && used < maxWarmUpTime {
		cost.repeats = min(int(minBatchTime/max(used, 1))+1, maxRepeats)
		return r.measure(request, cost, isRead)
	}
	cost.millis, cost.bytes = append(cost.millis, used.Seconds()*1000/float64(cost.repeats)), len(body)
	if !isRead {
		r.rememberResponse(body)
	}
	return nil
}

// timeCPU returns the node's CPU time for some requests. The kernel adds the time of a running thread only at its next tick, so the
// clock is read after the node has had time to fall asleep.
func (r *sweepRegion) timeCPU(send func() error) (time.Duration, error) {
	clock := newCPUTimer(r.pids)
	before := clock()
	err := send()
	time.Sleep(time.Millisecond)
	return clock() - before, err
}
