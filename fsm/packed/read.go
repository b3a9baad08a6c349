package packed

import (
	"iter"
	"math"
	"slices"

	"domicile/fsm/directory"
)

// Query selects rows of a log. The zero value selects all of them.
type Query struct {
	From, Before Position       // From is inclusive. A zero Before sets no limit.
	Since, Until directory.Time // Since is inclusive. Zero sets no limit.
	// Keys, unless it is nil, skips most segments in which no row has one of the keys. It does not select the rows themselves.
	Keys []Key
	// Match, unless it is nil, selects rows by reading their first fields. The other rows are not decoded.
	Match func(*Fields) bool
}

// At returns the query for one position.
func At(p Position) Query { return Query{From: p, Before: Successor(p)} }

// Successor returns the first position after p.
func Successor(p Position) Position {
	switch {
	case p.Ordinal < math.MaxUint32:
		p.Ordinal++
	case p.Seq < math.MaxUint64:
		p.Seq, p.Ordinal = p.Seq+1, 0
	}
	return p
}

// reader finds the rows that a query selects, one segment at a time. It remembers only positions, so the log may be changed between
// two segments.
type reader struct {
	log           *Log
	query         *Query
	isNewestFirst bool
	from, before  Position // the range that is left

	segment *segment
	slots   []slot // the selected rows of the segment that are left, oldest first
}

func newReader(l *Log, q *Query, isNewestFirst bool) reader {
	r := reader{log: l, query: q, isNewestFirst: isNewestFirst, from: q.From, before: q.Before}
	if q.Before == (Position{}) {
		r.before = Position{Seq: math.MaxUint64, Ordinal: math.MaxUint32}
	}
	if q.Since != 0 {
		if s := l.search(func(s *segment) bool { return s.latest >= q.Since }); s == nil {
			r.from = r.before
		} else if r.from.Before(s.first) {
			r.from = s.first
		}
	}
	if q.Until != 0 {
		s := l.search(func(s *segment) bool { return l.earliestAfter(s.latest) >= q.Until })
		if s != nil && s.last.Before(r.before) {
			r.before = Successor(s.last)
		}
	}
	return r
}

// nextSegment advances to the next segment with selected rows, and reports whether there is one.
func (r *reader) nextSegment() bool {
	if !r.from.Before(r.before) {
		return false
	}
	segments := r.log.segmentsFrom(r.from)
	if r.isNewestFirst {
		segments = r.log.segmentsBefore(r.before)
	}
	for s := range segments {
		if s.last.Before(r.from) || !s.first.Before(r.before) {
			break
		}
		if r.query.Keys != nil && s != r.log.open && !slices.ContainsFunc(r.query.Keys, s.filter.mayContain) || !r.selectRows(s) {
			continue
		}
		if r.isNewestFirst {
			r.before = s.first
		} else {
			r.from = Successor(s.last)
		}
		return true
	}
	r.from = r.before
	return false
}

func (r *reader) selectRows(s *segment) bool {
	q := r.query
	r.segment, r.slots = s, r.slots[:0]
	var fields *Fields
	if q.Match != nil {
		fields = &Fields{segment: s.text()}
	} else if !s.first.Before(r.from) && s.last.Before(r.before) {
		r.slots = slices.Grow(r.slots, int(s.rows))
	}
	for row := range s.visibleSlots {
		if !row.Before(r.before) {
			break
		}
		if !row.Before(r.from) && (q.Since == 0 || row.At >= q.Since) && (q.Until == 0 || row.At < q.Until) {
			if q.Match != nil {
				if fields.in = s.text()[row.fields:row.end]; !q.Match(fields) {
					continue
				}
			}
			r.slots = append(r.slots, row)
		}
	}
	return len(r.slots) > 0
}

// peek returns the next row without advancing.
func (r *reader) peek() (slot, bool) {
	switch {
	case len(r.slots) == 0 && !r.nextSegment():
		return slot{}, false
	case r.isNewestFirst:
		return r.slots[len(r.slots)-1], true
	}
	return r.slots[0], true
}

func (r *reader) advance() {
	if r.isNewestFirst {
		r.slots = r.slots[:len(r.slots)-1]
	} else {
		r.slots = r.slots[1:]
	}
}

// merge yields the rows of several readers in order.
func (f *Format[T]) merge(readers []reader, yield func(*T) bool) {
	for fields := new(Fields); ; {
		var next *reader
		var row slot
		for i := range readers {
			if other, ok := readers[i].peek(); ok && (next == nil || other.Before(row.Position) != next.isNewestFirst) {
				next, row = &readers[i], other
			}
		}
		if next == nil || !yield(f.decode(fields, next.segment, row, new(T))) {
			return
		}
		next.advance()
	}
}

// OldestFirst iterates over the rows that a query selects from several logs. It decodes a new value for each row.
func (f *Format[T]) OldestFirst(q Query, logs ...Log) iter.Seq[*T] { return f.Read(q, false, logs...) }

// NewestFirst is like OldestFirst, in the opposite order.
func (f *Format[T]) NewestFirst(q Query, logs ...Log) iter.Seq[*T] { return f.Read(q, true, logs...) }

// Read is OldestFirst or NewestFirst.
func (f *Format[T]) Read(q Query, isNewestFirst bool, logs ...Log) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		var readers []reader
		for i := range logs {
			if last, ok := logs[i].Last(); ok && !last.Before(q.From) {
				readers = append(readers, newReader(&logs[i], &q, isNewestFirst))
			}
		}
		if readers != nil {
			f.merge(readers, yield)
		}
	}
}

// LocalRows iterates over the local rows of several logs, oldest first.
func (f *Format[T]) LocalRows(logs ...Log) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		var readers []reader
		for i := range logs {
			if l := &logs[i]; l.rows > 0 && l.firstSegment().isLocal {
				q := new(Query)
				if end := l.search(func(s *segment) bool { return !s.isLocal }); end != nil {
					q.Before = end.first
				}
				readers = append(readers, newReader(l, q, false))
			}
		}
		if readers != nil {
			f.merge(readers, yield)
		}
	}
}

// LastRow returns the newest row, or nil if the log is empty.
func (f *Format[T]) LastRow(l *Log) *T {
	s := l.lastSegment()
	if s == nil {
		return nil
	}
	var last slot
	for last = range s.visibleSlots {
	}
	return f.decode(new(Fields), s, last, new(T))
}
