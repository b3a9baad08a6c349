package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/cluster/raftfix"
	"domicile/cluster/storage"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/release"
	"domicile/internal/seal"
)

// Exit codes for fatal errors. A supervisor restarts the node after either one.
const (
	// ExitStalled means that the disk hung, a disk write failed, or the Raft library is in a state that only a restart
	// can fix.
	ExitStalled = 75
	// ExitHalted means that this node found a log entry that it must not apply, because the entry belongs to another
	// region or requires a newer release.
	ExitHalted = 78
)

// Node is one Raft node of a region. It is safe for concurrent use. It implements command.Proposer and state.Viewer.
type Node struct {
	config      Config
	identity    seal.Identity
	incarnation string
	self        peer.Address
	logger      *slog.Logger
	metrics     *metrics

	storage    *storage.Storage
	fsm        *fsm.FSM
	link       *peer.Link
	callers    *peer.Client
	raft       *raft.Raft
	transport  *transport
	leadership *leadership
	batcher    *batcher
	reads      *readConfirmer
	watch      *crashWatch
	members    *membership
	monitor    *monitor
	clocks     *clockBook
	room       roomBook
	confirmed  confirmationTracker
	applied    appliedTracker
	readiness  readiness

	divergence  divergenceTracker
	comparisons comparisonTracker
	commits     *commitGuard
	calls       memberCalls
	keeping     chan struct{} // semaphore that is held while KeepDataOf demotes voters

	intercept func(raftfix.Network) raftfix.Network // set by tests to delay individual requests

	proposals   gate
	installing  installCounter
	backlog     backlog
	clockOffset atomic.Int64  // how far the ledger's time is ahead of this node's clock, in microseconds
	offsetEra   atomic.Uint64 // the era in which clockOffset was measured
	clockWarned atomic.Int64  // when the last clock warning was logged, in Unix nanoseconds
	draining    atomic.Bool
	leaving     atomic.Bool
	signedOff   atomic.Bool // true once stopServingViews has been called

	stopped  chan struct{}          // closed when the node stops
	stopRaft func() <-chan struct{} // shuts down Raft; the returned channel is closed once Raft no longer uses the disk
	stopOnce sync.Once
	cancel   context.CancelFunc
	work     sync.WaitGroup
	notify   chan bool
}

var (
	_ command.Proposer = (*Node)(nil)
	_ state.Viewer     = (*Node)(nil)
)

// New validates the configuration and returns a node without opening the disk or the network. Callers can therefore set
// up components that depend on the node before they call Start.
func New(config Config) (*Node, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("start node: %w", err)
	}
	stopped := make(chan struct{})
	return &Node{
		config:   config,
		identity: config.Credentials.Identity(),
		logger:   config.Logger,
		stopped:  stopped,
		backlog:  backlog{minCost: config.SnapshotCost, stopped: stopped},
		notify:   make(chan bool, 16),

		divergence:  divergenceTracker{pollRequests: make(chan struct{}, 1)},
		comparisons: comparisonTracker{release: release.Version(), requests: make(chan comparisonRequest, 1)},
		keeping:     make(chan struct{}, 1),
	}, nil
}

// Start creates a node with New and starts it.
func Start(ctx context.Context, config Config) (*Node, error) {
	return start(ctx, config, storage.DefaultSettings())
}

func start(ctx context.Context, config Config, settings storage.Settings) (*Node, error) {
	n, err := New(config)
	if err != nil {
		return nil, err
	}
	if err := n.start(ctx, settings); err != nil {
		return nil, err
	}
	return n, nil
}

// Start opens the data directory. Then, in the background, the node bootstraps a cluster, joins one, or resumes its
// existing membership. Start rejects a data directory of another region, cluster or node. ctx applies only to startup;
// use Shutdown to stop the node.
func (n *Node) Start(ctx context.Context) error { return n.start(ctx, storage.DefaultSettings()) }

