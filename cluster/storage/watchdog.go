package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// ErrStalled means that a disk operation has been running for too long, so the node currently cannot write.
var ErrStalled = errors.New("storage_stalled")

// Names of the operations that the watchdog times. They are passed to OnStall and Faults, and appear in errors and
// metrics.
const (
	OpStoreLogs   = "store_logs"
	OpGetLog      = "get_log"
	OpDeleteRange = "delete_range"
	OpBounds      = "bounds"
	OpSet         = "set"
	OpGet         = "get"
)

var ops = [...]string{OpStoreLogs, OpGetLog, OpDeleteRange, OpBounds, OpSet, OpGet}

// watchdog tracks the disk calls in progress and reports any call that hangs. Raft does not detect this: a leader with
// a hung disk keeps sending heartbeats and remains the leader.
type watchdog struct {
	slow    time.Duration
	stall   time.Duration
	tick    time.Duration
	onStall func(op string, d time.Duration)
	metrics *metrics
	logger  *slog.Logger

	slowest atomic.Pointer[slowCall] // longest-running slow call, or nil if there is none
	stop    chan struct{}
	done    sync.WaitGroup

	mu    sync.Mutex
	next  uint64
	calls map[uint64]*diskCall // calls in progress; guarded by mu
}

type diskCall struct {
	op     string
	start  time.Time
	warned bool
}

type slowCall struct {
	op    string
	start time.Time
}

func startWatchdog(config Config, metrics *metrics) *watchdog {
	w := &watchdog{
		slow:    config.Settings.slow,
		stall:   config.Stall,
		tick:    config.Settings.tick,
		onStall: config.OnStall,
		metrics: metrics,
		logger:  config.Logger,
		stop:    make(chan struct{}),
		calls:   map[uint64]*diskCall{},
	}
	w.done.Go(w.run)
	return w
}

// Close stops the watchdog and waits for its goroutine to exit.
func (w *watchdog) Close() {
	close(w.stop)
	w.done.Wait()
}

// CheckHealth returns ErrStalled while a slow call is in progress.
func (w *watchdog) CheckHealth() error {
	call := w.slowest.Load()
	if call == nil {
		return nil
	}
	return fmt.Errorf("%w: %s has been running for %s", ErrStalled, call.op, time.Since(call.start).Round(time.Millisecond))
}

// begin records the start of a call. It returns an ID that must be passed to the end method.
func (w *watchdog) begin(op string) uint64 {
	call := &diskCall{op: op, start: time.Now()}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.next++
	w.calls[w.next] = call
	return w.next
}

func (w *watchdog) end(id uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.calls, id)
}

func (w *watchdog) run() {
	ticker := time.NewTicker(w.tick)
	defer ticker.Stop()
	lastTick := time.Now()
	reported := false
	for {
		select {
		case <-w.stop:
			return
		case <-ticker.C:
		}
		now := time.Now()
		if pause := now.Sub(lastTick) - w.tick; pause > w.slow {
			w.subtractProcessPause(pause)
		}
		lastTick = now
		op, d := w.checkCalls(now)
		w.metrics.oldestCall.Set(d.Seconds())
		if d <= w.stall || reported {
			continue
		}
		reported = true
		w.metrics.stalls.Inc()
		w.logger.Error("the disk is not responding", "op", op, "running", d)
		w.onStall(op, d)
	}
}

// subtractProcessPause adjusts the elapsed time of each running call after the whole process was paused, so that the pause is
// not mistaken for a slow disk.
func (w *watchdog) subtractProcessPause(pause time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, call := range w.calls {
		call.start = call.start.Add(pause)
	}
}

// checkCalls logs a warning for each call that has become slow, and returns the name and elapsed time of the
// longest-running call.
func (w *watchdog) checkCalls(now time.Time) (op string, d time.Duration) {
	w.mu.Lock()
	var oldest *diskCall
	var warn []diskCall
	for _, call := range w.calls {
		if oldest == nil || call.start.Before(oldest.start) {
			oldest = call
		}
		if !call.warned && now.Sub(call.start) > w.slow {
			call.warned = true
			warn = append(warn, *call)
		}
	}
	w.mu.Unlock()
	for _, call := range warn {
		w.metrics.slowCalls.WithLabelValues(call.op).Inc()
		w.logger.Warn("a disk operation is slow", "op", call.op, "running", now.Sub(call.start))
	}
	if oldest == nil {
		w.slowest.Store(nil)
		return "", 0
	}
	d = now.Sub(oldest.start)
	if d > w.slow {
		w.slowest.Store(&slowCall{op: oldest.op, start: oldest.start})
	} else {
		w.slowest.Store(nil)
	}
	return oldest.op, d
}
