package googlesync

import (
	"cmp"
	"context"
	"hash/fnv"
	"log/slog"
	"slices"
	"sync"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/pause"
)

const (
	// Interval is the time between two runs of an organization.
	Interval = 30 * time.Minute
	// maxRuns is the number of runs at a time. It suffices for 20,000 organizations whose runs take up to five seconds.
	maxRuns = 64
	// retryPause follows a run that could not report. Such a run is still due.
	retryPause = 10 * time.Second
)

// nextRun returns when a run is due. Each organization has its own fixed offset, which spreads the runs over the interval.
func nextRun(sync *directory.GoogleSync) directory.Time {
	if sync.IsRequested() || sync.Run != "" {
		return 0
	}
	hash := fnv.New64a()
	hash.Write([]byte(sync.Organization))
	interval := directory.Time(Interval.Microseconds())
	offset := directory.Time(hash.Sum64() % uint64(interval))
	return sync.LastRun - (sync.LastRun+interval-offset)%interval + interval
}

// runSet holds the organizations whose run is in progress on this node.
type runSet struct {
	done sync.WaitGroup
	mu   sync.Mutex
	busy map[directory.OrganizationID]bool // guarded by mu
}

// start calls run in the background, unless the organization has a run or there are too many.
func (r *runSet) start(org directory.OrganizationID, run func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.busy[org] || len(r.busy) == maxRuns {
		return
	}
	r.busy[org] = true
	r.done.Go(func() {
		run()
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.busy, org)
	})
}

// Run starts the runs that are due, those that have waited longest first. They end early if this node loses leadership.
func (s *Service) Run(ctx context.Context, isLeader func() bool) error {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return err
	}
	var due []*directory.GoogleSync
	now := s.now()
	for summary := range view.Summaries() {
		if sync := summary.GoogleSync; sync != nil && nextRun(sync) <= now && mayRun(view, sync.Organization) {
			due = append(due, sync)
		}
	}
	slices.SortFunc(due, func(a, b *directory.GoogleSync) int { return cmp.Compare(a.LastRun, b.LastRun) })
	for _, sync := range due {
		s.runs.start(sync.Organization, func() { s.syncWhileLeader(ctx, sync.Organization, isLeader) })
	}
	return nil
}

// Wait waits for the runs that Run has started.
func (s *Service) Wait() { s.runs.done.Wait() }

// mayRun reports whether the ledger would accept a run's writes.
func mayRun(view *state.View, org directory.OrganizationID) bool {
	o, ok := view.Organization(org)
	return ok && view.Settings().SCIMBlockReasonFor(o.Record()) == directory.SCIMNotBlocked && view.LatestMove(org).CheckWritable() == nil
}

func (s *Service) syncWhileLeader(ctx context.Context, org directory.OrganizationID, isLeader func() bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		for pause.For(ctx, time.Second) == nil && isLeader() {
		}
		cancel()
	}()
	if err := s.Sync(ctx, org); err != nil && ctx.Err() == nil {
		s.Logger.WarnContext(ctx, "Google Workspace sync did not finish", slog.String("organization", string(org)), slog.Any("error", err))
		_ = pause.For(ctx, retryPause)
	}
}
