package recovery

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/wait"
)

// partProposer calls a function before it proposes an archive part.
type partProposer struct {
	command.Proposer
	before func() error
}

func (p partProposer) Propose(ctx context.Context, c command.Command) (command.Result, error) {
	if c.Payload.Kind() == command.KindStagePart {
		if err := p.before(); err != nil {
			return command.Result{}, err
		}
	}
	return p.Proposer.Propose(ctx, c)
}

// newWorldWithLargeDeletedOrganization also returns the description of the organization before its deletion.
func newWorldWithLargeDeletedOrganization(t *testing.T) (*world, []string) {
	w := newWorld(t)
	w.MustApplyMany(acme, 1000, func(i int) command.Payload {
		c := newCreateUserCommand(directory.ResourceID(fmt.Sprint(i)), directory.SourceSCIM)
		c.Attributes = fmt.Sprintf(`{"userName":%q,"title":"%04000d"}`, c.UserName, i)
		return c
	})
	before := w.describeState()
	w.deleteOrganization()
	return w, before
}

func TestRecover_writesPartsConcurrently(t *testing.T) {
	w, before := newWorldWithLargeDeletedOrganization(t)
	var started atomic.Int32
	release, done := make(chan struct{}), make(chan error)
	w.Proposer = partProposer{w.Proposer, func() error {
		started.Add(1)
		<-release
		return nil
	}}
	go func() {
		_, err := w.runRecovery(t.Context(), asOperator, api.Recovery{})
		done <- err
	}()
	wait.Until(t, "several parts are being written", func() bool { return started.Load() == maxConcurrentParts })
	close(release)
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	w.wantState(before)
}

func TestRecover_resumesAfterFailedPartAndDeadline(t *testing.T) {
	w, before := newWorldWithLargeDeletedOrganization(t)
	var proposed atomic.Int32
	w.Proposer = partProposer{w.Proposer, func() error {
		if proposed.Add(1) == 2 {
			return directory.Unavailable(time.Second, nil, "no leader")
		}
		w.Advance(requestTimeout)
		return nil
	}}
	requests, failures := 0, 0
	for done := false; !done; requests++ {
		result, err := w.runRecovery(t.Context(), asOperator, api.Recovery{})
		if done = err == nil && result.Remaining == 0; err != nil {
			failures++
		}
		if requests > 100 {
			t.Fatalf("the restore makes no progress: %v", err)
		}
	}
	if failures != 1 || requests < 3 || w.view().PendingArchiveBytes() != 0 {
		t.Errorf("%d requests, %d failures, %d pending bytes", requests, failures, w.view().PendingArchiveBytes())
	}
	w.wantState(before)
}
