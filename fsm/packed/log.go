package packed

import (
	"iter"
	"sort"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// Log is a sequence of rows in ascending order of position. The zero value is an empty log. Like a tree, a Log is copy-on-write,
// and can be copied by assignment.
type Log struct {
	sealed tree.Of[*segment] // ordered by last position; nil until the first segment is sealed
	open   *segment          // the newest rows; may be nil

	first        Position
	rows, hidden int32
	size         int

	// With segment.latest, the lag allows a binary search by time. The range may include rows that were dropped, and differ between
	// nodes, so it must not affect any result.
	times timeRange
}

// Len returns the number of rows.
func (l *Log) Len() int { return int(l.rows) }

// StoredSize returns an upper bound of the bytes that WriteSegments writes without summaries. It is the same on every node.
func (l *Log) StoredSize() int { return l.size }

// First returns the position of the oldest row.
func (l *Log) First() (Position, bool) { return l.first, l.rows > 0 }

// Last returns the position of the newest row.
func (l *Log) Last() (Position, bool) {
	if s := l.lastSegment(); s != nil {
		return s.last, true
	}
	return Position{}, false
}

// FirstFrom returns the position of the first row at or after a position.
func (l *Log) FirstFrom(from Position) (Position, bool) {
	for s := range l.segmentsFrom(from) {
		for row := range s.visibleSlots {
			if !row.Before(from) {
				return row.Position, true
			}
		}
	}
	return Position{}, false
}

// Positions yields the positions of all rows, oldest first.
func (l *Log) Positions(yield func(Position) bool) {
	for s := range l.segmentsFrom(Position{}) {
		for row := range s.visibleSlots {
			if !yield(row.Position) {
				return
			}
		}
	}
}

// MayHaveRowsUpTo reports whether a row may have the given time or an earlier one. It takes constant time.
func (l *Log) MayHaveRowsUpTo(at directory.Time) bool {
	return l.rows > 0 && l.earliestAfter(l.first.At) <= at
}

// FirstOfEarliestDay returns the first row of the earliest day that has rows, not counting the days before the given one.
func (l *Log) FirstOfEarliestDay(since int64) (found Position, ok bool) {
	start := l.search(func(s *segment) bool { return s.latest.DaysSinceEpoch() >= since })
	if start == nil {
		return found, false
	}
	for s := range l.segmentsFrom(start.last) {
		for row := range s.visibleSlots {
			if day := row.At.DaysSinceEpoch(); day >= since && (!ok || day < found.At.DaysSinceEpoch()) {
				found, ok = row.Position, true
			}
			if ok && max(l.earliestAfter(row.At).DaysSinceEpoch(), since) >= found.At.DaysSinceEpoch() {
				return found, true
			}
		}
	}
	return found, ok
}

// earliestAfter returns a lower bound for the times of all rows that follow a row with the given time.
func (l *Log) earliestAfter(at directory.Time) directory.Time {
	if at < -maxTime || l.times.lag > maxTime {
		return -1 << 63
	}
	return min(at, maxTime) - l.times.lag
}

func (l *Log) sealedCount() int {
	if l.sealed == nil {
		return 0
	}
	return l.sealed.Len()
}

func (l *Log) firstSegment() *segment {
	if l.sealedCount() == 0 {
		return l.open
	}
	s, _ := l.sealed.Min()
	return s
}

func (l *Log) lastSegment() *segment {
	if l.open != nil || l.sealedCount() == 0 {
		return l.open
	}
	s, _ := l.sealed.Max()
	return s
}

// search returns the first segment for which isReached is true, or nil. It must be true for all later segments too.
func (l *Log) search(isReached func(*segment) bool) *segment {
	at := func(i int) *segment {
		s, _ := l.sealed.GetAt(i)
		return s
	}
	if i := sort.Search(l.sealedCount(), func(i int) bool { return isReached(at(i)) }); i < l.sealedCount() {
		return at(i)
	}
	if l.open != nil && isReached(l.open) {
		return l.open
	}
	return nil
}

// segmentsFrom iterates over the segments that have rows at or after a position, oldest first.
func (l *Log) segmentsFrom(from Position) iter.Seq[*segment] {
	return func(yield func(*segment) bool) {
		if l.sealedCount() > 0 && (l.open == nil || from.Before(l.open.first)) {
			for s := range tree.From(l.sealed, &segment{last: from}) {
				if !yield(s) {
					return
				}
			}
		}
		if l.open != nil && !l.open.last.Before(from) {
			yield(l.open)
		}
	}
}

// segmentsBefore iterates over the segments that have rows before a position, newest first.
func (l *Log) segmentsBefore(before Position) iter.Seq[*segment] {
	return func(yield func(*segment) bool) {
		if l.open != nil && l.open.first.Before(before) && !yield(l.open) || l.sealedCount() == 0 {
			return
		}
		pivot := &segment{last: before}
		if s, ok := l.sealed.FirstAtOrAfter(pivot); ok {
			pivot = s
		}
		for s := range l.sealed.BackwardsFrom(pivot) {
			if s.first.Before(before) && !yield(s) {
				return
			}
		}
	}
}

// count adds a segment to the log's totals, or subtracts it if sign is -1.
func (l *Log) count(s *segment, sign int32) {
	l.rows += sign * s.rows
	l.hidden += sign * s.hidden
	l.size += int(sign) * s.storedSize()
}

// change replaces a segment with the result of a function, which may modify a writable segment in place. A nil result removes it.
func (l *Log) change(old *segment, change func() *segment) {
	l.count(old, -1)
	isOpen, last := old == l.open, old.last
	next := change()
	if next != nil {
		l.count(next, 1)
	}
	switch {
	case isOpen:
		l.open = next
	case next == nil || next.last != last:
		tree.Delete(&l.sealed, old)
	}
	if !isOpen && next != nil && next != old {
		tree.Set(&l.sealed, next)
	}
	if first := l.firstSegment(); first != nil {
		l.first = first.first
	}
}

// addSegment appends a segment. The log must have no open one.
func (l *Log) addSegment(s *segment, isOpen bool) {
	if l.rows == 0 {
		l.first = s.first
	}
	l.count(s, 1)
	if isOpen {
		l.open = s
		return
	}
	if l.sealed == nil {
		l.sealed = tree.New(func(a, b *segment) bool { return a.last.Before(b.last) })
	}
	tree.Append(&l.sealed, s)
}

// DropFirst removes the oldest row. The log must not be empty. The row's bytes may remain until Format.Compact is called.
func (l *Log) DropFirst() { l.dropFirstOf(l.firstSegment()) }

func (l *Log) dropFirstOf(s *segment) {
	l.change(s, func() *segment {
		if s.rows == 1 {
			return nil
		}
		next := s.writable()
		next.hideFirst()
		return next
	})
}
