package events

import (
	"context"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// StaleCursor returns a position that no feed has, because it has no time. A webhook with this cursor has missed events, and still
// expects the log rows from the given seq on.
func StaleCursor(seq uint64) directory.EventPosition {
	return directory.EventPosition{Seq: seq, Ordinal: 1}
}

// MakeStale returns the progress of a webhook that continues in another feed. Its earlier failures do not count against the next event.
func MakeStale(p directory.WebhookProgress) directory.WebhookProgress {
	return p.WithAttempts(StaleCursor(p.Cursor.Seq), 0, nil)
}

// NeedsSnapshot reports whether a webhook's cursor is stale, or marked because a snapshot is due.
func NeedsSnapshot(cursor directory.EventPosition) bool {
	return cursor == StaleCursor(cursor.Seq) || cursor.IsSnapshotDue()
}

// ReadGap is for a webhook whose position gave KindGone. Logs outlast the feed's events, and a snapshot does not contain them, so
// ReadGap returns the next log rows in the gap. If there are none, the page's Next is where the webhook continues after a snapshot.
func (s *Service) ReadGap(ctx context.Context, call api.Call, gone directory.EventPosition, opts ReadOptions) (Page, error) {
	view, err := s.viewer.View(ctx, state.Confirmed())
	if err != nil {
		return Page{}, err
	}
	feed, err := findFeed(view, call)
	if err != nil {
		return Page{}, err
	}
	if gone.IsSnapshotDue() {
		return Page{Next: gone.Unmarked(), View: view}, nil
	}
	page := Page{Next: completeAfter(feed, opts.Sessions), View: view}
	if !opts.Logs || gone.Seq == 0 { // Older releases do not say which rows a webhook has had.
		return page, nil
	}
	o, isOrganization := view.Organization(directory.OrganizationID(call.Organization))
	if gone.Before(page.Next) {
		merged := eventMerger{after: gone, size: opts.Size}
		merged.addLogsOf(view, o)
		page.Events = slices.DeleteFunc(merged.events, func(e PositionedEvent) bool { return !e.Position.Before(page.Next) })
	} else if isOrganization {
		// Months of rows that the webhook has had would delay every new event.
		if row := lastLogRowBefore(view, o, gone.Seq); page.Next.Before(row) {
			page.Next = row
		}
	}
	return page, nil
}

// lastLogRowBefore returns the position of the organization's last log row before a seq, or zero if there is none.
func lastLogRowBefore(view *state.View, o *state.Organization, seq uint64) directory.EventPosition {
	var last PositionedEvent
	q := state.LogQuery{Before: directory.EventPosition{Seq: seq}}
	for row := range o.FindAuditRows(q) {
		last = newAuditEvent(o.Record(), directory.OffsetAudit, row)
		break
	}
	for row := range o.FindSignIns(state.AnyOutcome, q) {
		if row.Seq >= last.Position.Seq {
			last = newSignInEvent(o, row)
		}
		break
	}
	markIfRestored(&last, view.Tombstone(o.Record().ID))
	return last.Position
}

// FormatGapID returns the ID of the event that tells a webhook to read a snapshot and to continue at next. A receiver drops an event
// whose ID it has seen, so the ID is that of no other event, also after another move or restore. It stays the same between attempts.
func FormatGapID(view *state.View, w *directory.Webhook, next directory.EventPosition) string {
	return FormatOutOfOrderEventID(next, directory.EventPosition{
		Seq: max(w.Version, view.LatestMove(w.Organization).Version),
		At:  max(w.Modified, view.Tombstone(w.Organization).Deleted),
	})
}
