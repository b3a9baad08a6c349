package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// harness runs two regions. Faults are injected into the target region, and the other region must not be affected.
type harness struct {
	settings
	network  *network
	packets  *packetCapture
	rng      *rand.Rand
	target   *testCluster
	other    *testCluster
	stopLoad context.CancelFunc
}

// bystanders is the number of writers, and also the number of readers, in the region that has no faults.
const bystanders = 3

// startHarness starts both regions and their clients.
func startHarness(ctx context.Context, s settings) (*harness, error) {
	n, err := setUpNetwork(s.dir)
	if err != nil {
		return nil, err
	}
	h := &harness{settings: s, network: n, rng: newRand(s.seed, "strikes", 0)}
	if h.packets, err = startCapture(); err != nil {
		return nil, err
	}
	if h.target, err = startCluster(ctx, n, s, "us", "us"); err != nil {
		return nil, err
	}
	if h.other, err = startCluster(ctx, n, s, "eu", "eu"); err != nil {
		return nil, errors.Join(err, h.target.region.Close())
	}
	loadCtx, stop := context.WithCancel(ctx)
	h.stopLoad = stop
	err = errors.Join(h.target.setUp(loadCtx), h.other.setUp(loadCtx))
	if err == nil {
		err = errors.Join(
			h.target.startClients(loadCtx, s.writers, s.readers, s.think, s.seed),
			h.other.startClients(loadCtx, bystanders, bystanders, 20*time.Millisecond, s.seed),
		)
	}
	if err == nil {
		err = errors.Join(h.target.startConsumers(loadCtx, s.seed), h.other.startConsumers(loadCtx, s.seed),
			h.target.startPostgresMirror(ctx, s))
	}
	if err != nil {
		return nil, errors.Join(err, h.close())
	}
	return h, nil
}

// startExtraCluster starts an additional cluster in the target region.
func (h *harness) startExtraCluster(ctx context.Context) (*testCluster, error) {
	return startCluster(ctx, h.network, h.settings, h.target.region.ID, fmt.Sprint("cluster", h.network.links))
}

func (h *harness) close() error {
	h.stopLoad()
	return errors.Join(h.target.close(), h.other.close(), h.packets.socket.Close(), unmountNodeDisks(h.target.nodes))
}

// reportRow is one line of the report. It holds the results for one kind of fault.
type reportRow struct {
	name       string
	goal       goal
	limit      time.Duration
	trials     int
	gaps       []time.Duration // each trial's longest gap between acknowledged writes while measurement was active
	overallGap time.Duration   // longest gap in any trial, including restarts
	stats      *stats
	err        error // set if the fault could not be injected or the region did not recover
}

// failures returns the reasons why the row failed, if any.
func (r *reportRow) failures() []string {
	var all []string
	if r.err != nil {
		all = append(all, r.err.Error())
	}
	if r.stats.violations > 0 {
		all = append(all, fmt.Sprintf("%d violations", r.stats.violations))
	}
	if r.overallGap > r.limit {
		all = append(all, fmt.Sprintf("gap of %s exceeds the limit of %s", r.overallGap.Round(time.Millisecond), r.limit))
	}
	return all
}

func (r *reportRow) medianGap() time.Duration {
	if len(r.gaps) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(r.gaps))
	return sorted[len(sorted)/2]
}

func (r *reportRow) worstGap() time.Duration {
	if len(r.gaps) == 0 {
		return 0
	}
	return slices.Max(r.gaps)
}

// runFaults runs each selected fault injector. It stops early if the region does not
// recover, because the remaining runs would fail for the same reason.
func (h *harness) runFaults(ctx context.Context) []reportRow {
	var rows []reportRow
	for _, n := range allFaultInjectors(h.kills) {
		if !h.only.MatchString(n.name) {
			continue
		}
		if h.short {
			n.trials = n.short
		}
		rows = append(rows, h.runFaultTrials(ctx, n))
		printProgress(&rows[len(rows)-1])
		if err := h.target.awaitHealthy(ctx); err != nil || ctx.Err() != nil {
			break
		}
	}
	return rows
}

