package webhook

import (
	"context"

	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// replay is what a change of a webhook does to its deliveries. The zero value does nothing.
type replay struct {
	command.WebhookReplay
	from *directory.EventPosition // the new cursor; nil to keep it
}

// Replay moves a webhook to another position in the feed, or makes it retry. It fails with KindInvalid for an invalid request,
// KindNotFound if the webhook or the delivery does not exist, KindGone if the events after in.After have expired, and KindConflict if
// the webhook's state does not allow the request.
func (s *Service) Replay(ctx context.Context, call api.Call, in api.WebhookReplay) (api.Webhook, error) {
	return s.modify(ctx, call, func(w *directory.Webhook) (replay, error) { return s.planReplay(ctx, w, in) })
}

func (s *Service) planReplay(ctx context.Context, w *directory.Webhook, in api.WebhookReplay) (replay, error) {
	modes := 0
	for _, isSet := range []bool{in.After != "", in.FromDelivery != "", in.Skip, in.Retry} {
		if isSet {
			modes++
		}
	}
	switch {
	case modes != 1:
		return replay{}, directory.Errorf(directory.KindInvalid, "after",
			"specify exactly one of \"after\", \"from_delivery\", \"skip\" and \"retry\"")
	case in.Skip:
		return s.planSkip(ctx, w, in.Event)
	case in.Event != "":
		return replay{}, directory.Errorf(directory.KindInvalid, "event", "\"event\" can be used only with \"skip\"")
	case in.FromDelivery != "":
		return s.planResend(ctx, w, in.FromDelivery)
	case in.Retry && w.Paused:
		return replay{}, directory.Errorf(directory.KindConflict, "", "delivery is paused; resume it instead")
	case in.Retry: // Any new version of the webhook wakes its sender on the leader.
		return replay{WebhookReplay: command.WebhookReplay{Kind: command.ReplayRetry}}, nil
	}
	from, err := s.findPositionAfter(ctx, w, in.After)
	return replay{from: from}, err
}

// findPositionAfter returns the cursor for a replay after an event's ID, or after a keyword.
func (s *Service) findPositionAfter(ctx context.Context, w *directory.Webhook, after string) (*directory.EventPosition, error) {
	if after == events.CursorOldest && w.IsStream() {
		return findStreamStart(w), nil
	}
	scope, options := newFeedCall(w), newReadOptions(w, 1)
	from, err := s.Events.ResolveCursor(ctx, scope, after, options.Sessions)
	if err != nil {
		return nil, err
	}
	if after == events.CursorOldest {
		return s.findReplayStart(ctx, w, from, options.Sessions)
	}
	options.StoredCursor = false // The caller may name an event that a restore has lost.
	_, err = s.Events.ReadAfter(ctx, scope, from, options)
	if w.Cursor.IsSnapshotDue() { // No replay takes back the events that a restored region has lost.
		from = from.WithSnapshotDue()
	}
	return &from, err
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
