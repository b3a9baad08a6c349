package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"syscall"
	"time"

	"domicile/internal/egress/dnstest"
)

// nemesis is one kind of strike.
type nemesis struct {
	name          string
	goal          goal
	limit         time.Duration // a gap above it fails the run
	allNodes      bool          // strikes every node, so that all acknowledgements count
	trials, short int
	prepare       func(ctx context.Context, h *harness) error // once, before the trials; nil: nothing
	inject        func(ctx context.Context, t *trial) error
}

// goal is what the gap should be; zero means that there is none.
type goal struct{ median, worst time.Duration }

const defaultGapLimit = 2 * time.Second

// nemeses is the table of strikes, in the order of the run. Disks come last: they move the data into small memory disks,
// whose fsync costs nothing.
func nemeses(kills int) []nemesis {
	second := time.Second
	handover := goal{median: 15 * time.Millisecond}
	return []nemesis{
		{name: "calm (no strike)", limit: defaultGapLimit, trials: 5, short: 2, inject: injectNothing},
		{name: "packets against the residency report", limit: defaultGapLimit, trials: 1, short: 1, prepare: compareResidency, inject: injectNothing},
		{name: "leader SIGKILL", goal: goal{25 * time.Millisecond, 150 * time.Millisecond}, limit: defaultGapLimit, trials: kills, short: min(kills, 10), inject: killLeader},
		{name: "leader SIGKILL, name server silent", goal: goal{worst: second}, limit: defaultGapLimit, trials: 5, short: 2, inject: killLeaderWithoutDNS},
		{name: "hand-over to a frozen node", goal: handover, limit: defaultGapLimit, trials: 3, short: 2, inject: freezeSuccessor},
		{name: "leader SIGSTOP 10 s", goal: goal{worst: second}, limit: defaultGapLimit, trials: 5, short: 1, inject: pauseLeader},
		{name: "leader cut off", goal: goal{worst: second}, limit: defaultGapLimit, trials: 5, short: 2, inject: partitionLeader(bothDirections)},
		{name: "leader unheard", goal: goal{worst: second}, limit: defaultGapLimit, trials: 3, short: 1, inject: partitionLeader(outboundDirections)},
		{name: "leader deaf", goal: goal{worst: second}, limit: defaultGapLimit, trials: 3, short: 1, inject: partitionLeader(inboundDirections)},
		{name: "leader SIGTERM", goal: handover, limit: defaultGapLimit, trials: 10, short: 5, inject: stopLeader},
		{name: "rolling SIGTERM", goal: handover, limit: defaultGapLimit, trials: 3, short: 2, inject: restartEachNode},
		{name: "an organization restored, leader SIGKILL", limit: defaultGapLimit, trials: 3, short: 1, inject: recoverOrganization},
		{name: "an organization moved, both leaders SIGKILL", limit: defaultGapLimit, trials: 3, short: 1, inject: moveOrganization},
		{name: "mirror's database, leader and mirror SIGKILL", limit: defaultGapLimit, trials: 3, short: 1, inject: killDatabase},
		{name: "a revoked node returns, its disk empty", limit: defaultGapLimit, trials: 2, short: 1, inject: rejoinRevokedNode},
		{name: "backup target hangs", limit: defaultGapLimit, trials: 1, short: 1, inject: hangBackups},
		{name: "backup target full", limit: defaultGapLimit, trials: 1, short: 1, inject: fillBackups},
		{name: "backup target loses its files", limit: defaultGapLimit, trials: 1, short: 1, inject: loseBackups},
		{name: "all SIGKILL", limit: 30 * second, allNodes: true, trials: 3, short: 1, inject: killAll},
		{name: "leader disk fails", goal: goal{worst: second}, limit: defaultGapLimit, trials: 5, short: 2, inject: failDisk},
		{name: "all SIGKILL, all peer addresses change", limit: 30 * second, allNodes: true, trials: 3, short: 1, inject: changeAllAddresses},
		{name: "leader disk low", limit: 6 * second, trials: 2, short: 1, prepare: moveAllToMemory, inject: fillDisk(93)},
		{name: "leader disk full", limit: 6 * second, trials: 3, short: 1, prepare: moveAllToMemory, inject: fillDisk(100)},
	}
}

// trial is one strike.
type trial struct {
	cluster   *testCluster
	rng       *rand.Rand
	spanStart time.Time // when the span that is measured now began; zero: none is
	measured  []span    // whose longest gap is reported beside the goal; the whole trial is judged by the limit
	ended     time.Time

	startExtraCluster func(context.Context) (*testCluster, error)
}

// beginFault excuses a place and begins to measure. It comes just before the deed.
func (t *trial) beginFault(tn *testNode, kind faultKind) {
	tn.beginFault(kind)
	t.startMeasuring()
}

// startMeasuring begins to measure, unless it does already.
func (t *trial) startMeasuring() {
	if t.spanStart.IsZero() {
		t.spanStart = time.Now()
	}
}

// stopMeasuring ends what is measured.
func (t *trial) stopMeasuring() {
	if !t.spanStart.IsZero() {
		t.measured = append(t.measured, span{t.spanStart, time.Now()})
		t.spanStart = time.Time{}
	}
}