func (n *Node) start(ctx context.Context, settings storage.Settings) (err error) {
	config := n.config
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("start node: %w", err), n.close())
		}
	}()
	n.incarnation, _, err = storage.LoadNodeFile(config.DataDir, n.identity)
	if err != nil {
		return err
	}
	listener, err := config.Bind(ctx, config.Listen)
	if err != nil {
		return fmt.Errorf("cannot listen for peer connections: %w", err)
	}
	if config.Advertise == "" {
		config.Advertise = listener.Addr().String()
	}
	n.self = peer.Address{ID: peer.NewServerID(n.identity.Node, n.incarnation), Host: config.Advertise}
	n.metrics, n.clocks = newMetrics(n), newClockBook(n.self.ID, config.Now)
	n.link = peer.NewLink(peer.Config{
		Self: n.self, Credentials: config.Credentials, Listener: listener, Dial: config.Dial, Resolve: config.Resolve,
		Logger: n.logger, OnReject: n.metrics.refusedPeers.Inc, CheckBlocked: n.encodeRejectionIfRemoved,
		OnMisdirected: n.calls.record,
	})
	n.callers = peer.NewClient(n.link)
	n.fsm = fsm.New(state.Identity{Region: n.identity.Region, Cluster: n.identity.Cluster}, n.onHalt)
	n.fsm.RunSteps = runConcurrently
	committed := storage.ReadCommitted(config.DataDir, n.incarnation)
	n.storage, err = storage.Open(storage.Config{
		Reseal:    true,
		ForNode:   true,
		Committed: committed,
		Dir:       config.DataDir,
		Keyring:   config.Keyring,
		Identity:  n.identity,
		OnStall:   n.onStall,
		Stall:     config.Timing.DiskStall,
		Restore:   func(in io.Reader) error { return n.newInstrumentedFSM().Restore(io.NopCloser(in)) },
		OnFailure: n.onDiskFailure,
		Logger:    n.logger,
		Settings:  settings,
	})
	if err != nil {
		return err
	}
	if err := checkLoggedLevels(n.storage.Logs, n.fsm.View().Level()); err != nil {
		return err
	}
	if err := raftfix.UndoPartialBootstrap(n.storage.Logs, n.storage.Stable, n.storage.Snapshots); err != nil {
		return err
	}
	joining, err := markJoiningIfEmpty(n.storage)
	if err != nil {
		return err
	}
	if n.comparisons.replayed, err = n.storage.Logs.LastIndex(); err != nil {
		return err
	}
	n.commits = newCommitGuard(n.storage.Logs, committed)
	if err := n.loadDivergence(); err != nil {
		return err
	}
	n.resetShipper()
	if err := n.startRaft(); err != nil {
		return err
	}
	if n.divergence.isExcluded() {
		n.stopAfterExclusion()
	}
	n.initComponents(joining)
	n.startGoroutines()
	return nil
}

// newInstrumentedFSM returns the state machine, wrapped to measure apply times and count restores.
func (n *Node) newInstrumentedFSM() timedFSM {
	return timedFSM{countingFSM{FSM: n.fsm, installing: &n.installing}, &n.backlog}
}

func (n *Node) startRaft() error {
	n.transport = newTransport(n)
	stateMachine := recordingFSM{
		notifyingFSM{timedFSM: n.newInstrumentedFSM(), idle: n.transport.idle, sender: n.transport.sender}, n,
	}
	guarded := n.transport.GuardConfigurationWrites(n.storage.Logs, func(err error) {
		n.onDiskFailure(storage.OpStoreLogs, err)
	})
	logs := earlySendLog{LogStore: notifyingLog{LogStore: guarded, idle: n.transport.idle}, sender: n.transport.sender}
	snapshots := countingSnapshotStore{SnapshotStore: indexedSnapshotStore{n.storage.Snapshots}, installing: &n.installing}
	votes := n.transport.ObserveVotes(raftfix.NewOrderedVoteStore(n.storage.Stable))
	var err error
	n.raft, err = raft.NewRaft(n.raftConfig(), stateMachine, logs, votes, snapshots, n.transport)
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	n.transport.Attach(n.raft)
	n.stopRaft = sync.OnceValue(func() <-chan struct{} {
		future, done := n.raft.Shutdown(), make(chan struct{})
		go func() {
			_ = future.Error() // The error is always nil.
			close(done)
		}()
		return done
	})
	return nil
}

func (n *Node) raftConfig() *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = n.self.ID
	config.HeartbeatTimeout = n.config.Timing.Heartbeat
	config.ElectionTimeout = n.config.Timing.Election
	// Subtract 1 ns, because startFirstElection shortens the heartbeat timeout by that much, and the lease must not
	// exceed the heartbeat timeout.
	config.LeaderLeaseTimeout = n.config.Timing.Lease - 1
	config.CommitTimeout = n.config.Timing.Commit
	config.SnapshotThreshold = n.config.SnapshotThreshold
	config.SnapshotInterval = n.config.SnapshotInterval
	config.TrailingLogs = n.config.TrailingLogs
	config.ShutdownOnRemove = false // A removed node keeps running and reports its removal.
	config.NoLegacyTelemetry = true
	config.NoSnapshotRestoreOnStart = true // storage.Open has already restored the snapshot.
	config.NotifyCh = n.notify
	config.Logger = newRaftLogger(n.logger)
	// Leave RestoreCommittedLogs off, because it makes NewRaft hang if there are more than 8,192 entries after the
	// snapshot.
	return config
}

