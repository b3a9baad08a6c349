package packed

import (
	"fmt"
	"slices"
	"sync"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// Format defines how rows of one type are stored. A Log must always be used with the same Format.
type Format[T any] struct {
	Position func(row *T) (seq *uint64, ordinal *uint32, at *directory.Time)
	Fields   func(f *Fields, row *T)        // all other fields
	Keys     func(keys []Key, row *T) []Key // appends the keys by which a row can be found; may be nil
}

// fieldsPool avoids two allocations for each row. A Fields escapes to the heap, because formats are function values.
var fieldsPool = sync.Pool{New: func() any { return new(Fields) }}

// PositionOf returns the position of a row.
func (f *Format[T]) PositionOf(row *T) Position {
	seq, ordinal, at := f.Position(row)
	return Position{Seq: *seq, Ordinal: *ordinal, At: *at}
}

// CanAppend reports whether a row at the given position may follow the log's rows. Local rows must come first.
func (l *Log) CanAppend(p Position, isLocal bool) bool {
	last := l.lastSegment()
	return last == nil || last.last.Before(p) && (last.isLocal || !isLocal)
}

// Append adds a row, and panics unless CanAppend allows it. The log keeps no reference to the row.
//
// A local row is one that snapshots store separately, as releases without segments do. Each node packs such rows by itself, so
// their segments may differ between nodes. They never share a segment with other rows.
func (f *Format[T]) Append(l *Log, row *T, isLocal bool) {
	p := f.PositionOf(row)
	if !l.CanAppend(p, isLocal) {
		panic(fmt.Sprintf("packed: row %d.%d is out of order", p.Seq, p.Ordinal))
	}
	if old := l.open; old != nil && (old.isFull() || old.isLocal != isLocal) {
		f.seal(l)
	}
	l.times.extend(timeRangeOf(p.At), l.rows == 0)
	old := l.open
	if old == nil {
		s := &segment{latest: l.times.latest, written: tree.PublishCount(), isLocal: isLocal}
		f.encode(s, row, false)
		l.addSegment(s, true)
		return
	}
	l.count(old, -1)
	l.open = old.writable()
	l.open.latest = l.times.latest
	f.encode(l.open, row, l.open == old)
	l.count(l.open, 1)
}

// seal gives the open segment its filter, and moves it into the tree.
func (f *Format[T]) seal(l *Log) {
	sealed := *l.open
	sealed.data, sealed.filter = slices.Clone(sealed.data), f.buildFilter(l.open)
	l.count(l.open, -1)
	l.open = nil
	l.addSegment(&sealed, false)
}

func (f *Format[T]) encode(s *segment, row *T, hasMore bool) {
	fields := fieldsPool.Get().(*Fields)
	*fields = Fields{segment: s.text(), isWriting: true, out: fields.out[:0]}
	f.Fields(fields, row)
	s.add(f.PositionOf(row), fields.out[:fields.used], hasMore)
	fields.segment = ""
	fieldsPool.Put(fields)
}

// decode reads a row into a zero value. The row's strings share the segment's memory.
func (f *Format[T]) decode(fields *Fields, s *segment, at slot, row *T) *T {
	*fields = Fields{segment: s.text(), in: s.text()[at.fields:at.end]}
	f.Fields(fields, row)
	seq, ordinal, time := f.Position(row)
	*seq, *ordinal, *time = at.Seq, at.Ordinal, at.At
	return row
}

// buildFilter includes the hidden rows, so that the filter depends only on the segment's bytes.
func (f *Format[T]) buildFilter(s *segment) filter {
	if f.Keys == nil {
		return ""
	}
	keys, fields, row := make([]Key, 0, 4*maxSegmentRows), new(Fields), new(T)
	for at := range s.allSlots {
		*row = *new(T)
		keys = f.Keys(keys, f.decode(fields, s, at, row))
	}
	return newFilter(keys)
}

// Action is what Edit does with a row.
type Action uint8

// The actions on a row.
const (
	Keep    Action = iota // any changes to the row are discarded
	Replace               // the row must keep its position
	Remove
)

// Edit calls edit for the rows that a query selects, oldest first, and encodes the changed segments again. Nothing of a replaced or
// removed row remains in the log. The edit function must not use the log.
func (f *Format[T]) Edit(l *Log, q Query, edit func(*T) Action) {
	fields := new(Fields)
	for r := newReader(l, &q, false); r.nextSegment(); {
		changed := make(map[int32]*T) // by the start of the row; nil removes it
		for _, at := range r.slots {
			switch row := f.decode(fields, r.segment, at, new(T)); edit(row) {
			case Replace:
				changed[at.start] = row
			case Remove:
				changed[at.start] = nil
			}
		}
		if len(changed) > 0 {
			f.rewrite(l, r.segment, changed)
		}
	}
}

// Drop removes the row at a position. Like DropFirst, it may leave the row's bytes until Compact is called.
func (f *Format[T]) Drop(l *Log, p Position) {
	for s := range l.segmentsFrom(p) {
		if s.first == p {
			l.dropFirstOf(s)
		} else {
			f.Edit(l, At(p), func(*T) Action { return Remove })
		}
		return
	}
}

// Compact removes the remaining bytes of dropped rows.
func (f *Format[T]) Compact(l *Log) {
	for from := (Position{}); l.hidden > 0; {
		for s := range l.segmentsFrom(from) {
			if from = s.last; s.hidden > 0 {
				f.rewrite(l, s, nil)
				break
			}
		}
	}
}

// rewrite encodes the visible rows of a segment again, with the given changes.
func (f *Format[T]) rewrite(l *Log, old *segment, changed map[int32]*T) {
	next := &segment{data: make([]byte, 0, len(old.data)), latest: old.latest, isLocal: old.isLocal}
	keys, fields, unchanged := make([]Key, 0, 4*maxSegmentRows), new(Fields), new(T)
	for at := range old.visibleSlots {
		row, ok := changed[at.start]
		if !ok {
			*unchanged = *new(T)
			row = f.decode(fields, old, at, unchanged)
		}
		if row == nil {
			continue
		}
		if f.encode(next, row, true); f.Keys != nil && old != l.open {
			keys = f.Keys(keys, row)
		}
	}
	next.data, next.filter, next.written = slices.Clone(next.data), newFilter(keys), tree.PublishCount()
	if next.rows == 0 {
		next = nil
	}
	l.change(old, func() *segment { return next })
}
