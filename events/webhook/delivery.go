package webhook

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/disclosure"
)

// DeliveryDetails is a recent delivery with its events. No payload is stored, so the events are those that the feed has now.
type DeliveryDetails struct {
	Events     []api.Event
	NeedsLogs  bool // whether the events are left out, because the caller may not read logs
	HasNoEvent bool // whether the delivery was a notice that the feed never had
	CanResend  bool
}

func formatDeliveryID(d *directory.Delivery) string {
	return strconv.FormatInt(int64(d.At), 36) + "-" + directory.FormatPair(d.Event.Seq, d.Event.Ordinal)
}

func findDelivery(w *directory.Webhook, id string) (*directory.Delivery, error) {
	for i := range slices.Backward(w.Deliveries) {
		if d := &w.Deliveries[i]; formatDeliveryID(d) == id {
			return d, nil
		}
	}
	return nil, directory.Errorf(directory.KindNotFound, "", "this delivery is not among the last %d", directory.MaxDeliveries)
}

// GetDelivery returns the details of the delivery call.ChildID. They have nothing that the webhook would not receive, and nothing that
// the caller could not read in the feed. It fails with KindNotFound if the webhook no longer has the delivery.
func (s *Service) GetDelivery(ctx context.Context, call api.Call) (details DeliveryDetails, err error) {
	_, w, err := s.find(ctx, call)
	if err != nil {
		return details, err
	}
	d, err := findDelivery(w, call.ChildID)
	if err != nil {
		return details, err
	}
	if details.CanResend, err = s.canResendFrom(ctx, w, d); err != nil {
		return details, err
	}
	details.NeedsLogs = mayHaveLogs(w, d) && !call.HasScope("logs:read")
	details.HasNoEvent = d.Type == typeSnapshot
	if !details.NeedsLogs && !details.HasNoEvent {
		details.Events, err = s.readDeliveredEvents(ctx, call, w, d)
	}
	return details, err
}

func mayHaveLogs(w *directory.Webhook, d *directory.Delivery) bool {
	return w.IsStream() || strings.HasPrefix(d.Type, directory.TypeAudit) || d.Type == directory.TypeSignIn || d.Type == directory.TypeRefusal
}

func (s *Service) readDeliveredEvents(
	ctx context.Context, call api.Call, w *directory.Webhook, d *directory.Delivery,
) (found []api.Event, err error) {
	scope := newFeedCall(w)
	scope.Attributes = slices.DeleteFunc(slices.Clone(w.Attributes), func(name string) bool { return !disclosure.CanReadAttribute(call, name) })
	after, options := positionBefore(d.Event), events.ReadOptions{Size: 1, Logs: mayHaveLogs(w, d), AcceptsGaps: true}
	isDelivered := func(e *events.PositionedEvent) bool { return e.Position == d.Event }
	if w.IsStream() {
		// With other options than the sender had, entries that the stream never gets could fill the page.
		after, options = findStreamPosition(d.Start), newReadOptions(w, batchSize)
		isDelivered = func(e *events.PositionedEvent) bool {
			return d.HasStart && !d.Event.Before(e.Position) && isSentTo(w, e)
		}
	}
	page, err := s.Events.ReadAfter(ctx, scope, after, options)
	if directory.KindOf(err) == directory.KindGone { // The delivery is from before a move.
		return nil, nil
	}
	for i := range page.Events {
		if isDelivered(&page.Events[i]) {
			found = append(found, page.Events[i].Event)
		}
	}
	return found, err
}

func positionBefore(p directory.EventPosition) directory.EventPosition {
	if p.Ordinal == 0 {
		return directory.PositionBeforeSeq(p.Seq)
	}
	return directory.EventPosition{Seq: p.Seq, Ordinal: p.Ordinal - 1}
}

// planResend moves a webhook back to the start of one of its deliveries.
func (s *Service) planResend(ctx context.Context, w *directory.Webhook, id string) (replay, error) {
	d, err := findDelivery(w, id)
	if err != nil {
		return replay{}, err
	}
	switch canResend, err := s.canResendFrom(ctx, w, d); {
	case err != nil:
		return replay{}, err
	case !canResend:
		return replay{}, directory.Errorf(directory.KindConflict, "",
			"this delivery cannot be resent, because it is already waiting to be sent, or the feed no longer goes back that far")
	}
	r := command.WebhookReplay{Kind: command.ReplayResend, EventID: formatEventID(w, d.Start, d.Event), Entries: d.Entries}
	if !w.IsStream() {
		r.EventType = d.Type
	}
	return replay{from: &d.Start, WebhookReplay: r}, nil
}

// canResendFrom reports whether a replay from a delivery would skip no event, and drop no notice of a gap.
func (s *Service) canResendFrom(ctx context.Context, w *directory.Webhook, d *directory.Delivery) (bool, error) {
	isPast := d.HasStart && d.Start.Before(w.Cursor) && !w.Cursor.Before(d.Event)
	if !isPast || events.NeedsSnapshot(d.Start) || events.NeedsSnapshot(w.Cursor) {
		return false, nil
	}
	_, err := s.Events.ReadAfter(ctx, newFeedCall(w), d.Start, newReadOptions(w, 1))
	if directory.KindOf(err) == directory.KindGone {
		return false, nil
	}
	return err == nil, err
}
