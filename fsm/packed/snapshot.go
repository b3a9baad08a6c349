package packed

import (
	"bytes"
	"errors"
	"fmt"
	"unsafe"

	"domicile/fsm/wire"
)

// WriteSegments writes a frame for each segment that is not local. A frame begins with the given number, which tells the reader
// which log it belongs to. It may end with a summary of the rows.
func (l *Log) WriteSegments(f *wire.FrameWriter, tag byte, number int, withSummaries bool) {
	for s := range l.segmentsFrom(Position{}) {
		if !s.isLocal {
			f.Put(tag, func(w *wire.Writer) {
				w.Uint(uint64(number))
				w.Bool(s == l.open)
				w.Uint(uint64(s.hidden))
				w.Text(string(s.filter))
				w.Blob(s.data)
				if withSummaries {
					s.summary().write(w)
				}
			})
		}
	}
}

// SummaryUse says what ReadSegment does if a frame ends with a summary. Without one, it visits every row.
type SummaryUse uint8

// The uses of a summary.
const (
	LeaveSummary  SummaryUse = iota // it stays unread, because the input's format has none
	VerifySummary                   // it must match the rows
	TrustSummary                    // it saves visiting the rows; only for authenticated input that a node wrote
)

var errInvalidSegment = fmt.Errorf("%w: segment has invalid rows, or is out of order", wire.ErrMalformed)

// ReadSegment appends the segment in a frame, after the frame's number has been read. It decodes at most the positions of the rows.
// Check examines the rest.
func (f *Format[T]) ReadSegment(l *Log, r *wire.Reader, use SummaryUse) error {
	isOpen, hidden := r.Bool(), r.Uint()
	s := &segment{filter: filter(r.Text())}
	data := r.Text()
	s.data = unsafe.Slice(unsafe.StringData(data), len(data)) // There is no spare capacity, so an append copies the bytes.
	if l.open != nil && l.open.isLocal {
		f.seal(l)
	}
	all, ok := s.findSummary(r, use)
	if l.open != nil || !ok || !s.setRows(all, hidden) || !l.CanAppend(s.first, false) {
		return errInvalidSegment
	}
	l.times.extend(s.times, l.rows == 0)
	s.latest = l.times.latest
	l.addSegment(s, isOpen)
	return nil
}

// findSummary takes the summary from the rest of the frame or from the segment's rows, and reports whether it is valid.
func (s *segment) findSummary(r *wire.Reader, use SummaryUse) (summary, bool) {
	if use == LeaveSummary || r.Len() == 0 {
		return s.walk()
	}
	stored := readSummary(r)
	if use == TrustSummary {
		return stored, true
	}
	found, ok := s.walk()
	return found, ok && found == stored
}

// setRows sets the fields that describe the rows, and reports whether one of them is visible. It visits only the hidden rows.
func (s *segment) setRows(all summary, hidden uint64) bool {
	if hidden >= all.rows || all.rows > maxSegmentRows {
		return false
	}
	s.rows, s.last, s.times = int32(all.rows-hidden), all.last, all.times
	for row := range s.allSlots {
		if uint64(s.hidden) == hidden {
			s.start, s.first = int(row.start), row.Position
			return true
		}
		s.hidden++
	}
	return false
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
		if !bytes.Equal(again.data, s.data) || newFilter(keys) != s.filter || again.summary() != s.summary() {
			return fmt.Errorf("the segment that ends with row %d.%d does not match its rows", s.last.Seq, s.last.Ordinal)
		}
	}
	if totals.rows != l.rows || totals.hidden != l.hidden || totals.size != l.size {
		return errors.New("the totals do not match the segments")
	}
	return nil
}
