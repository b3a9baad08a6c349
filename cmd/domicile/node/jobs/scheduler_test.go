package jobs

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/test/wait"

	"github.com/prometheus/client_golang/prometheus"
)

// Jobs run independently on the leader. A job that hangs or panics does not block the others.
func TestScheduler_runsJobsIndependently(t *testing.T) {
	var leads, hangs atomic.Bool
	var good atomic.Int64
	var log strings.Builder
	c := New(Deps{
		Viewer: newTestEnv(t), IsLeader: leads.Load, Logger: slog.New(slog.NewTextHandler(&log, nil)),
		Metrics: NewMetrics(prometheus.NewRegistry()),
	})
	for _, d := range c.jobs {
		if !slices.Contains([]string{"errands", "secret reminders", "hold reminders", "stopped keys", "ends"}, d.name) {
			t.Errorf("job %q is scheduled although its dependencies are missing", d.name)
		}
	}
	c.jobs = []job{
		{"hangs", time.Millisecond, func(ctx context.Context) error {
			hangs.Store(true)
			<-ctx.Done()
			return ctx.Err()
		}, nil},
		{"panics", time.Millisecond, func(context.Context) error { panic("rosa@acme.example") }, nil},
		{"fails", time.Millisecond, func(context.Context) error { return errors.New("no") }, nil},
		{"good", time.Millisecond, func(context.Context) error {
			good.Add(1)
			return nil
		}, nil},
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		c.Run(ctx)
		close(done)
	}()
	leads.Store(true)
	wait.Until(t, "all jobs run", func() bool {
		return hangs.Load() && good.Load() > 10 && counterValue(t, c.Metrics.runs.WithLabelValues("panics", "failed")) > 2 &&
			counterValue(t, c.Metrics.runs.WithLabelValues("fails", "failed")) > 2
	})
	leads.Store(false)
	cancel()
	<-done
	if text := log.String(); strings.Contains(text, "rosa") || !strings.Contains(text, "panic of type string") {
		t.Errorf("unexpected log output:\n%.2000s", text)
	}
}

func TestScheduler_followerRunsNoJobs(t *testing.T) {
	var checks, ran atomic.Int64
	c := New(Deps{IsLeader: func() bool {
		checks.Add(1)
		return false
	}, Metrics: NewMetrics(prometheus.NewRegistry())})
	c.jobs = []job{{"good", time.Millisecond, func(context.Context) error {
		ran.Add(1)
		return nil
	}, nil}}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		c.Run(ctx)
		close(done)
	}()
	wait.Until(t, "the follower has checked for leadership", func() bool { return checks.Load() > 5 })
	cancel()
	<-done
	if ran.Load() != 0 {
		t.Errorf("a follower ran a job %d times", ran.Load())
	}
}

// Each time a node becomes leader, it runs all jobs immediately, regardless of their intervals.
func TestScheduler_newLeaderRunsJobsImmediately(t *testing.T) {
	var leads atomic.Bool
	var ran, waited, checks atomic.Int64
	c := New(Deps{Viewer: newTestEnv(t), IsLeader: func() bool {
		checks.Add(1)
		return leads.Load()
	}, Metrics: NewMetrics(prometheus.NewRegistry())})
	c.poll = time.Millisecond
	c.jobs = []job{{"rare", 24 * time.Hour, func(context.Context) error {
		ran.Add(1)
		return nil
	}, func() { waited.Add(1) }}}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		c.Run(ctx)
		close(done)
	}()
	for term := range int64(2) {
		leads.Store(true)
		wait.Until(t, "the job runs", func() bool { return ran.Load() == term+1 })
		leads.Store(false)
		before := checks.Load()
		wait.Until(t, "the node notices that it lost leadership", func() bool { return checks.Load() > before+1 })
	}
	cancel()
	<-done
	if ran.Load() != 2 || waited.Load() != 1 {
		t.Errorf("ran %d times and was waited for %d times", ran.Load(), waited.Load())
	}
}

func TestScheduler_longRunDoesNotDelayNextRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = 15 * time.Minute
		c := New(Deps{Viewer: newTestEnv(t), IsLeader: func() bool { return true }, Metrics: NewMetrics(prometheus.NewRegistry())})
		ctx, cancel := context.WithCancel(t.Context())
		var starts []time.Time
		c.jobs = []job{{"slow", interval, func(context.Context) error {
			if starts = append(starts, time.Now()); len(starts) == 2 {
				cancel()
			}
			time.Sleep(interval / 3)
			return nil
		}, nil}}
		c.Run(ctx)
		if gap := starts[1].Sub(starts[0]); (gap - interval).Abs() > interval/9 {
			t.Errorf("the runs started %s apart, want about %s", gap, interval)
		}
	})
}

// levelViewer serves no view while its level is 0, like a node whose data has not been migrated.
type levelViewer struct{ level atomic.Uint64 }

func (v *levelViewer) View(context.Context, state.Freshness) (*state.View, error) {
	if v.level.Load() == 0 {
		return nil, errors.New("unavailable")
	}
	s := state.New(identity)
	s.SetLevel(v.level.Load())
	return s.Publish(), nil
}

func TestScheduler_runsJobsOnceViewsAreServedAndWhenTheLevelRises(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var viewer levelViewer
		var runs atomic.Int64
		c := New(Deps{Viewer: &viewer, IsLeader: func() bool { return true }, Metrics: NewMetrics(prometheus.NewRegistry())})
		c.jobs = []job{{"daily", 24 * time.Hour, func(context.Context) error {
			runs.Add(1)
			return nil
		}, nil}}
		go c.Run(t.Context())
		for want, level := range []uint64{0, levels.Previous, levels.Previous + 1} {
			viewer.level.Store(level)
			if time.Sleep(time.Hour); runs.Load() != int64(want) {
				t.Errorf("at level %d, the job has run %d times, want %d", level, runs.Load(), want)
			}
		}
	})
}

func TestJitter(t *testing.T) {
	seen := make(map[time.Duration]bool)
	for range 1000 {
		d := seal.Jitter(10 * time.Second)
		if d < 9*time.Second || d > 11*time.Second {
			t.Fatalf("%v differs from ten seconds by more than a tenth", d)
		}
		seen[d] = true
	}
	if len(seen) < 100 {
		t.Errorf("only %d distinct durations in 1000 samples", len(seen))
	}
}
