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

// A faultInjector injects one kind of fault.
type faultInjector struct {
	name          string
	goal          goal
	limit         time.Duration // maximum gap between acknowledged writes; a longer gap fails the run
	allNodes      bool          // the fault affects every node, so writes acknowledged by faulted nodes also end a gap
	trials, short int
	prepare       func(ctx context.Context, h *harness) error // called once before the trials; may be nil
	inject        func(ctx context.Context, t *trial) error
}

// goal holds the targets for the median and the longest gap between acknowledged writes. Zero means no target.
type goal struct{ median, worst time.Duration }

const defaultGapLimit = 2 * time.Second

// allFaultInjectors returns all faults in the order in which they run. The faults that fill a disk come last, because they move
// the data to tmpfs, where fsync takes no time.
func allFaultInjectors(kills int) []faultInjector {
	return slices.Concat(failoverFaultInjectors(kills), recoveryFaultInjectors())
}

// failoverFaultInjectors returns the baseline runs and the faults that force a change of leader.
func failoverFaultInjectors(kills int) []faultInjector {
	second := time.Second
	handover := goal{median: 15 * time.Millisecond}
	return []faultInjector{
		{name: "calm (no strike)", limit: defaultGapLimit, trials: 5, short: 2, inject: runWithoutFault},
		{
			name:    "packets against the residency report",
			limit:   defaultGapLimit,
			trials:  1,
			short:   1,
			prepare: checkResidencyReports,
			inject:  runWithoutFault,
		},
		{
			name:   "leader SIGKILL",
			goal:   goal{25 * time.Millisecond, 150 * time.Millisecond},
			limit:  defaultGapLimit,
			trials: kills,
			short:  min(kills, 10),
			inject: killLeader,
		},
		{
			name:   "leader SIGKILL, name server silent",
			goal:   goal{worst: second},
			limit:  defaultGapLimit,
			trials: 5,
			short:  2,
			inject: killLeaderDuringDNSOutage,
		},
		{
			name:   "hand-over to a frozen node",
			goal:   handover,
			limit:  defaultGapLimit,
			trials: 3,
			short:  2,
			inject: transferLeadershipToFrozenFollower,
		},
		{
			name:   "leader SIGSTOP 10 s",
			goal:   goal{worst: second},
			limit:  defaultGapLimit,
			trials: 5,
			short:  1,
			inject: pauseLeader,
		},
		{
			name:   "leader cut off",
			goal:   goal{worst: second},
			limit:  defaultGapLimit,
			trials: 5,
			short:  2,
			inject: newLeaderPartitionFault(bothDirections),
		},
		{
			name:   "leader unheard",
			goal:   goal{worst: second},
			limit:  defaultGapLimit,
			trials: 3,
			short:  1,
			inject: newLeaderPartitionFault(outboundDirections),
		},
		{
			name:   "leader deaf",
			goal:   goal{worst: second},
			limit:  defaultGapLimit,
			trials: 3,
			short:  1,
			inject: newLeaderPartitionFault(inboundDirections),
		},
		{name: "leader SIGTERM", goal: handover, limit: defaultGapLimit, trials: 10, short: 5, inject: stopLeader},
		{name: "rolling SIGTERM", goal: handover, limit: defaultGapLimit, trials: 3, short: 2, inject: restartEachNode},
	}
}

// recoveryFaultInjectors returns the faults that affect restores, moves, the mirror, backups, disks or the whole cluster.
func recoveryFaultInjectors() []faultInjector {
	second := time.Second
	return []faultInjector{
		{
			name:   "an organization restored, leader SIGKILL",
			limit:  defaultGapLimit,
			trials: 3,
			short:  1,
			inject: deleteAndRestoreOrganization,
		},
		{
			name:   "an organization moved, both leaders SIGKILL",
			limit:  defaultGapLimit,
			trials: 3,
			short:  1,
			inject: moveOrganization,
		},
		{
			name:   "mirror's database, leader and mirror SIGKILL",
			limit:  defaultGapLimit,
			trials: 3,
			short:  1,
			inject: killDatabaseThenLeaderThenMirror,
		},
		{
			name:   "a revoked node returns, its disk empty",
			limit:  defaultGapLimit,
			trials: 2,
			short:  1,
			inject: revokeCertificateAndRestartFollower,
		},
		{name: "backup target hangs", limit: defaultGapLimit, trials: 1, short: 1, inject: makeBackupLocationHang},
		{name: "backup target full", limit: defaultGapLimit, trials: 1, short: 1, inject: fillBackupDisk},
		{name: "backup target loses its files", limit: defaultGapLimit, trials: 1, short: 1, inject: simulateBackupLoss},
		{name: "all SIGKILL", limit: 30 * second, allNodes: true, trials: 3, short: 1, inject: killAllNodes},
		{
			name:   "leader disk fails",
			goal:   goal{worst: second},
			limit:  defaultGapLimit,
			trials: 5,
			short:  2,
			inject: injectDiskErrors,
		},
		{
			name:     "all SIGKILL, all peer addresses change",
			limit:    30 * second,
			allNodes: true,
			trials:   3,
			short:    1,
			inject:   changeAllPeerAddresses,
		},
		{
			name:    "leader disk low",
			limit:   6 * second,
			trials:  2,
			short:   1,
			prepare: moveAllNodesToTmpfs,
			inject:  newDiskFullFault(93),
		},
		{
			name:    "leader disk full",
			limit:   6 * second,
			trials:  3,
			short:   1,
			prepare: moveAllNodesToTmpfs,
			inject:  newDiskFullFault(100),
		},
	}
}

