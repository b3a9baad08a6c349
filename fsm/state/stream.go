package state

import (
	"math"

	"domicile/fsm/directory"
)

// countPruned is called when retention drops the entries of one type from the first to the last position, which differ only in their
// ordinals. It counts them for each of the organization's log streams that still waits for them. A reader could not find this out
// afterward, because the logs do not record what they have dropped.
func (s *State) countPruned(o *Organization, eventType string, first, last directory.EventPosition) {
	if Webhooks.Count(s) == 0 {
		return
	}
	var changed []*directory.Webhook
	for w := range s.WebhooksOf(o.record.ID) {
		if !w.IsStream() || !w.Cursor.Before(last) || !w.SubscribesToAny(eventType) {
			continue
		}
		waiting := last.Ordinal - first.Ordinal + 1
		if !w.Cursor.Before(first) {
			waiting = last.Ordinal - w.Cursor.Ordinal
		}
		next := *w
		next.Pruned.Count += uint64(waiting)
		next.Pruned.Last = s.at
		changed = append(changed, &next)
	}
	for _, w := range changed {
		Webhooks.Put(s, w)
	}
}

// earliestStreamCursor returns the position up to which none of the organization's log streams waits for an entry.
func (s *State) earliestStreamCursor(o *Organization) directory.EventPosition {
	earliest := directory.EventPosition{Seq: math.MaxUint64}
	if Webhooks.Count(s) == 0 {
		return earliest
	}
	for w := range s.WebhooksOf(o.record.ID) {
		if w.IsStream() && w.Cursor.Before(earliest) {
			earliest = w.Cursor
		}
	}
	return earliest
}

// countPrunedEvent is countPruned for a row of the feed.
func (s *State) countPrunedEvent(o *Organization, e *event) {
	s.countPruned(o, e.common.Kind.String(), e.position(), e.lastPosition())
}

// countPrunedRow is countPruned for the oldest row of a log.
func (k *logKind) countPrunedRow(s *State, o *Organization) {
	if first, ok := k.of(o).First(); ok && k.eventType != "" {
		first.Ordinal += k.feedOffset
		s.countPruned(o, k.eventType, first, first)
	}
}
