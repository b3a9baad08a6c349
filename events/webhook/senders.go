package webhook

import (
	"context"
	"sync"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// senderSet tracks the webhooks that this node delivers events to. Each webhook has its own goroutine, so a failing
// receiver does not delay the others.
//
// Every unpaused webhook in seen is either running or unattended, so Run needs to check only the unattended webhooks and
// those that have changed.
type senderSet struct {
	mu         sync.Mutex
	seen       state.WebhookSet // the webhooks at the last call of Run
	running    map[webhookKey]bool
	unattended []webhookKey // webhooks that may need a sender
	wg         sync.WaitGroup
}

type webhookKey struct {
	organization directory.OrganizationID
	id           directory.WebhookID
}

func newSenderSet() *senderSet { return &senderSet{running: make(map[webhookKey]bool)} }

// Run starts a sender goroutine for each unpaused webhook that does not have one. The senders stop when ctx is done. If
// isLeader returns false, each sender stops the next time it wakes, before it sends anything.
func (s *Service) Run(ctx context.Context, isLeader func() bool) error {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	view.WebhookSet().Diff(s.seen, func(w *directory.Webhook) {
		s.unattended = append(s.unattended, webhookKey{w.Organization, w.ID})
	})
	for _, key := range s.unattended {
		if w, ok := view.Webhook(key.organization, key.id); ok && !w.Paused && !s.running[key] {
			s.running[key] = true
			s.wg.Go(func() {
				defer s.release(key)
				s.runSender(ctx, key, isLeader)
			})
		}
	}
	s.seen, s.unattended = view.WebhookSet(), nil
	return nil
}

// release records that a sender has stopped. Its webhook may have been resumed or restored in the meantime.
func (s *senderSet) release(key webhookKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.running, key)
	s.unattended = append(s.unattended, key)
}

// Wait blocks until all senders started by Run have stopped.
func (s *Service) Wait() { s.wg.Wait() }
