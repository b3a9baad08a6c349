package packed

import (
	"bytes"
	"errors"
	"fmt"
	"unsafe"

	"domicile/fsm/wire"
)

// WriteSegments writes a frame for each segment that is not local. A frame begins with the given number, which tells the reader
// which log it belongs to.
func (l *Log) WriteSegments(f *wire.FrameWriter, tag byte, number int) {
	for s := range l.segmentsFrom(Position{}) {
		if !s.isLocal {
			f.Put(tag, func(w *wire.Writer) {
				w.Uint(uint64(number))
				w.Bool(s == l.open)
				w.Uint(uint64(s.hidden))
				w.Text(string(s.filter))
				w.Blob(s.data)
			})
		}
	}
}

// ReadSegment appends the segment in a frame, after the frame's number has been read. It decodes only the positions of the rows.
// Check examines the rest.
func (f *Format[T]) ReadSegment(l *Log, r *wire.Reader) error {
	isOpen, hidden := r.Bool(), r.Uint()
	s := &segment{filter: filter(r.Text())}
	data := r.Text()
	s.data = unsafe.Slice(unsafe.StringData(data), len(data)) // There is no spare capacity, so an append copies the bytes.
	if l.open != nil && l.open.isLocal {
		f.seal(l)
	}
	if l.open != nil || !l.scanSegment(s, hidden) || !l.CanAppend(s.first, false) {
		return fmt.Errorf("%w: segment has invalid rows, or is out of order", wire.ErrMalformed)
	}
	l.addSegment(s, isOpen)
	return nil
}

// scanSegment sets the fields that follow from the data of a segment, and reports whether the data is valid.
func (l *Log) scanSegment(s *segment, hidden uint64) bool {
	end := 0
	for row := range s.allSlots {
		if end > 0 && !s.last.Before(row.Position) {
			return false
		}
		if s.last, end = row.Position, int(row.end); uint64(s.hidden) < hidden {
			s.hidden++
			continue
		}
		l.noteTime(row.At, l.rows == 0 && s.rows == 0)
		if s.rows++; s.rows == 1 {
			s.start, s.first = int(row.start), row.Position
		}
	}
	s.latest = l.latest
	return end == len(s.data) && s.rows > 0 && s.hidden+s.rows <= maxSegmentRows
}

// maxRowSize limits the strings of a row in a stored segment. Without it, references could make a small archive very large.
const maxRowSize = 64 << 10

// Check returns an error unless every segment is what Append would have made of its rows. It calls visit, unless that is nil, with
// each row, oldest first. The row is valid only during the call.
func (f *Format[T]) Check(l *Log, visit func(*T)) error {
	var totals Log
	var again segment
	var keys []Key
	fields, row := new(Fields), new(T)
	for s := range l.segmentsFrom(Position{}) {
		totals.count(s, 1)
		again, keys = segment{data: again.data[:0]}, keys[:0]
		for at := range s.allSlots {
			*row = *new(T)
			if f.decode(fields, s, at, row); fields.isMalformed || fields.size > maxRowSize && !s.isLocal {
				return fmt.Errorf("row %d.%d is malformed", at.Seq, at.Ordinal)
			}
			if f.encode(&again, row, true); f.Keys != nil && s != l.open {
				keys = f.Keys(keys, row)
			}
			if visit != nil && int(at.start) >= s.start {
				visit(row)
			}
		}
		if !bytes.Equal(again.data, s.data) || newFilter(keys) != s.filter {
			return fmt.Errorf("the segment that ends with row %d.%d does not match its rows", s.last.Seq, s.last.Ordinal)
		}
	}
	if totals.rows != l.rows || totals.hidden != l.hidden || totals.size != l.size {
		return errors.New("the totals do not match the segments")
	}
	return nil
}
