package backup

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// QuickTimeout limits the reads that a person or a starting node waits for.
	QuickTimeout = 8 * time.Second
	// writeTimeout limits writing a small file.
	writeTimeout = time.Minute
	// runTimeout limits taking a backup, with everything that belongs to it.
	runTimeout = time.Hour
	// maxCalls limits the threads that can hang on a mount whose server is gone.
	maxCalls = 64
)

// errStuck is the error of a call that was not started, because earlier calls hang.
var errStuck = errors.New("still does not respond")

// withTimeout runs f with a timeout. File operations ignore contexts, so f runs in a goroutine and may outlive the call. The caller may read what
// f wrote only if the error is nil.
func (s *Store) withTimeout(ctx context.Context, timeout time.Duration, f func(context.Context) error) error {
	if s.calls.Add(1) > maxCalls {
		s.calls.Add(-1)
		return fmt.Errorf("%s %w", s.Location, errStuck)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	done := make(chan error, 1)
	go func() {
		err := f(ctx)
		s.calls.Add(-1)
		done <- err
	}()
	select {
	case err := <-done:
		if err == nil || ctx.Err() == nil {
			return err
		}
	case <-ctx.Done():
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	return fmt.Errorf("%s does not respond: %w", s.Location, ctx.Err())
}
