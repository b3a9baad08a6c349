package stall

import (
	"context"
	"slices"
	"sync"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/pause"
)

const (
	threshold = time.Second            // the longest gap between two observations that is not a stall
	interval  = 200 * time.Millisecond // how often an idle node is observed
	retention = 5 * time.Minute        // longer than maxBackoff and the timeout of any request together
	// maxHiddenPause is the largest jump of the ledger's clock that counts as a stall. By then, TCP has given up on a frozen machine.
	maxHiddenPause = 15 * time.Minute
)

// Position is a point in the ledger's history. Every later change has a higher seq and a later time.
type Position struct {
	Seq  uint64
	Time directory.Time
}

// runningTime is how long the process has run, without its stalls. A second stall therefore cannot use up the time in which
// requests from the first one are expected.
type runningTime = time.Duration

type stall struct {
	at     runningTime
	length time.Duration
	before Position // what this node had applied when the stall began
}

// Monitor records the stalls of this process. It is safe for concurrent use.
type Monitor struct {
	viewer     state.Viewer
	ledgerTime func() directory.Time

	mu             sync.Mutex // guards the fields below
	started, last  time.Time
	running        runningTime
	position       Position
	ledgerAtStart  time.Time // what the ledger's clock showed at the time started, judging by its latest reading
	recordedStalls []stall   // oldest first
}

// NewMonitor returns a Monitor. The function estimates the timestamp that the leader would assign now.
func NewMonitor(viewer state.Viewer, ledgerTime func() directory.Time) *Monitor {
	return &Monitor{viewer: viewer, ledgerTime: ledgerTime}
}

// Run observes the process until ctx is done. Without it, every gap between two requests would count as a stall. It also wakes at
// each change of the ledger, so that a change just before a stall is not taken for one during it.
func (m *Monitor) Run(ctx context.Context) {
	for seq := uint64(0); ctx.Err() == nil; {
		m.observe()
		waitCtx, cancel := context.WithTimeout(ctx, interval)
		if view, err := m.viewer.View(waitCtx, state.AtLeast(seq+1)); err == nil {
			seq = view.Seq()
		} else {
			_ = pause.For(waitCtx, interval)
		}
		cancel()
	}
}

// observe records a stall if there has been one since the last call. Requests call it too, because they may run before Run does.
func (m *Monitor) observe() (runningTime, []stall) {
	m.mu.Lock()
	defer m.mu.Unlock()
	// The view is taken before the clock is read, so it is older than any stall that this call misses.
	view, err := m.viewer.View(context.Background(), state.Local())
	now := time.Now()
	if m.started.IsZero() {
		m.started, m.last = now, now
	}
	gap := now.Sub(m.last)
	m.last = now
	length := gap
	if err == nil {
		length += m.measureLedgerJump(view, min(gap, threshold))
	}
	if length > threshold {
		m.recordStall(length)
	} else {
		m.running += gap
	}
	if err == nil {
		m.position = Position{view.Seq(), view.Timestamp()}
	}
	return m.running, m.recordedStalls
}

// measureLedgerJump returns how much further the ledger's clock has moved than this machine's. That reveals the pause of a virtual
// machine whose clocks stood still with it.
func (m *Monitor) measureLedgerJump(view *state.View, gap time.Duration) time.Duration {
	atStart := max(m.ledgerTime(), view.Timestamp()).UTC().Add(-m.last.Sub(m.started))
	previous := m.ledgerAtStart
	if atStart.Sub(previous).Abs() > maxHiddenPause { // This is the first reading, or a clock was set.
		previous = atStart
	}
	if atStart.Before(previous) {
		// A late response of the leader makes its clock seem behind. Following that slowly keeps the next one from looking like a jump.
		m.ledgerAtStart = previous.Add(-min(previous.Sub(atStart), gap/10))
		return 0
	}
	m.ledgerAtStart = atStart
	return atStart.Sub(previous)
}

func (m *Monitor) recordStall(length time.Duration) {
	// The list is copied, because callers of observe read it without the lock.
	recent := slices.DeleteFunc(slices.Clone(m.recordedStalls), func(s stall) bool { return m.running > s.at+retention })
	m.recordedStalls = append(recent, stall{at: m.running, length: length, before: m.position})
}
