package oidc

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

const (
	touchFlushInterval = 10 * time.Second // interval between flushes of session activity
	touchWriteTimeout  = 10 * time.Second // timeout for one write, which may wait for a leader election
	maxTouches         = 50_000           // maximum number of sessions with buffered activity on this node
)

// activityBuffer buffers the time at which each session was last used, so that requests do not trigger writes. The buffer
// is lost if the process exits. In that case, activity is recorded the next time the session is used.
type activityBuffer struct {
	mu   sync.Mutex
	uses map[directory.Hash]directory.Time // guarded by mu
}

func newActivityBuffer() *activityBuffer {
	return &activityBuffer{uses: make(map[directory.Hash]directory.Time)}
}

// add records the latest use of a session. It returns false if the buffer is full.
func (t *activityBuffer) add(hash directory.Hash, at directory.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, known := t.uses[hash]; !known && len(t.uses) >= maxTouches {
		return false
	}
	t.uses[hash] = max(t.uses[hash], at)
	return true
}

// drain empties the buffer and returns its contents as commands of at most command.MaxSessionUses entries each.
func (t *activityBuffer) drain() []command.TouchSessions {
	t.mu.Lock()
	uses := t.uses
	t.uses = make(map[directory.Hash]directory.Time)
	t.mu.Unlock()
	var batches []command.TouchSessions
	for hash, at := range uses {
		if n := len(batches); n == 0 || len(batches[n-1].Uses) == command.MaxSessionUses {
			batches = append(batches, command.TouchSessions{})
		}
		last := &batches[len(batches)-1]
		last.Uses = append(last.Uses, command.SessionUse{Hash: hash, At: at})
	}
	return batches
}

// TouchSession records activity on a session. Use it for requests from applications, because those requests do not carry the
// session cookie.
func (s *Service) TouchSession(session *directory.Session) { s.touchSession(session, s.now()) }

// touchSession buffers activity on a session. It does nothing if activity was recorded for the session recently.
func (s *Service) touchSession(session *directory.Session, now directory.Time) {
	if session.ShouldUpdateLastUsed(now) && !s.touches.add(session.Hash, now) {
		s.deps.Metrics.touchesDropped.Inc()
	}
}

// flushSessionActivity writes the buffered session activity to the ledger. Run calls it every ten seconds. While this node is
// partitioned, the activity stays buffered. If a write fails, its entries are buffered again. Duplicates are harmless,
// because the ledger keeps only the latest use.
func (s *Service) flushSessionActivity(ctx context.Context) {
	if _, err := s.deps.Viewer.View(ctx, state.Local()); err != nil {
		return
	}
	for _, batch := range s.touches.drain() {
		if err := s.writeSessionActivity(ctx, &batch); err != nil {
			s.deps.Logger.WarnContext(ctx, "failed to record session activity; will retry", slog.Any("error", err))
			for _, use := range batch.Uses {
				if !s.touches.add(use.Hash, use.At) {
					s.deps.Metrics.touchesDropped.Inc()
				}
			}
			continue
		}
		s.deps.Metrics.touchesWritten.Add(float64(len(batch.Uses)))
	}
}

func (s *Service) writeSessionActivity(ctx context.Context, batch *command.TouchSessions) error {
	ctx, cancel := context.WithTimeout(ctx, touchWriteTimeout)
	defer cancel()
	_, err := propose(ctx, s.deps.Proposer, command.Command{Actor: serviceActor, Payload: batch})
	return err
}