// initComponents creates the components that depend on Raft.
func (n *Node) initComponents(joining bool) {
	timing := n.config.Timing
	n.leadership = newLeadership(n.self, n.logger, n.metrics)
	n.leadership.raft, n.leadership.transfers = n.raft, n.watchTransfers(maxBarrierRejection)
	n.leadership.hasChecksum, n.leadership.awaitCurrentDisks, n.leadership.shipper = n.hasRunningChecksum, n.awaitCurrentDisks, n.config.Shipper
	n.batcher = &batcher{
		raft: n.raft, identity: n.identity, limits: n.config.Limits,
		now:           func() time.Time { return n.Clock().trustedTime() },
		view:          n.fsm.View,
		checkWritable: n.checkWritable,
		transfers:     n.watchTransfers(maxWriteRejection),
		logger:        n.logger, metrics: n.metrics,
		wake: make(chan struct{}, 1),
	}
	n.reads = &readConfirmer{
		raft:       n.raft,
		fsm:        n.fsm,
		self:       n.self,
		leadership: n.leadership,
		callers:    n.callers,
		commits:    n.commits,
		hasPending: func() bool { return n.batcher.pending.Load() > 0 },
		onRead:     n.transport.sender.recordRead,
		ledgerTime: n.batcher.ledgerTime,
		checkpoint: n.checkpoint,
		onTime: func(at directory.Time) {
			n.offsetEra.Store(uint64(n.fsm.View().Era()))
			n.clockOffset.Store(int64(at) - n.config.Now().UnixMicro())
			n.warnOnClockSkew()
		},
		timeout: timing.ReadWait,
		stopped: n.stopped,
		metrics: n.metrics,
		started: time.Now(),
		refusal: waitReason{logger: n.logger},
	}
	n.watch = &crashWatch{
		raft: n.raft, transport: n.transport, link: n.link, callers: n.callers, leadership: n.leadership,
		self: n.self, logger: n.logger, metrics: n.metrics, watchers: make(map[peer.Conn]struct{}),
	}
	n.members = &membership{
		config:          n.config,
		identity:        n.identity,
		raft:            n.raft,
		self:            n.self,
		link:            n.link,
		callers:         n.callers,
		contacts:        &n.transport.contacts,
		beginRemoval:    n.transport.idle.beginRemoval,
		stable:          n.storage.Stable,
		leadership:      n.leadership,
		logger:          n.logger,
		removals:        &removalRecords{view: n.fsm.View, propose: n.Propose, logged: make(map[string]directory.Time)},
		disputedAt:      n.divergence.disputedAt.Load,
		compareVoters:   n.divergence.requestPoll,
		hasSameChecksum: n.hasSameChecksum,
		clock:           n.Clock,
		confirmed:       &n.confirmed,
		startOver:       n.startOver,
		calls:           &n.calls,
		waiting:         waitReason{logger: n.logger},
		started:         time.Now(),
		caughtUpSince:   make(map[raft.ServerID]time.Time),
		lastAddresses:   make(map[raft.ServerID]raft.ServerAddress),
	}
	n.members.joining.Store(joining)
	n.monitor = newMonitor(n)
}

// startGoroutines starts the node's goroutines. The close method waits for them.
func (n *Node) startGoroutines() {
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel = cancel
	n.work.Go(func() { n.leadership.run(ctx, n.notify) })
	n.work.Go(func() { n.batcher.run(ctx) })
	n.work.Go(func() { n.watch.run(ctx) })
	n.work.Go(func() { n.watch.startFirstElection(ctx) })
	n.work.Go(func() {
		n.members.bootstrapOrJoin(ctx)
		n.members.greetSeeds(ctx)
	})
	n.work.Go(func() { n.guardCommits(ctx) })
	n.work.Go(func() { n.members.reconcileLoop(ctx) })
	n.work.Go(func() { n.raiseLevelLoop(ctx) })
	n.work.Go(func() { n.trackReadiness(ctx) })
	n.work.Go(func() { n.refreshLoop(ctx) })
	n.work.Go(func() { n.surveyLoop(ctx) })
	n.work.Go(func() { n.watchChecksums(ctx) })
	n.work.Go(func() { n.scheduleComparisons(ctx) })
	n.work.Go(func() { n.runComparisons(ctx) })
	n.work.Go(func() { (&quorumMonitor{node: n}).run(ctx) })
	n.monitor.run(ctx, &n.work)
	n.link.Serve(func(from peer.Conn) { n.serveCalls(ctx, from) }, n.watch.serveWatcher)
}

