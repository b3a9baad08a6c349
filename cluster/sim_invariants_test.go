package cluster_test

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster"
	"domicile/cluster/storage"
)

// invariantChecker checks for the conditions that cause lost writes. These conditions can be detected long before a client
// would notice a loss.
type invariantChecker struct {
	logger *slog.Logger
	// expectDivergence is set by tests that cause nodes to diverge. In all other tests, no node may report a
	// divergence.
	expectDivergence atomic.Bool
	// expectRollback is set by tests that return a disk to an earlier state, after which a term can have two leaders.
	expectRollback atomic.Bool

	mu        sync.Mutex
	recorded  []string
	committed map[uint64]entryID // keyed by log index
	leaders   map[uint64]string  // keyed by term
	disks     map[*machine]diskState
}

type entryID struct {
	term uint64
	kind raft.LogType
	data [sha256.Size]byte
}

type diskState struct {
	term, voteTerm uint64
	candidate      string
}

func newInvariantChecker(logger *slog.Logger) *invariantChecker {
	return &invariantChecker{
		logger: logger, committed: map[uint64]entryID{}, leaders: map[uint64]string{}, disks: map[*machine]diskState{},
	}
}

func (inv *invariantChecker) reportViolation(format string, args ...any) {
	inv.mu.Lock()
	defer inv.mu.Unlock()
	inv.reportViolationLocked(format, args...)
}

func (inv *invariantChecker) reportViolationLocked(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	inv.logger.Error("SIM violation: " + text)
	if len(inv.recorded) < 5 { // Later violations are mostly consequences of the first ones.
		inv.recorded = append(inv.recorded, text)
	}
}

func (inv *invariantChecker) violations() []string {
	inv.mu.Lock()
	defer inv.mu.Unlock()
	return slices.Clone(inv.recorded)
}

// checkNode checks that a node's seq has not decreased, and that it has committed the same entries as all other nodes.
func (inv *invariantChecker) checkNode(p *process) {
	n := p.node.Load()
	if n == nil || p.killed.Load() || inv.expectDivergence.Load() {
		return
	}
	inv.mu.Lock()
	defer inv.mu.Unlock()
	if n.HasDetectedDivergence() {
		inv.reportViolationLocked("%s believes that its data differs", p.machine.name)
	}
	seq := n.FSM().View().Seq()
	if seq < p.seq {
		inv.reportViolationLocked("the state of %s went back from seq %d to %d", p.machine.name, p.seq, seq)
	}
	p.seq = seq
	if ahead := time.Until(n.FSM().View().Timestamp().UTC()); ahead > cluster.ClockTolerance {
		inv.reportViolationLocked("the time of %s is %s ahead of the majority's", p.machine.name, ahead)
	}
	commit := n.Raft().CommitIndex()
	if restores := n.FSM().RestoreCount(); restores != p.restores {
		// Log entries that precede an installed snapshot are never applied.
		snapshots, _ := n.Storage().Snapshots.List()
		p.restores, p.checked = restores, max(p.checked, snapshots[0].Index)
	}
	for ; p.checked < commit; p.checked++ {
		var entry raft.Log
		if n.Storage().Logs.GetLog(p.checked+1, &entry) != nil {
			return // A snapshot has just replaced the entry.
		}
		id := entryID{entry.Term, entry.Type, sha256.Sum256(entry.Data)}
		if other, ok := inv.committed[entry.Index]; !ok {
			inv.committed[entry.Index] = id
		} else if other != id {
			inv.reportViolationLocked("entry %d is a %s of term %d on %s, and a different %s of term %d elsewhere",
				entry.Index, id.kind, id.term, p.machine.name, other.kind, other.term)
		}
	}
}

// checkDisk checks that a crash at this moment would neither lower the node's term nor change its vote in that term.
func (inv *invariantChecker) checkDisk(p *process) {
	stable := p.node.Load().Storage().Stable
	var now diskState // A key that was never written counts as zero.
	now.term, _ = stable.GetUint64([]byte(storage.CurrentTerm))
	now.voteTerm, _ = stable.GetUint64([]byte("LastVoteTerm"))
	candidate, _ := stable.Get([]byte("LastVoteCand"))
	now.candidate = string(candidate)

	inv.mu.Lock()
	defer inv.mu.Unlock()
	before := inv.disks[p.machine]
	inv.disks[p.machine] = now
	if now.term < before.term {
		inv.reportViolationLocked("the term of %s decreased from %d to %d", p.machine.name, before.term, now.term)
	}
	if before.voteTerm == now.term && before.candidate != "" && before.candidate != now.candidate {
		inv.reportViolationLocked("the disk of %s had votes for %s and %s in term %d", p.machine.name, before.candidate,
			now.candidate, now.term)
	}
}

func (inv *invariantChecker) resetDisk(m *machine) {
	inv.mu.Lock()
	defer inv.mu.Unlock()
	delete(inv.disks, m)
}

// resetRegion resets the checks after a region was restored.
func (inv *invariantChecker) resetRegion() {
	inv.mu.Lock()
	defer inv.mu.Unlock()
	clear(inv.committed)
	clear(inv.leaders)
	inv.expectDivergence.Store(false)
}

// checkRequest checks that each term has only one leader. It also checks that the leader sends no entries from a later
// term, and commits no entries beyond those that it has sent.
func (inv *invariantChecker) checkRequest(m message) {
	args, ok := m.args.(*raft.AppendEntriesRequest)
	if !ok {
		return
	}
	inv.mu.Lock()
	defer inv.mu.Unlock()
	if leader, ok := inv.leaders[args.Term]; ok && leader != m.from && !inv.expectRollback.Load() {
		inv.reportViolationLocked("%s and %s both lead in term %d", leader, m.from, args.Term)
	}
	inv.leaders[args.Term] = m.from
	index, term := args.PrevLogEntry, args.PrevLogTerm
	if n := len(args.Entries); n > 0 {
		index, term = args.Entries[n-1].Index, args.Entries[n-1].Term
	}
	if term > args.Term {
		inv.reportViolationLocked("%s sends entry %d of term %d as the leader of term %d", m.from, index, term, args.Term)
	}
	if args.LeaderCommitIndex > index {
		inv.reportViolationLocked("%s tells %s to commit entry %d with a request that ends at %d", m.from, m.to,
			args.LeaderCommitIndex, index)
	}
}
