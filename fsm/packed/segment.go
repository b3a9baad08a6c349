package packed

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// Position orders the rows of a log by Seq and Ordinal. Their times need not be in order.
type Position = directory.EventPosition

// An open segment takes rows until it has reached one of these limits. An append copies it, so it must stay small.
const (
	maxSegmentRows  = 128
	maxSegmentBytes = 8 << 10
)

// segment is a run of encoded rows. It always has a visible row.
//
// A row begins with the size of its fields and whether it has an ordinal. Its seq and its time follow, as differences from the
// previous row, and then the ordinal and the fields.
type segment struct {
	data   []byte
	filter filter // set when the segment is sealed

	// Dropping the oldest row only hides it, because later rows may refer to its bytes.
	start        int // offset of the first visible row
	hidden, rows int32
	first, last  Position  // of the visible rows
	times        timeRange // of all rows

	latest  directory.Time // no row of this or an earlier segment has a later time
	written uint64         // value of tree.PublishCount when this copy was created
	isLocal bool           // see Format.Append
}

// slot locates a row in its segment.
type slot struct {
	Position
	start, fields, end int32
}

// text returns the segment's bytes. They never change, because rows are only appended.
func (s *segment) text() string { return unsafe.String(unsafe.SliceData(s.data), len(s.data)) }

func (s *segment) isFull() bool {
	return s.hidden+s.rows >= maxSegmentRows || len(s.data) >= maxSegmentBytes
}

// storedSize is an upper bound of the size of the segment's frame without a summary.
func (s *segment) storedSize() int {
	const overhead = 24
	if s.isLocal {
		return 0
	}
	return len(s.data) + len(s.filter) + overhead
}

// writable returns the segment itself, or a copy if a view may share it.
func (s *segment) writable() *segment {
	now := tree.PublishCount()
	if s.written == now {
		return s
	}
	next := *s
	next.data, next.written = slices.Clip(s.data), now
	return &next
}

// add appends a row. It leaves no spare capacity unless hasMore is true, because most segments get their next row much later.
func (s *segment) add(p Position, fields []byte, hasMore bool) {
	head := binary.AppendUvarint(make([]byte, 0, 4*binary.MaxVarintLen64), uint64(len(fields))<<1|uint64(min(p.Ordinal, 1)))
	head = binary.AppendVarint(binary.AppendUvarint(head, p.Seq-s.last.Seq), int64(p.At-s.last.At))
	if p.Ordinal > 0 {
		head = binary.AppendUvarint(head, uint64(p.Ordinal))
	}
	if size := len(s.data) + len(head) + len(fields); size > cap(s.data) && !hasMore {
		s.data = append(make([]byte, 0, size), s.data...)
	}
	s.data = append(append(s.data, head...), fields...)
	s.times.extend(timeRangeOf(p.At), s.rows == 0)
	if s.rows++; s.rows == 1 {
		s.first = p
	}
	s.last = p
}

// readSlot reads the row that follows another. It returns false at the end of the data, or if the row is malformed.
func readSlot(data string, previous slot) (slot, bool) {
	next, rest, ok := slot{start: previous.end}, data[previous.end:], true
	read := func() uint64 {
		n, size := uvarint(rest)
		rest, ok = rest[size:], ok && size > 0
		return n
	}
	head := read()
	next.Seq = previous.Seq + read()
	at := read()
	next.At = previous.At + directory.Time(int64(at>>1)^-int64(at&1))
	if head&1 != 0 {
		next.Ordinal = uint32(read())
	}
	next.fields = int32(len(data) - len(rest))
	next.end = next.fields + int32(head>>1)
	return next, ok && head>>1 <= uint64(len(rest))
}

// visibleSlots yields the visible rows, oldest first.
func (s *segment) visibleSlots(yield func(slot) bool) {
	row, ok := readSlot(s.text(), slot{end: int32(s.start)})
	row.Position = s.first
	for ok && yield(row) {
		row, ok = readSlot(s.text(), row)
	}
}

// allSlots is like visibleSlots, but includes the hidden rows.
func (s *segment) allSlots(yield func(slot) bool) {
	for row, ok := readSlot(s.text(), slot{}); ok && yield(row); {
		row, ok = readSlot(s.text(), row)
	}
}

// hideFirst hides the first visible row. It must not be the only one.
func (s *segment) hideFirst() {
	for row := range s.visibleSlots {
		if int(row.start) > s.start {
			s.start, s.first = int(row.start), row.Position
			break
		}
	}
	s.hidden, s.rows = s.hidden+1, s.rows-1
}
