package simulate

import (
	"context"
	"errors"
	"sync"
	"time"

	"domicile/internal/pause"
)

// task brings one object up to date. It can be done again after it failed.
type task struct {
	object string
	run    func(context.Context) error
}

// permanentError is an error that no further try will change: it becomes a difference.
type permanentError struct{ kind, detail string }

func (r *permanentError) Error() string { return r.kind + ": " + r.detail }

// newRejectionError words the refusal of a request.
func newRejectionError(r *request, resp *response) error {
	return &permanentError{KindRejected, r.String() + " was answered " + statusText(resp)}
}

// rounds is how often an object that failed gets another turn. Providers do that with each of their cycles, which are 40
// minutes apart; here the first turn comes after initialRoundDelay, and each later one after twice the time.
const (
	maxRounds         = 8
	initialRoundDelay = 500 * time.Millisecond
)

// runPhase does the tasks, and what failed once more at the end, as often as there are rounds.
func (s *session) runPhase(ctx context.Context, name string, tasks []task) error {
	if len(tasks) == 0 {
		return nil
	}
	p := Phase{Name: name, Objects: len(tasks)}
	start, requests, done := time.Now(), s.client.stats.requestCount(), 0
	s.Progress(Progress{name, 0, len(tasks)})
	attempts := maxRounds
	if !s.connected { // a connection test fails at once, as the button of the provider does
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

type failure struct {
	task
	err error
}

// runParallel does all tasks and returns those that are worth another turn. settled is called for each of the others.
func (s *session) runParallel(ctx context.Context, tasks []task, onDone func()) []failure {
	var (
		mu     sync.Mutex
		failed []failure // guarded by mu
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
					failed = append(failed, failure{t, err})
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

// recordError notes an error that will not go away.
func (s *session) recordError(object string, err error) {
	if r, ok := errors.AsType[*permanentError](err); ok {
		s.findings.add(r.kind, object, r.detail)
		return
	}
	s.findings.add(KindBadResponse, object, err.Error())
}