// awaitNewLeader waits until the others, but for those that cannot answer, follow one of themselves.
func (t *trial) awaitNewLeader(ctx context.Context, old *testNode, frozen ...*testNode) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for {
		switched := len(frozen)
		for _, tn := range t.cluster.nodesExcept(old) {
			if slices.Contains(frozen, tn) {
				continue
			}
			if state, err := tn.node.Status(ctx); err == nil && state.Leader != "" && state.Leader != old.node.Name {
				switched++
			}
		}
		if switched == len(t.cluster.nodes)-1 {
			return nil
		}
		if sleep(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("the others still follow %s after 5 s", old.node.Name)
		}
	}
}

func injectNothing(ctx context.Context, t *trial) error {
	t.startMeasuring()
	return sleep(ctx, 2*time.Second)
}

func killLeader(ctx context.Context, t *trial) error {
	leader, err := t.cluster.leader(ctx)
	if err != nil {
		return err
	}
	t.beginFault(leader, faultCrash)
	if err := leader.node.Kill(); err != nil {
		return err
	}
	err = errors.Join(t.awaitNewLeader(ctx, leader), sleep(ctx, time.Second))
	t.stopMeasuring()
	return err
}

// killLeaderWithoutDNS kills the leader while the name server does not answer.
func killLeaderWithoutDNS(ctx context.Context, t *trial) error {
	t.cluster.dns.SetMode(dnstest.Silent)
	defer t.cluster.dns.SetMode(dnstest.Normal)
	return killLeader(ctx, t)
}

// freezeSuccessor has the leader hand over while a follower hangs: to that one, which has to fail, and to any. Nobody else may
// notice.
func freezeSuccessor(ctx context.Context, t *trial) error {
	leader, err := t.cluster.leader(ctx)
	if err != nil {
		return err
	}
	frozen := t.cluster.nodesExcept(leader)[t.rng.IntN(2)]
	t.beginFault(frozen, faultCrash)
	if err := frozen.node.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	const transfer = "/leader/transfer"
	if t.cluster.region.Admin(ctx, leader.node, http.MethodPost, transfer+"?to="+frozen.node.Name, nil, nil) == nil {
		err = fmt.Errorf("%s took over while it was frozen", frozen.node.Name)
	}
	err = errors.Join(err, t.cluster.region.Admin(ctx, leader.node, http.MethodPost, transfer, nil, nil), t.awaitNewLeader(ctx, leader, frozen))
	t.stopMeasuring()
	return errors.Join(err, frozen.node.Signal(syscall.SIGCONT))
}

func pauseLeader(ctx context.Context, t *trial) error {
	leader, err := t.cluster.leader(ctx)
	if err != nil {
		return err
	}
	t.beginFault(leader, faultCrash)
	if err := leader.node.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	err = errors.Join(sleep(ctx, 10*time.Second), t.awaitNewLeader(ctx, leader))
	return errors.Join(err, leader.node.Signal(syscall.SIGCONT))
}

// partitionDuration is how long a node is cut off: longer than the bounded wait.
const partitionDuration = 8 * time.Second

// partitionLeader drops what goes in some directions between the leader and the others. Its clients still reach it, so it must answer
// them all.
func partitionLeader(selectDirections func(one string, others []string) []direction) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		leader, err := t.cluster.leader(ctx)
		if err != nil {
			return err
		}
		var others []string
		for _, tn := range t.cluster.nodesExcept(leader) {
			others = append(others, t.cluster.region.Hosts[tn.index])
		}
		directions := selectDirections(t.cluster.region.Hosts[leader.index], others)
		t.beginFault(leader, faultPartition)
		if err := blockTraffic(directions); err != nil {
			return err
		}
		err = errors.Join(sleep(ctx, partitionDuration), t.awaitNewLeader(ctx, leader))
		return errors.Join(err, unblockTraffic(directions))
	}
}

func stopLeader(ctx context.Context, t *trial) error {
	leader, err := t.cluster.leader(ctx)
	if err != nil {
		return err
	}
	return t.stop(leader)
}

// stop ends a node in order. What is measured ends with it: restarting takes the machine's cores away from the others.
func (t *trial) stop(tn *testNode) error {
	t.beginFault(tn, faultShutdown)
	defer t.stopMeasuring()
	if err := tn.node.Stop(); err != nil {
		return fmt.Errorf("%s did not stop in order: %w", tn.node.Name, err)
	}
	return nil
}

func restartEachNode(ctx context.Context, t *trial) error {
	for _, i := range t.rng.Perm(len(t.cluster.nodes)) {
		tn := t.cluster.nodes[i]
		if err := errors.Join(t.stop(tn), tn.start()); err != nil {
			return err
		}
		if err := t.cluster.awaitHealthy(ctx); err != nil {
			return err
		}
		tn.endFault()
	}
	return nil
}

func killAll(_ context.Context, t *trial) error {
	for _, tn := range t.cluster.nodes {
		t.beginFault(tn, faultCrash)
	}
	for _, tn := range t.cluster.nodes {
		if err := tn.node.Signal(syscall.SIGKILL); err != nil {
			return err
		}
	}
	for _, tn := range t.cluster.nodes {
		if _, err := tn.node.Wait(10 * time.Second); err != nil {
			return err
		}
	}
	return nil
}

// changeAllAddresses ends all nodes, which come back under other peer addresses.
func changeAllAddresses(ctx context.Context, t *trial) error {
	return errors.Join(killAll(ctx, t), t.cluster.region.ChangePeerPorts())
}