// A trial is a single injection of a fault.
type trial struct {
	cluster   *testCluster
	rng       *rand.Rand
	spanStart time.Time // start of the span being measured, or zero if there is none
	measured  []span    // periods whose write gaps are compared with the goal; gaps outside them must still meet the limit
	ended     time.Time

	startExtraCluster func(context.Context) (*testCluster, error)
}

// beginFault marks a node as faulted and starts measuring. Call it immediately before injecting the fault.
func (t *trial) beginFault(tn *testNode, kind faultKind) {
	tn.beginFault(kind)
	t.startMeasuring()
}

// startMeasuring starts a measured span, unless one is already in progress.
func (t *trial) startMeasuring() {
	if t.spanStart.IsZero() {
		t.spanStart = time.Now()
	}
}

// stopMeasuring ends the current measured span, if any.
func (t *trial) stopMeasuring() {
	if !t.spanStart.IsZero() {
		t.measured = append(t.measured, span{t.spanStart, time.Now()})
		t.spanStart = time.Time{}
	}
}

// awaitNewLeader waits until the nodes report a new leader. It does not query the old leader or any frozen nodes.
func (t *trial) awaitNewLeader(ctx context.Context, old *testNode, frozen ...*testNode) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for {
		switched := len(frozen)
		for _, tn := range t.cluster.nodesExcept(old) {
			if slices.Contains(frozen, tn) {
				continue
			}
			if state, err := tn.node.FetchStatus(ctx); err == nil && state.Leader != "" && state.Leader != old.node.Name {
				switched++
			}
		}
		if switched == len(t.cluster.nodes)-1 {
			return nil
		}
		if sleep(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("no new leader replaced %s within 5 s", old.node.Name)
		}
	}
}

func runWithoutFault(ctx context.Context, t *trial) error {
	t.startMeasuring()
	return sleep(ctx, 2*time.Second)
}

func killLeader(ctx context.Context, t *trial) error {
	leader, err := t.cluster.findLeader(ctx)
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

// killLeaderDuringDNSOutage kills the leader while the DNS server is unresponsive.
func killLeaderDuringDNSOutage(ctx context.Context, t *trial) error {
	t.cluster.dns.SetMode(dnstest.Silent)
	defer t.cluster.dns.SetMode(dnstest.Normal)
	return killLeader(ctx, t)
}

// transferLeadershipToFrozenFollower freezes a follower and requests two leadership transfers. The first transfer
// targets the frozen follower and must fail. The second may target any node. Clients of the other nodes must not be
// affected.
func transferLeadershipToFrozenFollower(ctx context.Context, t *trial) error {
	leader, err := t.cluster.findLeader(ctx)
	if err != nil {
		return err
	}
	frozen := t.cluster.nodesExcept(leader)[t.rng.IntN(2)]
	t.beginFault(frozen, faultCrash)
	return frozen.whileFrozen(func() (err error) {
		defer t.stopMeasuring()
		const transfer = "/leader/transfer"
		if t.cluster.region.CallAdmin(ctx, leader.node, http.MethodPost, transfer+"?to="+frozen.node.Name, nil, nil) == nil {
			err = fmt.Errorf("%s became the leader while it was frozen", frozen.node.Name)
		}
		return errors.Join(err, t.cluster.region.CallAdmin(ctx, leader.node, http.MethodPost, transfer, nil, nil),
			t.awaitNewLeader(ctx, leader, frozen))
	})
}

func pauseLeader(ctx context.Context, t *trial) error {
	leader, err := t.cluster.findLeader(ctx)
	if err != nil {
		return err
	}
	t.beginFault(leader, faultCrash)
	return leader.whileFrozen(func() error { return errors.Join(sleep(ctx, 10*time.Second), t.awaitNewLeader(ctx, leader)) })
}

// partitionDuration is how long a partition lasts. It exceeds the time that a node waits for a leader before returning
// 503.
const partitionDuration = 8 * time.Second

// newLeaderPartitionFault returns a fault that drops packets between the leader and the other nodes in the selected directions.
// Clients can still reach the old leader, which must respond to every request.
func newLeaderPartitionFault(
	selectDirections func(one string, others []string) []direction,
) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		leader, err := t.cluster.findLeader(ctx)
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
	leader, err := t.cluster.findLeader(ctx)
	if err != nil {
		return err
	}
	return t.stopNode(leader)
}

// stopNode shuts a node down gracefully. Measuring stops when the node exits, because the restart would take CPU time away
// from the other nodes.
func (t *trial) stopNode(tn *testNode) error {
	t.beginFault(tn, faultShutdown)
	defer t.stopMeasuring()
	if err := tn.node.Stop(); err != nil {
		return fmt.Errorf("%s did not shut down cleanly: %w", tn.node.Name, err)
	}
	return nil
}

func restartEachNode(ctx context.Context, t *trial) error {
	for _, i := range t.rng.Perm(len(t.cluster.nodes)) {
		tn := t.cluster.nodes[i]
		if err := errors.Join(t.stopNode(tn), tn.start()); err != nil {
			return err
		}
		if err := t.cluster.awaitHealthy(ctx); err != nil {
			return err
		}
		tn.endFault()
	}
	return nil
}

func killAllNodes(_ context.Context, t *trial) error {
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

// changeAllPeerAddresses kills all nodes and assigns them new peer addresses, which they use when they restart.
func changeAllPeerAddresses(ctx context.Context, t *trial) error {
	return errors.Join(killAllNodes(ctx, t), t.cluster.region.ChangePeerPorts())
}
