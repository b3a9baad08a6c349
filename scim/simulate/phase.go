package simulate

import (
	"context"
	"errors"
	"sync"
	"time"

	"domicile/internal/pause"
)

// task brings one user or group up to date. It can be retried after a failure.
type task struct {
	object string
	run    func(context.Context) error
}

// permanentError is an error that retrying will not fix. It is reported as a Difference.
type permanentError struct{ kind, detail string }

func (e *permanentError) Error() string { return e.kind + ": " + e.detail }

// newRejectionError returns an error that describes the server's rejection of a request.
func newRejectionError(r *request, resp *response) error {
	return &permanentError{KindRejected, r.String() + " returned status " + statusText(resp)}
}

// A task is attempted up to maxRounds times. Real IdPs retry a failed task in their next cycle, 40 minutes later. The
// simulator waits only initialRoundDelay, and doubles the delay in each round.
const (
	maxRounds         = 8
	initialRoundDelay = 500 * time.Millisecond
)

// runPhase runs the tasks and adds the phase to the report. Tasks that fail with a temporary error are run again, for
// up to maxRounds rounds in total.
func (s *session) runPhase(ctx context.Context, name string, tasks []task) error {
	if len(tasks) == 0 {
		return nil
	}
	p := Phase{Name: name, Objects: len(tasks)}
	start := time.Now()
	requests := s.client.stats.requestCount()
	done := 0
	s.Progress(Progress{name, 0, len(tasks)})
	attempts := maxRounds
	if !s.connected { // like a real IdP, do not retry the connection test
		attempts = 1
	}
	for round := 0; len(tasks) > 0; round++ {
		failed := s.runParallel(ctx, tasks, func() {
			done++
			s.Progress(Progress{name, done, p.Objects})
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		tasks = nil
		for _, f := range failed {
			if round+1 == attempts {
				s.findings.add(KindFailed, f.object, f.err.Error())
				continue
			}
			s.client.stats.recordRetry()
			tasks = append(tasks, f.task)
		}
		if len(tasks) > 0 {
			if err := pause.For(ctx, min(initialRoundDelay<<round, s.MaxWait)); err != nil {
				return err
			}
		}
	}
	p.Duration, p.Requests = time.Since(start), s.client.stats.requestCount()-requests
	s.report.Phases = append(s.report.Phases, p)
	return nil
}

type taskFailure struct {
	task
	err error
}

// runParallel runs the tasks concurrently and returns those that should be retried. It calls onDone for each task that
// needs no retry.
func (s *session) runParallel(ctx context.Context, tasks []task, onDone func()) []taskFailure {
	var (
		mu     sync.Mutex
		failed []taskFailure // guarded by mu
		wg     sync.WaitGroup
	)
	queue := make(chan task)
	for range s.Concurrency {
		wg.Go(func() {
			for t := range queue {
				err := t.run(ctx)
				retry := errors.Is(err, errUnavailable)
				if err != nil && !retry && ctx.Err() == nil {
					s.recordError(t.object, err)
				}
				mu.Lock()
				if retry {
					failed = append(failed, taskFailure{t, err})
				} else {
					onDone()
				}
				mu.Unlock()
			}
		})
	}
	for _, t := range tasks {
		queue <- t
	}
	close(queue)
	wg.Wait()
	return failed
}

// recordError records a permanent error as a difference.
func (s *session) recordError(object string, err error) {
	if e, ok := errors.AsType[*permanentError](err); ok {
		s.findings.add(e.kind, object, e.detail)
		return
	}
	s.findings.add(KindBadResponse, object, err.Error())
}