// runFaultTrials runs the trials of one fault injector and then audits the region.
func (h *harness) runFaultTrials(ctx context.Context, n faultInjector) reportRow {
	r := reportRow{name: n.name, goal: n.goal, limit: n.limit}
	if n.prepare != nil {
		r.err = n.prepare(ctx, h)
	}
	var trials []*trial
	for len(trials) < n.trials && r.err == nil {
		t := &trial{cluster: h.target, rng: h.rng, startExtraCluster: h.startExtraCluster}
		trials = append(trials, t)
		r.err = h.runTrial(ctx, n, t)
	}
	if ctx.Err() == nil {
		h.target.audit(ctx)
	}
	r.stats = h.target.recorder.takeStats()
	for _, t := range trials {
		if len(t.measured) == 0 {
			continue
		}
		r.trials++
		worst := time.Duration(0)
		for _, m := range t.measured {
			worst = max(worst, longestGap(r.stats.acks, m, n.allNodes))
		}
		r.gaps = append(r.gaps, worst)
		r.overallGap = max(r.overallGap, longestGap(r.stats.acks, span{t.measured[0].from, t.ended}, n.allNodes))
	}
	return r
}

// runTrial waits until the region is healthy, injects the fault, restarts any nodes that have exited, and waits until
// the region has recovered.
func (h *harness) runTrial(ctx context.Context, n faultInjector, t *trial) error {
	// Use a random delay, so that faults hit every phase of the heartbeat cycle.
	delay := time.Duration(300+h.rng.IntN(400)) * time.Millisecond
	if err := errors.Join(h.target.awaitHealthy(ctx), sleep(ctx, delay)); err != nil {
		return err
	}
	err := n.inject(ctx, t)
	for _, tn := range h.target.nodes {
		if tn.node.PID() == 0 && ctx.Err() == nil {
			err = errors.Join(err, tn.start())
		}
	}
	err = errors.Join(err, h.target.awaitHealthy(ctx))
	t.ended = time.Now()
	t.stopMeasuring()
	for _, tn := range h.target.nodes {
		tn.endFault()
	}
	return err
}

// auditConsumers waits until the feed reader, the webhook receiver and the PostgreSQL mirror have caught up. It returns
// a report row for each of them.
func (h *harness) auditConsumers(ctx context.Context) []reportRow {
	tc := h.target
	tc.gate.Lock()
	defer tc.gate.Unlock()
	err := tc.hook.awaitAllDeliveries(ctx, tc.mirror)
	webhookStats := tc.recorder.takeStats()
	webhookStats.reads = len(tc.hook.checker.lags)
	compared := tc.tables.audit(ctx)
	tableStats := tc.recorder.takeStats()
	tableStats.reads = compared
	return []reportRow{
		{name: "change to mirror", trials: 1, gaps: tc.mirror.lags, stats: &stats{reads: len(tc.mirror.lags)}},
		{name: "change to webhook", trials: 1, gaps: tc.hook.checker.lags, stats: webhookStats, err: err},
		{name: "tables in PostgreSQL", trials: 1, stats: tableStats},
	}
}

// auditOtherRegion audits the region that had no faults, and returns the report row for that region.
func (h *harness) auditOtherRegion(ctx context.Context) reportRow {
	if ctx.Err() == nil {
		h.other.audit(ctx)
	}
	r := reportRow{name: "the other region", limit: defaultGapLimit, trials: 1, stats: h.other.recorder.takeStats()}
	if acks := r.stats.acks; len(acks) > 0 {
		r.overallGap = longestGap(acks, span{acks[0].at, acks[len(acks)-1].at}, false)
		r.gaps = []time.Duration{r.overallGap}
	}
	if r.stats.healthy503s > 0 {
		r.err = fmt.Errorf("%d requests failed with status 503", r.stats.healthy503s)
	}
	return r
}