const (
	// maxClockOffset is the clock skew above which a warning is logged. For comparison, other systems typically allow
	// about one minute of skew when they verify our tokens, and we allow five minutes when we verify theirs.
	maxClockOffset       = 5 * time.Second
	clockWarningInterval = time.Minute
)

// warnOnClockSkew logs a warning, at most once a minute, if this node's clock differs from the ledger's time.
func (n *Node) warnOnClockSkew() {
	offset := n.ledgerClockOffset()
	if offset.Abs() <= maxClockOffset {
		return
	}
	now, last := time.Now().UnixNano(), n.clockWarned.Load()
	if now-last < int64(clockWarningInterval) || !n.clockWarned.CompareAndSwap(last, now) {
		return
	}
	n.logger.Warn("this node's clock differs from the leader's; synchronize the clocks, and run 'domicile doctor'",
		"offset", offset.Round(time.Millisecond))
}

// refreshLoop confirms this node's state periodically, even without reads, so that the node can keep serving local
// views.
func (n *Node) refreshLoop(ctx context.Context) {
	interval := min(500*time.Millisecond, n.config.Timing.Cutoff/4)
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		if n.reads.age() >= interval/2 && !n.signedOff.Load() && !n.divergence.isExcluded() {
			confirmCtx, cancel := context.WithTimeout(ctx, 2*time.Second)
			_, _ = n.waitForConfirmedView(confirmCtx, 0) // Ignore errors. While confirmations fail, reads.age keeps growing.
			cancel()
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (n *Node) onStall(op string, d time.Duration) {
	n.recordExit(storage.ExitDiskStalled)
	n.dumpStacksAndExit("the disk is not responding", "op", op, "running", d)
}

func (n *Node) onDiskFailure(op string, err error) {
	n.recordExit(storage.ExitDiskFailed)
	n.disconnectAndExit(ExitStalled, "a disk write failed, leaving the stored data in an unknown state", "op", op, "error", err)
}

// recordExit records the cause for the next process. It disconnects first, so that the peers never wait for this disk.
func (n *Node) recordExit(cause storage.ExitCause) {
	n.link.Fence()
	cause.Record(n.config.DataDir, n.logger)
}

func (n *Node) onHalt(err error) {
	n.disconnectAndExit(ExitHalted, "the ledger cannot apply any more entries", "error", err)
}

// dumpStacksAndExit is like disconnectAndExit, but first logs the stacks of all goroutines to show what is blocked.
func (n *Node) dumpStacksAndExit(reason string, args ...any) {
	n.link.Fence()
	stacks := make([]byte, 256<<10)
	n.logger.Error("goroutine dump of the stalled node", "stacks", string(stacks[:runtime.Stack(stacks, true)]))
	n.disconnectAndExit(ExitStalled, reason, args...)
}

// disconnectAndExit disconnects the node from its peers, so that they can continue on their own, and then exits the
// process. It may be called from any goroutine, including Raft's. It blocks until Config.Exit returns.
func (n *Node) disconnectAndExit(code int, reason string, args ...any) {
	n.link.Fence()
	n.logger.Error("this node is stopping: "+reason, args...)
	n.config.Exit(code)
}

// gate counts the operations in progress, and can be closed to reject new ones.
type gate struct {
	mu     sync.Mutex
	active int
	closed bool
	empty  chan struct{} // created when the gate closes, and closed when the last operation finishes
}

func (g *gate) enter() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.active++
	return true
}

func (g *gate) leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.active--
	if g.closed && g.active == 0 {
		close(g.empty)
	}
}

// close rejects new operations, and returns a channel that is closed when all active operations have finished.
func (g *gate) close() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return g.empty
	}
	g.closed = true
	g.empty = make(chan struct{})
	if g.active == 0 {
		close(g.empty)
	}
	return g.empty
}
