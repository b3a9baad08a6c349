package webhook

import (
	"context"

	"domicile/events"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Replay moves a webhook to another position in the feed. It fails with KindInvalid for an invalid request,
// KindNotFound if the webhook does not exist, KindGone if the events have expired, and KindConflict if there is no
// rejected event to skip.
func (s *Service) Replay(ctx context.Context, call api.Call, in api.WebhookReplay) (api.Webhook, error) {
	return s.modify(ctx, call, func(w *directory.Webhook) (*directory.EventPosition, error) {
		if in.Skip == (in.After != "") {
			return nil, directory.Errorf(directory.KindInvalid, "after",
				"specify exactly one of \"after\" and \"skip\"")
		}
		switch {
		case in.Skip && w.IsStream():
			return findRejectedBatch(w)
		case in.After == events.CursorOldest && w.IsStream():
			return findStreamStart(w), nil
		case in.Skip:
			return s.findRejectedEvent(ctx, w)
		}
		scope, options := newFeedCall(w), newReadOptions(w, 1)
		from, err := s.Events.ResolveCursor(ctx, scope, in.After, options.Sessions)
		if err != nil {
			return nil, err
		}
		if in.After == events.CursorOldest {
			return s.findReplayStart(ctx, w, from, options.Sessions)
		}
		options.StoredCursor = false // The caller may name an event that a restore has lost.
		_, err = s.Events.ReadAfter(ctx, scope, from, options)
		if w.Cursor.IsSnapshotDue() { // No replay takes back the events that a restored region has lost.
			from = from.WithSnapshotDue()
		}
		return &from, err
	})
}

// findRejectedEvent returns the position of the event that blocks a webhook, or its cursor if that event was removed.
func (s *Service) findRejectedEvent(ctx context.Context, w *directory.Webhook) (*directory.EventPosition, error) {
	page, err := s.readNextEvents(ctx, w, w.Cursor, newReadOptions(w, 1))
	switch {
	case err != nil:
		return nil, err
	case w.Failing == 0 || len(page.Events) > 0 && page.Events[0].Type == typeSnapshot && !w.Cursor.IsSnapshotDue():
		// Without the mark, snapshot.needed has not been tried, and the rejected event has expired.
		return nil, directory.Errorf(directory.KindConflict, "skip", "there is no rejected event to skip")
	case len(page.Events) == 0:
		return &w.Cursor, nil
	}
	return &page.Events[0].Position, nil
}

// findReplayStart returns the cursor of a webhook that is replayed from the oldest position that its feed accepts. The feed's events
// do not replace those that were lost, so the webhook keeps its claim to snapshot.needed and to the log rows in a gap.
func (s *Service) findReplayStart(
	ctx context.Context, w *directory.Webhook, oldest directory.EventPosition, sessions events.SessionInterest,
) (*directory.EventPosition, error) {
	if sessions == events.SessionsRequired {
		earlier, ok, err := s.findChangesBefore(ctx, newFeedCall(w), oldest)
		if err != nil {
			return nil, err
		}
		if ok {
			return earlierOf(w.Cursor, earlier), nil
		}
	}
	if events.NeedsSnapshot(w.Cursor) {
		oldest = oldest.WithSnapshotDue()
	}
	return earlierOf(w.Cursor, oldest), nil
}

func earlierOf(cursor, start directory.EventPosition) *directory.EventPosition {
	if cursor.Before(start) {
		return &cursor
	}
	return &start
}

// findChangesBefore returns the start of the feed if it has events before a position, from a time whose ends of sessions were
// dropped. A webhook that is replayed from there gets snapshot.needed, instead of silently skipping those events.
func (s *Service) findChangesBefore(
	ctx context.Context, scope api.Call, position directory.EventPosition,
) (start directory.EventPosition, ok bool, err error) {
	if start, err = s.Events.ResolveCursor(ctx, scope, events.CursorOldest, events.SessionsOmitted); err != nil {
		return start, false, err
	}
	page, err := s.Events.ReadAfter(ctx, scope, start, events.ReadOptions{Size: 1, Sessions: events.SessionsOmitted})
	return start, len(page.Events) > 0 && page.Next.Before(position), err
}
