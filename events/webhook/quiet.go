package webhook

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/service/ledger"
)

// PrepareEndOfQuietMode makes a snapshot due for every webhook of a restored region below level 17. From that level on, the ledger
// does so itself. A region is below it if an older release restored it, and not all of its nodes have been upgraded since.
// An acknowledgment does not modify the webhook, so a second restore of this kind from the same backup repeats the event's ID.
func (s *Service) PrepareEndOfQuietMode(ctx context.Context) error {
	return ledger.RetryIfStale(func() error { return s.makeSnapshotsDue(ctx) })
}

// makeSnapshotsDue fails with KindStale if a replay has moved a cursor, because the ledger then ignores the acknowledgment.
func (s *Service) makeSnapshotsDue(ctx context.Context) error {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil || view.QuietSince() == 0 || view.Level() >= command.Level17 {
		return err
	}
	for w := range view.Webhooks() {
		if w.Cursor.IsSnapshotDue() {
			continue // An earlier attempt has marked this webhook.
		}
		ack := &command.AckWebhook{ID: w.ID, Before: w.Cursor, Cursor: w.Cursor.WithSnapshotDue()}
		result, err := s.Propose(ctx, newSenderCall(w), ack)
		if err != nil {
			return err
		}
		if !result.Changed {
			return &directory.Error{Kind: directory.KindStale}
		}
	}
	return nil
}
