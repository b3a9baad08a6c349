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
	touchFlushInterval = 10 * time.Second // between two writings
	touchWriteTimeout  = 10 * time.Second // for one, which may wait for a new leader
	maxTouches         = 50_000           // sessions whose use waits to be written on this node
)

// touchBuffer collects when sessions were last used, so that a request does not cause a write. What it holds is lost when the
// process ends; the next use of the session is recorded instead.
type touchBuffer struct {
	mu   sync.Mutex
	uses map[directory.Hash]directory.Time // guarded by mu
}

func newTouchBuffer() *touchBuffer {
	return &touchBuffer{uses: make(map[directory.Hash]directory.Time)}
}

// add keeps the last use of a session; false over the bound.
func (t *touchBuffer) add(hash directory.Hash, at directory.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, known := t.uses[hash]; !known && len(t.uses) >= maxTouches {
		return false
	}
	t.uses[hash] = max(t.uses[hash], at)
	return true
}

// drain returns what was gathered, in commands of a bounded size, and forgets it.
func (t *touchBuffer) drain() []command.TouchSessions {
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

// Touch notes that a session is used without its cookie, by an application.
func (s *Service) Touch(session *directory.Session) { s.touch(session, s.now()) }

// touch notes that a session is used, where that is worth a write.
func (s *Service) touch(session *directory.Session, now directory.Time) {
	if session.ShouldTouch(now) && !s.touches.add(session.Hash, now) {
		s.deps.Metrics.touchesDropped.Inc()
	}
}

// flushTouches writes the buffered uses every ten seconds. It waits while this node is cut off. Uses that could not be written are
// buffered again; a repeat does no harm, because the ledger keeps only the latest use.
func (s *Service) flushTouches(ctx context.Context) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return
	}
	for _, batch := range s.touches.drain() {
		if view.Level() < command.SecondLevel {
			continue // the ledger does not take them yet
		}
		if err := s.writeTouchBatch(ctx, &batch); err != nil {
			s.deps.Logger.WarnContext(ctx, "uses of sessions wait to be noted", slog.Any("error", err))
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

func (s *Service) writeTouchBatch(ctx context.Context, batch *command.TouchSessions) error {
	ctx, cancel := context.WithTimeout(ctx, touchWriteTimeout)
	defer cancel()
	_, err := propose(ctx, s.deps.Proposer, command.Command{Actor: serviceActor, Payload: batch})
	return err
}
